import { connect, parseCephArgs } from '@cephwire/mon-client'
import { ExitCode, ProxyError, failureOf } from './errors.js'
import { tell, write } from './io.js'
import { whileWaiting } from './terminal/progress.js'
import type { Dial } from '@cephwire/messenger'
import type { ConfigOverride, Environment, MonClient, MonClientOptions } from '@cephwire/mon-client'
import type { Flags } from './argparse/flags.js'
import type { Stage } from './errors.js'
import type { Io } from './io.js'
import type { Proxy } from './proxy.js'

/** A parsed command line. */
export interface CommandLine {
  readonly flags: Flags
  /** Options of the configuration, in the order given. */
  readonly overrides: readonly ConfigOverride[]
  /** The words of the command. */
  readonly words: readonly string[]
}

/**
 * Separates the configuration options from the words of the command.
 *
 * @throws ConfigError for an option without its value
 */
export async function commandLine(flags: Flags): Promise<CommandLine> {
  // Options after `injectargs` are for a daemon.
  const at = flags.rest.indexOf('injectargs')
  const end = at < 0 ? flags.rest.length : at
  const { overrides, rest } = await parseCephArgs([...flags.connection, ...flags.rest.slice(0, end)])
  const words = [...withoutDashes(rest), ...withoutDashes(flags.rest.slice(end))]
  return { flags, overrides, words: flags.status ? ['status', ...words] : words }
}

/** The first `--` ends the flags and is not a word of the command. */
function withoutDashes(words: readonly string[]): readonly string[] {
  const dashes = words.indexOf('--')
  return dashes < 0 ? words : words.toSpliced(dashes, 1)
}

/**
 * Returns the options of connect() for a command line. CEPH_ARGS is part of that line already, in the place where the
 * corresponding program of Ceph puts it, so the client does not read the variable again.
 */
export function connectionOptions(
  { flags, overrides }: Pick<CommandLine, 'flags' | 'overrides'>,
  env: Environment
): MonClientOptions {
  const values: Record<string, string> = {}
  for (const { option, value } of overrides) {
    if (option === 'id') values['name'] = `${values['name']?.split('.')[0] ?? 'client'}.${value}`
    // The last value counts, but none replaces a request for encryption.
    else if (!(/^ms_.*mode$/.test(option) && values[option] === 'secure')) values[option] = value
  }
  const { conf, cluster, name, ...config } = values
  const options = {
    conf,
    cluster,
    name,
    msMode: flags.msMode,
    connectTimeout: flags.connectTimeout === undefined ? undefined : flags.connectTimeout * 1000,
    config,
    env: { ...env, CEPH_ARGS: undefined }
  }
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
}

/**
 * Returns the proxy of --proxy or ALL_PROXY, if any. Loads the SOCKS client only in that case.
 *
 * @throws UsageError or ProxyError for a malformed URL
 */
export async function proxyOf(
  { proxy }: Flags,
  env: Environment,
  warn: (message: string) => void
): Promise<Proxy | undefined> {
  if (proxy === 'none' || (proxy === undefined && !env['all_proxy'] && !env['ALL_PROXY'])) return undefined
  return (await import('./proxy.js')).resolveProxy(proxy, env, warn)
}

/**
 * Connects to the cluster of a command line, through its proxy if it has one. An unusable proxy fails the call at once. An
 * established client keeps redialling instead, so that it survives a restart of the proxy.
 *
 * @throws ProxyError; the errors of connect()
 */
export async function connectCluster(
  line: CommandLine,
  io: Io,
  overrides: MonClientOptions & { readonly signal: AbortSignal }
): Promise<MonClient> {
  const options = { ...connectionOptions(line, io.env), ...overrides }
  const proxy = await proxyOf(
    line.flags,
    io.env,
    message => void tell(io, `Warning: ${message}`).catch(() => undefined)
  )
  if (proxy === undefined) return connect(options)
  const unusable = new AbortController()
  let isConnected = false
  const dial: Dial = async (addr, dialOptions) => {
    try {
      return await proxy.dial(addr, dialOptions)
    } catch (error) {
      if (!isConnected && error instanceof ProxyError) unusable.abort(error)
      throw error
    }
  }
  const client = await connect({ ...options, dial, signal: AbortSignal.any([options.signal, unusable.signal]) })
  isConnected = true
  return client
}

/**
 * Connects, and closes the client when `use` has ended. Errors are reported on stderr.
 *
 * @param use returns the exit code
 * @param outlives whether ^C leaves the client open, for work that cleans up by itself
 * @returns the exit code
 */
export async function withClient(
  line: CommandLine,
  io: Io,
  use: (client: MonClient) => Promise<number>,
  outlives = false
): Promise<number> {
  await warnOfKey(line, io)
  let client: MonClient
  const end = new AbortController()
  const interrupt = (): void => end.abort(io.signal.reason)
  const letGo = (): void => io.signal.removeEventListener('abort', interrupt)
  if (io.signal.aborted) interrupt()
  io.signal.addEventListener('abort', interrupt, { once: true })
  try {
    const connecting = connectCluster(line, io, { signal: end.signal })
    client = await whileWaiting('connecting to the cluster', io, connecting)
    if (outlives) letGo()
  } catch (error) {
    letGo()
    return fail(io, error, 'connect')
  }
  try {
    return await use(client)
  } catch (error) {
    return await fail(io, error, 'command')
  } finally {
    letGo()
    await client.destroy()
  }
}

/** Warns on stderr if the command line contains a key. */
export async function warnOfKey({ overrides }: CommandLine, io: Io): Promise<void> {
  if (!overrides.some(({ option }) => option === 'key')) return
  await tell(io, 'Warning: a key on the command line or in CEPH_ARGS can be seen by others on this host')
}

async function fail(io: Io, error: unknown, stage: Stage): Promise<number> {
  if (io.signal.aborted) {
    await write(io.stderr, stage === 'connect' ? 'Cluster connection aborted\n' : 'Interrupted\n')
    return stage === 'connect' ? ExitCode.Failed : ExitCode.Interrupted
  }
  const { exitCode, line, needsDoctor } = failureOf(error, stage)
  await write(io.stderr, `${line}${needsDoctor ? ' (cephwire doctor finds out why)' : ''}\n`)
  return exitCode
}
