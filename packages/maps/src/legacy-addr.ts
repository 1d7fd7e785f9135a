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

/**
 * Returns the bytes of an entity_addr_t as Ceph holds it in memory, which determine its sort order. They equal its
 * encoding without the marker byte, the struct header and the sockaddr length.
 */
function inMemoryBytes(addr: EntityAddr): Uint8Array {
  const bytes = encode(entityAddrCodec, addr)
  return concatBytes([bytes.subarray(7, 15), bytes.subarray(19)])
}

/** Compares two addresses like a monitor's std::map: by their in-memory bytes. */
export function compareAddrs(a: EntityAddr, b: EntityAddr): number {
  // The little-endian nonce follows the type, and nearly always decides.
  for (let shift = 0; a.type === b.type && shift < 32; shift += 8) {
    const order = ((a.nonce >>> shift) & 0xff) - ((b.nonce >>> shift) & 0xff)
    if (order !== 0) return order
  }
  return sameEntityAddr(a, b) ? 0 : compareBytes(inMemoryBytes(a), inMemoryBytes(b))
}
