/*
  Single addresses for peers before Nautilus, which lack addrvecs      src/msg/msg_types.h, entity_addrvec_t
*/
import { encode, entityAddrCodec, entityAddrvecCodec, legacyAddr, sameEntityAddr } from '@cephwire/codec'
import { BLANK_ADDR, compareBytes, concatBytes, formatSockaddr } from '@cephwire/codec/internal'
import type { EntityAddr, EntityAddrvec } from '@cephwire/codec'
import type { WireType } from '@cephwire/codec/struct'

/**
 * Returns the msgr1 address of an addrvec, or else its first address, like `legacy_or_front_addr()`. Old releases
 * ranked monitors by this address.
 */
export function legacyOrFrontAddr(addrs: EntityAddrvec): EntityAddr {
  return legacyAddr(addrs) ?? addrs[0] ?? BLANK_ADDR
}

/** Formats an addrvec's legacy address as `10.0.0.1:6789/0`, like Ceph's `get_legacy_str()`. */
export function formatLegacyAddr(addrs: EntityAddrvec): string {
  const addr = legacyOrFrontAddr(addrs)
  return `${formatSockaddr(addr)}/${addr.nonce}`
}

/**
 * Returns the msgr1 address of an addrvec. If there is none, returns another of its addresses with the type changed to
 * `legacy`, so that old peers still see the daemon.
 */
export function asLegacyAddr(addrs: EntityAddrvec): EntityAddr {
  const real = addrs.find(({ type }) => type === 'legacy' || type === 'any')
  return { ...(real ?? addrs[0] ?? BLANK_ADDR), type: 'legacy' }
}

/**
 * Declares an addrvec field that old struct versions encode as a single entity_addr_t. The decoder is the ordinary
 * addrvec decoder, which also accepts a single address.
 */
export const singleAddr = (
  pick: (addrs: EntityAddrvec) => EntityAddr = addrs => legacyAddr(addrs) ?? BLANK_ADDR
): WireType<EntityAddrvec> => ({
  ...entityAddrvecCodec,
  encode: (w, addrs, features) => entityAddrCodec.encode(w, pick(addrs), features)
})

/** Size in bytes of an entity_addr_t header: marker, struct_v, struct_compat and length. */
const HEADER_BYTES = 7
const TYPE_AND_NONCE_BYTES = 8
const ELEN_BYTES = 4

/** Compares two addresses as Ceph does: by their in-memory bytes, which are type, nonce and sockaddr. */
export function compareEntityAddr(a: EntityAddr, b: EntityAddr): number {
  if (sameEntityAddr(a, b)) return 0
  const [x, y] = [a, b].map(addr => {
    const wire = encode(entityAddrCodec, addr)
    const sockaddr = HEADER_BYTES + TYPE_AND_NONCE_BYTES + ELEN_BYTES
    return concatBytes([wire.subarray(HEADER_BYTES, HEADER_BYTES + TYPE_AND_NONCE_BYTES), wire.subarray(sockaddr)])
  })
  return compareBytes(x!, y!)
}
