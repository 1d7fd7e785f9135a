import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { startCluster } from '@cephwire/testing/ceph'
import { fixture } from '@cephwire/testing/fixture'
import { pythonPrelude } from '../../support/python.ts'
import type { Cluster, Release } from '@cephwire/testing/ceph'

export const programs = ['ceph-mon', 'ceph-osd', 'python3-rbd'] as const

/** Returns a cluster with the pools `rbd` and `other`. */
export const sharedCluster = fixture(async (release: Release, defer) => {
  // BlueStore, because memstore corrupts the data of snapshots.
  const settings = {
    osd_objectstore: 'bluestore',
    bluestore_block_size: String(2 ** 32),
    osd_client_watch_timeout: '12'
  }
  const cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
  defer(() => cluster.stop())
  for (const pool of ['rbd', 'other']) await cluster.ask(`osd pool create ${pool} 8`)
  await cluster.ask('osd set-require-min-compat-client mimic')
  return cluster
})

/** A Python program that evaluates each line of stdin with librbd. */
const librbd = `
${pythonPrelude()}
import json
images = {}
def image(name):
    if name not in images: images[name] = rbd.Image(io, name)
    return images[name]
namespaces = {}
def namespace(name):
    namespaces[name] = namespaces.get(name) or open_pool('rbd')
    namespaces[name].set_namespace(name)
    return namespaces[name]
for line in sys.stdin:
    try: print(eval(line), flush=True)
    except (rbd.Error, KeyError) as error: print(type(error).__name__, flush=True)
for each in images.values(): each.close()
`

/** A librbd client in the pool `rbd`. */
export interface Librbd extends AsyncDisposable {
  /** Returns the printed value of a Python expression, or the class of librbd's error. In it, `io` is the pool, `namespace(name)` one of its namespaces, and `image(name)` an open image. */
  readonly evaluate: (line: string) => Promise<unknown>
}

export function startLibrbd(cluster: Cluster): Librbd {
  const python = cluster.python(librbd)
  const exited = once(python, 'exit')
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]()
  return {
    async evaluate(line) {
      python.stdin.write(`${line}\n`)
      return (await lines.next()).value
    },
    async [Symbol.asyncDispose]() {
      python.stdin.end()
      await exited
    }
  }
}
