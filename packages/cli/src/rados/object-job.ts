import { decodeByteString } from '@cephwire/codec'
import { connect, ignoreErrno, Striper } from '@cephwire/rados'
import { findCommand, refusedFlag } from '../argparse/tool-commands.js'
import { ExitCode, UsageError } from '../errors.js'
import { tell } from '../io.js'
import { radosTool } from './arguments.js'
import { contentOf } from './attributes.js'
import { radosTable } from './commands.js'
import { RadosFailure, tried } from './failure.js'
import { closeRados, sizeOf, timeoutOf } from './job.js'
import { openPool, poolOfPg } from './pools.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Pool, PoolSnapshot, Rados } from '@cephwire/rados'
import type { Io } from '../io.js'
import type { RadosFlags, RadosLine } from './arguments.js'
import type { Command } from './commands.js'
import type { Job } from './job.js'

/**
 * What a command line does with a connection to the monitors.
 *
 * @throws UsageError; RadosFailure
 */
export async function objectJob({ flags, line }: RadosLine, io: Io): Promise<(mon: MonClient) => Promise<number>> {
  if (line.words.length === 0) throw new UsageError('rados: you must give a command. Try --help')
  const { name, command, args: given } = findCommand(radosTable, line.words)
  const usage = command.args
  checkFlags(name, command, flags)
  checkUtf8([...given, flags.namespace, flags.objectLocator, flags.targetNamespace, flags.targetLocator])
  const words = await withWordsFromFiles(given, usage, flags)
  const needsPool =
    command.scope !== 'cluster' && flags.pool === undefined && (name !== 'ls' || flags.pgid === undefined)
  const mistake = needsPool
    ? 'needs a pool'
    : mistakeIn(words, flags.inputFile === undefined ? usage : usage.replace(/ \[?VALUE]?$/, ''))
  if (mistake !== undefined) {
    throw new UsageError(`${name} ${mistake}\nusage: cephwire ${radosTable.synopsis(name, command)}`)
  }
  const timeout = timeoutOf(line)
  return async mon => {
    const rados = await connect({ mon, timeout })
    try {
      const job: Job = { rados, words, flags, io, op: { signal: io.signal } }
      if (flags.createPool === true)
        await tried(`error creating pool ${flags.pool!}`, mon.pools.create(flags.pool!, job.op))
      const poolName = flags.pgid === undefined ? flags.pool : await poolOfPgid(rados, flags.pgid, flags, io)
      const pool = poolName === undefined ? undefined : await poolOf(rados, poolName, flags, io)
      if (command.scope === 'cluster') await command.run(job)
      else {
        const view = flags.forceFull === true ? pool!.with({ full: 'force' }) : pool!
        await command.run({ ...job, pool: view, objects: flags.striper === true ? new Striper(view) : view })
      }
      return ExitCode.Ok
    } catch (error) {
      if (io.signal.aborted || !(error instanceof RadosFailure)) throw error
      if (error.message !== '') await tell(io, error.message)
      return ExitCode.Failed
    } finally {
      await closeRados(rados)
    }
  }
}

/** @throws UsageError for a flag that this command would not obey; RadosFailure */
function checkFlags(name: string, command: Command, flags: RadosFlags): void {
  const refused = refusedFlag(radosTool, command, flags)
  if (refused !== undefined) {
    throw new UsageError(`rados: ${name} does not take ${refused.spelling}; see "cephwire rados ${name} --help"`)
  }
  if (!radosTool.choices.format.some(format => format === (flags.format ?? 'plain'))) {
    throw new UsageError('rados: --format takes plain, json, json-pretty, xml or xml-pretty')
  }
  if (flags.createPool === true && flags.pool === undefined) throw new UsageError('rados: --create needs a pool')
  if (flags.dryRun === true && flags.createPool === true)
    throw new UsageError('rados: --dry-run cannot --create a pool')
  for (const flag of ['offset', 'blockSize', 'objectSize', 'concurrentIos', 'maxObjects', 'snapid'] as const) {
    sizeOf(
      flag.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`),
      flags[flag],
      0
    )
  }
}

/** Node puts U+FFFD in the place of other bytes, so two names would become one. @throws UsageError */
function checkUtf8(words: readonly (string | undefined)[]): void {
  const word = words.find(word => word?.includes('\ufffd'))
  if (word === undefined) return
  const how = 'give such bytes with --obj-name-file, --omap-key-file or on stdin'
  throw new UsageError(`rados: ${JSON.stringify(word)} is not UTF-8: ${how}`)
}

/** Puts the content of `--obj-name-file` and `--omap-key-file` where the usage has OBJECT and KEY. @throws RadosFailure */
async function withWordsFromFiles(
  given: readonly string[],
  usage: string,
  flags: RadosFlags
): Promise<readonly string[]> {
  const words = [...given]
  for (const [at, place] of usage.split(' ').entries()) {
    const path = place.startsWith('OBJECT') ? flags.objectNameFile : place === 'KEY' ? flags.omapKeyFile : undefined
    if (path !== undefined) words.splice(at, 0, decodeByteString(await contentOf(path)))
  }
  return words
}

/** The pool of `--pgid`, which must be that of `-p`. @throws RadosFailure */
async function poolOfPgid(rados: Rados, pgid: string, { pool }: RadosFlags, io: Io): Promise<string> {
  const name = await poolOfPg(rados, pgid, 'invalid pgid', io)
  if (name === (pool ?? name)) return name
  throw new RadosFailure('invalid pgid')
}

/** What is wrong with the number of words; undefined if it is right. */
function mistakeIn(words: readonly string[], usage: string): string | undefined {
  const places = usage.split(' ').filter(place => !/^(?:\[?--.*)?$/.test(place))
  if (words.length < places.filter(place => !place.startsWith('[')).length) return 'needs more words'
  const isFull = words.length > places.length && places.at(-1)?.endsWith('...') !== true
  return isFull ? `has no use for ${JSON.stringify(words[places.length])}` : undefined
}

async function snapshotById(pool: Pool, id: number, { signal }: Io): Promise<PoolSnapshot> {
  const found = await tried(`error looking up snapid ${id}`, ignoreErrno('ENOENT', pool.getSnapshot(id, { signal })))
  if (found !== undefined) return found
  throw new RadosFailure(`snapid ${id} doesn't exist in pool ${pool.name}`)
}

/** The pool, as the flags want to see it. */
async function poolOf(rados: Rados, name: string, flags: RadosFlags, io: Io): Promise<Pool> {
  const { namespace = '', objectLocator: locator = '', snap, snapid } = flags
  const pool = (await openPool(rados, name, 'pool', io)).with({ namespace, locator })
  if (snap === undefined && snapid === undefined) return pool
  const found =
    snap === undefined
      ? await snapshotById(pool, sizeOf('snapid', snapid, 0), io)
      : await tried(`error looking up snap '${snap}'`, pool.getSnapshot(snap, { signal: io.signal }))
  // Not on stdout, where it would become a part of the object.
  await tell(io, `selected snap ${found.id} '${found.name}'`)
  return pool.with({ snapshot: found.id })
}
