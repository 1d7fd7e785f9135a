import { readFileSync } from 'node:fs'
import { decode } from '@cephwire/codec'
import { fsMapCodec } from '@cephwire/maps'

const vector = readFileSync(new URL('../../../maps/test/vectors/fsmap-20.2.4.hex', import.meta.url), 'latin1')
const { filesystems } = decode(fsMapCodec, Buffer.from(vector.replace(/^#.*|\s/gm, ''), 'hex'))

/** A file system with an active MDS, from the fsmap of a real cluster. */
export const FILESYSTEM = [...filesystems.values()][0]!
