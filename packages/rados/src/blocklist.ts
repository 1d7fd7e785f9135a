/*
  Whether an osdmap fences this client       src/osd/OSDMap.cc, is_blocklisted()

  An entry counts until the monitors remove it from the map, whatever its expiry time says: that is how OSDs treat it.
*/
import { BlockList } from 'node:net'
import { parseEntityAddr } from '@cephwire/codec'
import type { EntityAddr } from '@cephwire/codec'
import type { OSDMap } from '@cephwire/maps'

type Blocklists = Pick<OSDMap, 'blocklist' | 'rangeBlocklist'>

/**
 * Returns whether the address is blocklisted: by itself, by its host (port and nonce 0), or by a range.
 *
 * @param addr as `MonClient#addr` gives it
 */
export function isBlocklisted({ blocklist, rangeBlocklist }: Blocklists, addr: string): boolean {
  if (blocklist.size === 0 && rangeBlocklist.size === 0) return false
  const own = parseEntityAddr(addr)
  if (blocklist.has(own) || blocklist.has({ ...own, port: 0, nonce: 0 })) return true
  return [...rangeBlocklist.keys()].some(range => isInRange(own, range))
}

/** The nonce of a range is the length of its prefix. */
function isInRange({ host }: EntityAddr, { host: network, nonce: prefix }: EntityAddr): boolean {
  const family = familyOf(host)
  if (network === '' || familyOf(network) !== family || prefix > (family === 'ipv6' ? 128 : 32)) return false
  const range = new BlockList()
  range.addSubnet(network, prefix, family)
  return range.check(host, family)
}

const familyOf = (host: string): 'ipv4' | 'ipv6' => (host.includes(':') ? 'ipv6' : 'ipv4')
