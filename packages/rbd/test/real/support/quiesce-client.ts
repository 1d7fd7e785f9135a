import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Cluster } from '@cephwire/testing/ceph'

/**
 * Returns a Python program with a quiesce hook. It calls librbd through ctypes, since the bindings lack
 * `rbd_quiesce_watch()`.
 */
const program = (image: string, result: number, delaySeconds: number): string => `
import sys, threading, time
from ctypes import *
rados, rbd = CDLL('librados.so.2'), CDLL('librbd.so.1')
cluster, io, image, handle = c_void_p(), c_void_p(), c_void_p(), c_uint64()
def check(result): assert result >= 0, result
def write(data): check(rbd.rbd_write(image, c_uint64(0), c_size_t(len(data)), data))
check(rados.rados_create(byref(cluster), b'admin'))
check(rados.rados_conf_read_file(cluster, sys.argv[1].encode()))
check(rados.rados_connect(cluster))
check(rados.rados_ioctx_create(cluster, b'rbd', byref(io)))
check(rbd.rbd_open(io, b'${image}', byref(image), None))
write(b'stale')
def hook():
    time.sleep(${delaySeconds})
    write(b'fresh')
    check(rbd.rbd_flush(image))
    print('quiesce', flush=True)
    rbd.rbd_quiesce_complete(image, handle, ${result})
@CFUNCTYPE(None, c_void_p)
def quiesce(_):
    # I/O on the thread of the callback would deadlock librbd.
    threading.Thread(target=hook).start()
@CFUNCTYPE(None, c_void_p)
def unquiesce(_):
    print('unquiesce', flush=True)
check(rbd.rbd_quiesce_watch(image, quiesce, unquiesce, None, byref(handle)))
print('ready', flush=True)
sys.stdin.read()
rbd.rbd_quiesce_unwatch(image, handle)
rbd.rbd_close(image)
`

/**
 * Runs `work` while a librbd client has the image open, as `rbd-nbd --quiesce` does. The client has written `stale` at offset 0,
 * and its quiesce hook flushes `fresh` to the same offset.
 *
 * @param hook result (0 or a negative errno) and duration of the quiesce hook
 * @returns the hooks that ran, in order
 */
export async function withQuiesceClient(
  cluster: Cluster,
  image: string,
  { result = 0, delaySeconds = 0 }: { readonly result?: number; readonly delaySeconds?: number },
  work: () => Promise<unknown>
): Promise<string[]> {
  const python = cluster.python(program(image, result, delaySeconds))
  const closed = once(python, 'close')
  const hooks: string[] = []
  const lines = createInterface(python.stdout)
  await Promise.race([once(lines, 'line'), closed.then(() => Promise.reject(new Error('The librbd client exited')))])
  lines.on('line', line => hooks.push(line))
  try {
    await work()
  } finally {
    python.stdin.end()
    await closed
  }
  return hooks
}
