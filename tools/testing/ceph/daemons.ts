import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Home } from './home.ts'
import { Daemon, mustRun } from './process.ts'
import { Shell } from './shell.ts'
import { until } from '../async.ts'

/** The cluster that daemons belong to. */
interface Owner {
  /** By name, such as `osd.0`. A daemon is added as soon as its process runs. */
  readonly daemons: Map<string, Daemon>
}

/** The daemons to start. `mds` has the ids of the MDS daemons. */
interface Wanted {
  readonly mgr: boolean
  readonly mgrModules: readonly string[]
  readonly osds: number
  readonly mds: readonly string[]
}

/** Starts `mgr.x`, OSDs and MDS daemons at the same time. Resolves when the manager is active and the OSDs are up. */
export async function startDaemons(owner: Owner, home: Home, wanted: Wanted): Promise<void> {
  await using cleanup = new AsyncDisposableStack()
  const shell = cleanup.adopt(new Shell(home), opened => opened.end())
  const starts = [startOsds(owner, home, shell, wanted.osds), ...wanted.mds.map(id => startMds(owner, home, shell, id))]
  if (wanted.mgr) starts.push(startManager(owner, home, shell, wanted.mgrModules))
  // Wait for every start to settle: a daemon that starts after the cluster was stopped would leak.
  for (const result of await Promise.allSettled(starts)) if (result.status === 'rejected') throw result.reason
}

async function startManager(owner: Owner, home: Home, shell: Shell, modules: readonly string[]): Promise<void> {
  // Before the manager runs, since it would restart for each module.
  for (const name of modules) await shell.ask(`mgr module enable ${name} --force`)
  await spawnManager(owner, home, shell, 'x')
  const active = async (): Promise<boolean> => (await shell.ask('mgr stat'))['available'] === true
  await until('mgr.x is active', active, { log: () => home.logTail('mgr.x') })
}

/** Starts `mgr.ID`, which becomes active or a standby shortly afterwards. */
export async function spawnManager(owner: Owner, home: Home, shell: Pick<Shell, 'ask'>, id: string): Promise<void> {
  const keyring = await makeKey(home, shell, `mgr.${id}`, "mon 'allow profile mgr' osd 'allow *' mds 'allow *'")
  start(owner, home, `mgr.${id}`, home.manager('-i', id, '--keyring', keyring))
  restartAfterKnownCrash(owner, home, `mgr.${id}`)
}

/** Crashes of a manager that no test causes, as patterns of its log. */
const KNOWN_CRASHES = {
  // Debian's Reef, on Python 3.13, after a module's command to the monitors.
  "Python's GIL": /Gil::~Gil\(\)/,
  // Pacific, while it starts. It reads the tickets of its own modules as empty, and then decrypts without a key.
  'an empty ticket': /global_id mismatch: declared id=\d+ ticket_id=0\n.*FAILED ceph_assert\(ckh\)/s
}

/** Restarts a manager after a known crash, as systemd would. Any other crash fails the test. */
function restartAfterKnownCrash(owner: Owner, home: Home, name: string, earlierLogs: readonly string[] = []): void {
  const daemon = owner.daemons.get(name)!
  daemon.onCrash(() => {
    // A restarted daemon appends to its logs, which still describe the previous crash.
    const logs = home.logs(name).map(({ text }) => text)
    const log = logs.map((text, index) => text.slice(earlierLogs[index]?.length)).join('\n')
    const [place] = Object.entries(KNOWN_CRASHES).find(([, pattern]) => pattern.test(log)) ?? []
    if (place === undefined) return
    console.warn(`${name} has crashed on ${place}, and is restarted`)
    owner.daemons.set(name, daemon.again())
    restartAfterKnownCrash(owner, home, name, logs)
  })
}

/** Starts `mds.ID`, which becomes a standby shortly afterwards. */
export async function startMds(owner: Owner, home: Home, shell: Pick<Shell, 'ask'>, id: string): Promise<void> {
  const caps = "mon 'allow profile mds' mgr 'allow profile mds' osd 'allow *' mds 'allow *'"
  const keyring = await makeKey(home, shell, `mds.${id}`, caps)
  start(owner, home, `mds.${id}`, home.command('ceph-mds', '-i', id, '--keyring', keyring))
}

async function startOsds(owner: Owner, home: Home, shell: Shell, count: number): Promise<void> {
  const countUp = async (): Promise<number> => Number((await shell.ask('osd stat'))['num_up_osds'])
  const wereUp = await countUp()
  const ids = Array.from({ length: count }, (_, id) => id)
  const starts = ids.map(async id => {
    const uuid = randomUUID()
    await shell.ask(`osd new ${uuid} ${id}`)
    const caps = "mon 'allow profile osd' mgr 'allow profile osd' osd 'allow *'"
    const options = ['-i', String(id), '--keyring', await makeKey(home, shell, `osd.${id}`, caps)]
    await mustRun(home.command('ceph-osd', ...options, '--mkfs', '--osd-uuid', uuid))
    start(owner, home, `osd.${id}`, home.command('ceph-osd', ...options))
  })
  for (const result of await Promise.allSettled(starts)) if (result.status === 'rejected') throw result.reason
  const up = async (): Promise<boolean> => (await countUp()) === wereUp + count
  const log = (): string => ids.map(id => home.logTail(`osd.${id}`)).join('\n')
  await until(`${count} OSDs are up`, up, { log })
}

function start(owner: Owner, home: Home, name: string, command: readonly string[]): void {
  owner.daemons.set(name, new Daemon([...command, '-f'], join(home.host, 'log', `${name}.out`)))
}

/** Creates the daemon's data directory and keyring. Returns the keyring's path as the daemon sees it. */
async function makeKey(home: Home, shell: Pick<Shell, 'ask'>, entity: string, caps: string): Promise<string> {
  mkdirSync(join(home.host, entity))
  const [{ key }] = (await shell.ask(`auth get-or-create ${entity} ${caps}`)) as unknown as [{ key: string }]
  writeFileSync(join(home.host, entity, 'keyring'), `[${entity}]\nkey = ${key}\n`, { flag: 'wx', mode: 0o600 })
  return `${home.inner}/${entity}/keyring`
}
