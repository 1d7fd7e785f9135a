import { Writer } from '@cephwire/codec'
import type { Pool } from '@cephwire/rados'

/** Gives an image a name that librbd accepts and this package refuses, such as one with a slash. */
export async function forceName(pool: Pool, id: string, from: string, to: string): Promise<void> {
  const encoded = (text: string): Uint8Array => new Writer().string(text).finish()
  await pool.writeFull(`rbd_id.${to}`, encoded(id))
  await pool.setOmap('rbd_directory', [
    [`name_${to}`, encoded(id)],
    [`id_${id}`, encoded(to)]
  ])
  await pool.removeOmap('rbd_directory', [`name_${from}`])
  await pool.remove(`rbd_id.${from}`)
}
