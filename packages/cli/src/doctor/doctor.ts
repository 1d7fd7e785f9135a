import { parseAuthEntity } from '@cephwire/auth'
import { connectionOptions } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { openSink } from '../files.js'
import { write } from '../io.js'
import { redactStrings } from '../redact.js'
import { cut, escapeJson } from '../terminal/escape.js'
import { whileWaiting } from '../terminal/progress.js'
import { wantsColour } from '../terminal/span.js'
import { askCluster, examineCaps } from './answers.js'
import { examineAuthentication, examineMode } from './authentication.js'
import { failed, skipped } from './check.js'
import { examineConfiguration, examineNode } from './configuration.js'
import { examineManager, examineOsds, examineVersions } from './daemons.js'
import { examineEncryption } from './encryption.js'
import { examineClocks, examineHealth } from './health.js'
import { examineKeyring } from './keyring.js'
import { examineFsid, examineMonMap, examineQuorum, examineSession } from './membership.js'
import { examineMonHost, targetsOf } from './mon-host.js'
import { probe, viewOf } from './probe.js'
import { examineProxy } from './proxy.js'
import { examineAddresses } from './reachability.js'
import { formatChecks, verdict } from './report.js'
import type { Credentials, MonClientOptions, ResolvedConfig } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'
import type { Answers } from './answers.js'
import type { Check, CheckName } from './check.js'
import type { EstablishedSession } from './encryption.js'
import type { Target } from './mon-host.js'
import type { ClusterView, Probe } from './probe.js'

/**
 * Finds out why the cluster cannot be reached, and what to do.
 *
 * @returns 1 if a check has failed
 * @throws UsageError; FileError if the file of -o cannot be written
 */
export async function doctorCommand(line: CommandLine, io: Io): Promise<number> {
  const { flags, words } = line
  const { format = 'plain' } = flags
  if (words.length > 1) throw new UsageError(`doctor: what is '${words[1]!}'?`)
  const checks = redactStrings(await whileWaiting('asking the monitors', io, examine(line, io)))
  const plain = (colour: boolean): string => reportOf(checks, colour)
  const json = (): string => `${escapeJson(JSON.stringify(checks, undefined, format === 'json' ? 0 : 4))}\n`
  // Without a format, since the output of commands in JSON starts with an empty line.
  const sink = await openSink({ ...flags, format: undefined }, io)
  try {
    const colour = flags.outFile === undefined && wantsColour(io.stdout, io.env)
    if (format === 'plain' && colour) await write(io.stdout, plain(true))
    else await sink.put(new TextEncoder().encode(format === 'plain' ? plain(false) : json()))
  } finally {
    await sink.close()
  }
  return checks.some(({ result }) => result === 'failed') ? ExitCode.Failed : ExitCode.Ok
}

/** What `cephwire doctor` prints. */
export async function doctorReport(line: CommandLine, io: Pick<Io, 'env' | 'signal'>): Promise<string> {
  return reportOf(redactStrings(await examine(line, io)), false)
}

function reportOf(checks: readonly Check[], colour: boolean): string {
  return [...formatChecks(checks, colour), '', verdict(checks), ''].join('\n')
}

/** Milliseconds for everything, if the command line does not say or sets no limit. ceph.conf does not count here. */
const DEFAULT_TIMEOUT = 10_000
/** The part of the time that can be over at the end of each step. */
const DNS_BY = 0.3
const PROBES_BY = 0.6
const OTHERS_BY = 0.8
/** The least time for a step, in milliseconds. */
const LEAST = 500
/** The most addresses that are tried. No cluster has more. */
const MAX_ADDRESSES = 1024

/** Checks everything between this program and the cluster, in order. A check is skipped if one that it needs has failed. */
async function examine(line: CommandLine, { env, signal }: Pick<Io, 'env' | 'signal'>): Promise<readonly Check[]> {
  const { proxy, checks: proxyChecks, isInvalid } = await examineProxy(line.flags, env)
  const options = { ...connectionOptions(line, env), ...(proxy && { dial: proxy.dial }) }
  const { checks, config } = await examineConfiguration(options, options.env!)
  const before = [examineNode(process.versions.node), ...checks]
  if (config === undefined || isInvalid) return [...before, ...proxyChecks([])]
  const timeout = (options.connectTimeout ?? Math.min(config.connectTimeout, DEFAULT_TIMEOUT)) || DEFAULT_TIMEOUT
  const started = performance.now()
  const left = (part: number): number => Math.max(LEAST, timeout * part - (performance.now() - started))

  const [monHost, keys] = await Promise.all([
    inTime(left(DNS_BY), signal, signal => examineMonHost(config, { signal })),
    examineKeyring(config)
  ])
  const { credentials } = keys
  const entity = parseAuthEntity(config.entity.name)
  const probeAll = (targets: readonly Target[], timeout: number): Promise<readonly Probe[]> =>
    Promise.all(
      targets
        .slice(0, MAX_ADDRESSES)
        .map(target => probe(target, { credentials, entity, msMode: config.msMode, proxy, timeout, signal }))
    )
  const targets = targetsOf(monHost.monitors, config.msMode)
  const named = await probeAll(targets, left(PROBES_BY))
  const all = [...named, ...(await probeAll(othersOf(viewOf(named), targets, config), left(OTHERS_BY)))]
  const view = viewOf(all)
  const connection = [
    ...before,
    ...monHost.checks,
    ...keys.checks,
    ...proxyChecks(all),
    ...examineAddresses(all, view),
    ...(all.length === 0 ? [] : examineProbes(named, all, view, credentials, config))
  ]
  const { checks: cluster, session } = await examineCluster(options, config, connection, left(1), signal)
  // The probes show what each address offers. A client may move from there to another one, as from msgr1 to msgr2.
  const mode = session && examineEncryption(session, view.authenticated[0]?.method === 'cephx')
  return [...connection.map(check => (check.check === 'connection-mode' ? (mode ?? check) : check)), ...cluster]
}

async function inTime<T>(timeout: number, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(new Error('Not in time')), timeout)
  try {
    const result = await work(AbortSignal.any([late.signal, signal]))
    signal.throwIfAborted()
    return result
  } finally {
    clearTimeout(timer)
  }
}

/** Addresses that are in the monmap but not in the configuration. */
function othersOf(view: ClusterView, known: readonly Target[], config: ResolvedConfig): readonly Target[] {
  const { cluster, fsids } = view
  if (cluster === undefined || fsids.length !== 1 || (config.fsid !== undefined && config.fsid !== fsids[0])) return []
  const monitors = cluster.monitors.map(({ name, addrvec }) => ({ name, addrs: addrvec, priority: 0, weight: 0 }))
  return targetsOf(monitors, config.msMode).filter(({ text }) => !known.some(target => target.text === text))
}

function examineProbes(
  named: readonly Probe[],
  all: readonly Probe[],
  view: ClusterView,
  credentials: Credentials | undefined,
  config: ResolvedConfig
): readonly Check[] {
  const { entity, msMode, fsid } = config
  const asker = { name: entity.name, credentials, msMode, fsid }
  const mode = examineMode(all, asker)
  const authentication = examineAuthentication(all, view, asker)
  const quorum = examineQuorum(all, view)
  const explained =
    credentials === undefined || [mode, authentication, quorum].some(({ result }) => result === 'failed')
  return [
    mode,
    authentication,
    examineSession(all, view, explained),
    examineFsid(view, all, config),
    ...examineMonMap(view, named, config),
    quorum
  ]
}

/** Checks that need answers of the cluster. */
const examinations: readonly [CheckName, (answers: Answers, entity: string) => Check | readonly Check[]][] = [
  ['caps', examineCaps],
  ['clocks', examineClocks],
  ['versions', examineVersions],
  ['manager', examineManager],
  ['osds', examineOsds],
  ['health', examineHealth]
]

async function examineCluster(
  options: MonClientOptions,
  config: ResolvedConfig,
  before: readonly Check[],
  timeout: number,
  signal: AbortSignal
): Promise<{ readonly checks: readonly Check[]; readonly session?: EstablishedSession | undefined }> {
  const unasked = examinations.map(([name]) => skipped(name, 'There is no session to ask in'))
  // The answers of the wrong cluster, or to another client, would only confuse.
  const isOk = (name: CheckName): boolean => before.some(({ check, result }) => check === name && result === 'ok')
  if (!(['mon-host', 'connection-mode', 'authentication', 'session', 'fsid'] as const).every(isOk))
    return { checks: unasked }
  const entity = config.entity.name
  const asked = await askCluster(options, entity, timeout, signal)
  if ('failure' in asked) return { checks: [noAnswer(asked.failure), ...unasked] }
  const { answers, session } = asked
  if ('failure' in answers.quorumStatus)
    return { checks: [noAnswer(answers.quorumStatus.failure), ...unasked], session }
  return { checks: examinations.flatMap(([, examine]) => examine(answers, entity)), session }
}

function noAnswer(failure: string): Check {
  return failed('session', {
    problem: 'no-answer',
    seen: cut(failure, 512),
    meaning: 'A monitor accepts this client but does not answer its commands in time.',
    advice: [
      'Try again with a longer --connect-timeout. Then look at each monitor on its host:',
      '  cephwire --connect-timeout 60 doctor',
      '  ceph daemon mon.ID ops'
    ]
  })
}
