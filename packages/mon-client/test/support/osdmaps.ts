import { encode } from '@cephwire/codec'
import { createOsdMap, createOsdMapIncremental, osdMapCodec, osdMapIncrementalCodec } from '@cephwire/maps'
import { FSID } from './monmaps.js'

/** Returns an encoded, empty osdmap of the given epoch. */
export function fullOsdMap(epoch: number): Uint8Array {
  return encode(osdMapCodec, createOsdMap({ fsid: FSID, epoch }))
}

/** Returns an encoded, empty incremental that produces the {@link fullOsdMap} of the given epoch. */
export function incrementalOsdMap(epoch: number): Uint8Array {
  return encode(osdMapIncrementalCodec, createOsdMapIncremental({ fsid: FSID, epoch }))
}
