/**
 * Returns the start of a program for `cluster.python()`. It defines `cluster`, `open_pool()`, `io` for the pool `rbd`, and `api`.
 * The pools and the cluster close before the program exits, since the threads of librados can crash it during the exit.
 */
export const pythonPrelude = (settings: Readonly<Record<string, string>> = {}): string => `
import atexit, rados, rbd, sys
cluster = rados.Rados(conffile=sys.argv[1], name='client.admin', conf=${JSON.stringify(settings)})
cluster.connect()
atexit.register(cluster.shutdown)
def open_pool(name):
    pool = cluster.open_ioctx(name)
    atexit.register(pool.close)
    return pool
io, api = open_pool('rbd'), rbd.RBD()`
