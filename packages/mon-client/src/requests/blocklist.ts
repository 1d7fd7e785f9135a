import { CephFloat } from '@cephwire/commands'
import { CodecError, formatEntityAddr, parseEntityAddr } from '@cephwire/codec'
import { invalidArgument, MonCommandError, outOfRange } from '../errors.js'
import { commandRequest, prepareCommand } from './command.js'
import { versionRequest, waitForMap } from './map-versions.js'
import type { EntityAddr } from '@cephwire/codec'
import type { Core } from '../core.js'
import type { MonTimeoutInit } from '../errors.js'
import type { MonCommand, PreparedCommand } from './command.js'
import type { WaitOptions } from './request.js'

/** Whom to keep out, for how long, and how long to wait for it. */
export interface BlocklistAddOptions extends Pick<BlocklistOptions, 'expire' | 'range'>, WaitOptions {}

/** Adds to the blocklist, then waits for the newest osdmap, which has the change. */
export async function blocklistAdd(core: Core, addr: string, options: BlocklistAddOptions): Promise<void> {
  const { requests, monmaps, inquiry } = core
  const { signal, timeout, ...what } = options
  const { blocklist, blacklist } = blocklistCommands(addr, what)
  const name = `blocklisting ${addr}`
  let sent = false
  const facts = (): Partial<MonTimeoutInit> => ({
    mayHaveExecuted: sent,
    ...inquiry.explain({ what: name, hints: { caps: 'osd r' }, attempts: Number(sent) })
  })
  const add = async (signal: AbortSignal): Promise<void> => {
    const rest = { signal, timeout: 0 }
    const run = ({ json }: PreparedCommand): Promise<unknown> =>
      requests.run({ ...commandRequest(monmaps.monmap.fsid, json, rest), onSent: () => void (sent = true) })
    try {
      await run(blocklist)
    } catch (error) {
      if (blacklist === undefined || !isBeforeBlocklist(error)) throw error
      await run(blacklist)
    }
    const { newest } = await requests.run({ ...rest, ...versionRequest('osdmap') })
    await waitForMap(core, 'osdmap', Number(newest), rest)
  }
  await requests.inTime(name, { signal, timeout }, add, facts)
}

/** Whom to keep out of the cluster, and for how long. */
interface BlocklistOptions {
  /** Lets in again with `rm`. Default: `add`. */
  readonly op?: 'add' | 'rm'
  /** Seconds. Default: mon_osd_blocklist_default_expire of the cluster, an hour. */
  readonly expire?: number
  /** The address is a range, `10.1.0.0/24`, for monitors since Quincy and late Pacific. Default: false. */
  readonly range?: boolean
}

/** One change to the blocklist, in both spellings. */
interface BlocklistCommands {
  /** `osd blocklist`, since Pacific: to be tried first. */
  readonly blocklist: PreparedCommand
  /** `osd blacklist`, for monitors that do not know the other; undefined for what they do not have. */
  readonly blacklist: PreparedCommand | undefined
}

/** The cluster keeps times to the year 2106. */
const MAX_EXPIRE_SECONDS = 0x7fffffff

/**
 * @param addr of a client, as in an osdmap's blocklist: `10.0.0.1:0/3710147553`, of any protocol. Without a nonce, or
 * with nonce 0, it stands for all clients of that host
 * @throws TypeError for an invalid or ambiguous address
 */
export function blocklistCommands(addr: string, options: BlocklistOptions = {}): BlocklistCommands {
  const { op = 'add', expire, range = false } = options
  const clause = {
    addr: range ? rangeText(addr) : clientText(addr),
    ...(op === 'add' && expire !== undefined ? { expire: expiry(expire) } : {})
  }
  const prepare = (command: Exclude<MonCommand, string>): PreparedCommand =>
    prepareCommand({ ...command, ...clause }, undefined)
  if (range) {
    const command = { prefix: 'osd blocklist', range: 'range', blocklistop: op }
    return { blocklist: prepare(command), blacklist: undefined }
  }
  return {
    blocklist: prepare({ prefix: 'osd blocklist', blocklistop: op }),
    blacklist: prepare({ prefix: 'osd blacklist', blacklistop: op })
  }
}

/** Whether a monitor may not know `osd blocklist`, so that the old spelling is worth a try. */
export function isBeforeBlocklist(error: unknown): boolean {
  return error instanceof MonCommandError && error.code === 'EINVAL'
}

function expiry(seconds: number): CephFloat {
  if (seconds > 0 && seconds <= MAX_EXPIRE_SECONDS) return new CephFloat(seconds)
  throw outOfRange('expire', `Option expire: expected more than 0 seconds, at most ${MAX_EXPIRE_SECONDS}`)
}

/** Where the address ends and the nonce begins. */
const WITH_NONCE = /^(?:v1:|v2:|any:)?(?:[\d.]+|\[.*\])(:\d+)?\//

/** Checked here, since a monitor reads a nonce that is too large as 0, which blocks the whole host. */
function clientText(text: string): string {
  const addr = parse(text)
  const [end, port] = WITH_NONCE.exec(text) ?? []
  // Without a port it may be the length of a prefix, unless no prefix is so long.
  if (text.includes('/') && port === undefined && (end === undefined || addr.nonce <= maxBits(addr))) {
    fail(`${JSON.stringify(text)} may be a range or an address with a nonce: set range, or write IP:0/NONCE`)
  }
  return formatEntityAddr({ ...addr, type: 'any' })
}

function rangeText(text: string): string {
  const addr = parse(text)
  const { port, nonce: bits } = addr
  const most = maxBits(addr)
  if (port !== 0 || bits < 1 || bits > most) {
    fail(`${JSON.stringify(text)} is no range: expected such as 10.1.0.0/24, with 1 to ${most} bits`)
  }
  return formatEntityAddr({ ...addr, type: 'any' })
}

/** Of a prefix. */
const maxBits = ({ host }: EntityAddr): number => (host.includes(':') ? 128 : 32)

function parse(text: string): EntityAddr {
  try {
    const addr = parseEntityAddr(text)
    if (addr.host !== '') return addr
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause
  }
  fail(`${JSON.stringify(text)} is no address: expected such as 10.0.0.1:0/3710147553`)
}

function fail(message: string): never {
  throw invalidArgument('addr', `Invalid addr: ${message}`)
}
