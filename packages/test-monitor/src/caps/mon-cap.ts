import { formatAuthEntity } from '@cephwire/auth'
import { BlockList } from 'node:net'
import { checkOptions } from '@cephwire/internal'
import { parseGrants, profileGrants } from './grants.js'
import type { AuthEntity } from '@cephwire/auth'
import type { ArgConstraint, MonGrant } from './grants.js'
import type { OptionKinds } from '@cephwire/internal'

/** What a request needs. */
export interface CapRequest {
  readonly entity: AuthEntity
  /** Module of the command: `mon`, `osd`, `config-key`, … */
  readonly service: string
  /** Prefix of the command, if the request is one. */
  readonly command?: string
  readonly args?: ReadonlyMap<string, string>
  /** Some of `r`, `w`, `x`. */
  readonly perm: string
  /** IP of the peer. */
  readonly host?: string
}

const requestKinds = {
  entity: 'object',
  service: 'string',
  command: 'string',
  args: 'object',
  perm: 'string',
  host: 'string'
} as const satisfies OptionKinds<CapRequest>

/** What an entity may do at the monitors: src/mon/MonCap.cc. An invalid text allows nothing. */
export class MonCap {
  readonly text: string
  /** Whether the text could be read. */
  readonly valid: boolean
  readonly #grants: readonly MonGrant[]

  constructor(text: string) {
    const grants = text.trim() === '' ? [] : parseGrants(text)
    this.text = text
    this.valid = grants !== undefined
    this.#grants = grants ?? []
  }

  static readonly nothing: MonCap = new MonCap('')
  static readonly allowAll: MonCap = new MonCap('allow *')

  isCapable(request: CapRequest): boolean {
    checkOptions(request, requestKinds, 'caps.isCapable')
    let allowed = new Set<string>()
    for (const grant of this.#grants) {
      const perms = allowedBy(grant, request)
      if (perms === 'all') return true
      allowed = new Set([...allowed, ...perms])
      if (['r', 'w', 'x'].every(flag => !request.perm.includes(flag) || allowed.has(flag))) return true
    }
    return false
  }
}

const ALL = ['r', 'w', 'x']
const NONE: readonly string[] = []

/** What one grant allows a request to do. `all` stands for "*", which includes the config-key store. */
function allowedBy(grant: MonGrant, request: CapRequest): readonly string[] | 'all' {
  if (grant.network !== undefined && !inNetwork(grant.network, request.host)) return NONE
  switch (grant.kind) {
    case 'profile':
      return profileGrants(grant.name, formatAuthEntity(request.entity)).flatMap(part => {
        const perms = allowedBy(part, request)
        return perms === 'all' ? ALL : perms
      })
    case 'service':
      return grant.name === request.service ? permsOf(grant.perm) : NONE
    case 'command':
      return grant.name === request.command && argsFit(grant, request.args) ? ALL : NONE
    case 'rwx':
      if (grant.perm === '*') return 'all'
      // A general "rw" does not open the config-key store.
      return request.service === 'config-key' ? NONE : permsOf(grant.perm)
  }
}

const permsOf = (perm: string): readonly string[] => (perm === '*' ? ALL : ALL.filter(flag => perm.includes(flag)))

function argsFit({ args }: MonGrant, given: ReadonlyMap<string, string> = new Map()): boolean {
  return [...args].every(([name, constraint]) => {
    const value = given.get(name)
    return value !== undefined && fits(constraint, value)
  })
}

function fits({ kind, value }: ArgConstraint, given: string): boolean {
  if (kind === 'equal') return value === given
  if (kind === 'prefix') return given.startsWith(value)
  try {
    return new RegExp(`^(?:${value})$`).test(given)
  } catch {
    return false
  }
}

function inNetwork(network: string, host: string | undefined): boolean {
  const [address = '', prefix = ''] = network.split('/')
  if (host === undefined) return false
  const family = address.includes(':') ? 'ipv6' : 'ipv4'
  const list = new BlockList()
  try {
    list.addSubnet(address, prefix === '' ? (family === 'ipv4' ? 32 : 128) : Number(prefix), family)
  } catch {
    return false
  }
  return list.check(host, host.includes(':') ? 'ipv6' : 'ipv4')
}
