import { CephError, CodecError } from '@cephwire/codec'
import type { Uuid } from '@cephwire/codec'

/** Base class of errors about well-formed cluster maps. Malformed bytes throw a CodecError instead. */
export abstract class MapError extends CephError {
  abstract override readonly code: `ERR_CEPH_MAP_${string}`
}

/** Error for an incremental whose epoch does not directly follow the epoch of the map. */
export class MapGapError extends MapError {
  override readonly code = 'ERR_CEPH_MAP_GAP'
  /** Epoch of the map that the incremental was applied to. */
  readonly have: number
  /** Epoch of the incremental, which should have been `have + 1`. */
  readonly got: number

  constructor(have: number, got: number) {
    super(`An incremental for epoch ${got} does not apply to a map of epoch ${have}`)
    this.have = have
    this.got = got
  }
}

/** Error for a map whose fsid belongs to a different cluster. */
export class MapFsidError extends MapError {
  override readonly code = 'ERR_CEPH_MAP_FSID'
  readonly expected: Uuid
  readonly actual: Uuid

  constructor(expected: Uuid, actual: Uuid) {
    super(`The map belongs to cluster ${actual}, expected ${expected}`)
    this.expected = expected
    this.actual = actual
  }
}

/** Error for a CRUSH map or rule that cannot compute a placement. */
export class CrushPlacementError extends MapError {
  override readonly code = 'ERR_CEPH_MAP_CRUSH'
}

/** Error for an osdmap or incremental whose CRC does not match its bytes. */
export class MapCrcError extends CodecError {
  override readonly code = 'ERR_CEPH_MAP_CRC'
  /** Name of the corrupt struct: `OSDMap` or `OSDMap::Incremental`. */
  readonly structName: string
  /** CRC-32C stored in the encoded map. */
  readonly expected: number
  /** CRC-32C computed from the map's bytes. */
  readonly actual: number

  constructor(structName: string, expected: number, actual: number) {
    super(`Checksum of ${structName} is ${actual}, expected ${expected}`)
    this.structName = structName
    this.expected = expected
    this.actual = actual
  }
}
