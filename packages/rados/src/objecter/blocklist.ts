/*
  Blocklist lookup in an osdmap              src/osd/OSDMap.cc, is_blocklisted()

  As on the OSDs, an entry applies until the monitors remove it from the map, regardless of its expiry time.
*/
import { parseEntityAddr } from '@cephwire/codec'
import { parseIPv6 } from '@cephwire/codec/internal'
import type { EntityAddr } from '@cephwire/codec'
import type { OsdMap } from '@cephwire/maps'

type Blocklists = Pick<OsdMap, 'blocklist' | 'rangeBlocklist'>

/**
 * Returns whether a client address is blocklisted: exactly, by its host (port and nonce 0), or by a CIDR range.
 *
 * @param addr in the format of `MonClient#addr`
 */
export function isBlocklisted({ blocklist, rangeBlocklist }: Blocklists, addr: string): boolean {
  if (blocklist.size === 0 && rangeBlocklist.size === 0) return false
  const own = parseEntityAddr(addr)
  if (blocklist.has(own) || blocklist.has({ ...own, port: 0, nonce: 0 })) return true
  return [...rangeBlocklist.keys()].some(range => isInRange(own, range))
}

/** Returns whether an address is in a CIDR range of the blocklist. A range stores its prefix length in `nonce`. */
function isInRange({ host }: EntityAddr, { host: network, nonce: prefix }: EntityAddr): boolean {
  const own = bitsOf(host)
  const range = bitsOf(network)
  if (network === '' || own.length !== range.length || prefix > range.length) return false
  return own.startsWith(range.slice(0, prefix))
}

/** Returns the 32 or 128 binary digits of an IP address. */
function bitsOf(host: string): string {
  const bytes = parseIPv6(host) ?? host.split('.').map(Number)
  return Array.from(bytes, byte => byte.toString(2).padStart(8, '0')).join('')
}
