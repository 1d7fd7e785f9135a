import { toJson, utimeFromMillis } from '@cephwire/codec'
import { MonCommandError } from '@cephwire/mon-client'
import { fsMapToJson, mgrMapToJson, monMapToJson, serviceMapToJson } from '@cephwire/maps'
import { formatLocal } from '../terminal/units.js'
import { healthChanges } from './health.js'
import { logEntryToJson, logWords, lostWarning } from './log-entry.js'
import {
  configChanges,
  fsMapChanges,
  mgrMapChanges,
  monMapChanges,
  osdMapChanges,
  osdStatJson,
  quorumChanges,
  quorumNames,
  serviceMapChanges
} from './map-changes.js'
import type { Json } from '@cephwire/codec'
import type { KVUpdate, LogLevel, MapUpdate, MonClient, WatchOptions } from '@cephwire/mon-client'

/** A change that the monitors have reported. */
export interface Change {
  /** Local time as Ceph prints it: `2026-11-22T15:22:44.190457+0000`. */
  readonly stamp: string
  /** `health`, `osdmap e31` */
  readonly subject: string
  /** A line for each change, not escaped yet. */
  readonly words: readonly string[]
  /** The new state, as Ceph prints it. */
  readonly json: Json
}

interface Watching {
  readonly client: MonClient
  readonly signal: AbortSignal
  /** Milliseconds since 1970. */
  readonly now: () => number
  readonly emit: (change: Change) => Promise<void>
  /** Writes to stderr. */
  readonly warn: (text: string) => Promise<void>
}

/** Something that can be watched. */
export interface Kind {
  /** Emits each change until the client ends. @throws MonCommandError without the caps; the signal's reason */
  readonly watch: (watching: Watching) => Promise<void>
}

/** Returns the options of a watcher. */
const until = ({ signal }: Watching): WatchOptions => ({ signal })

function report({ now, emit }: Watching, subject: string, words: readonly string[], json: unknown): Promise<void> {
  return emit({ stamp: formatLocal(utimeFromMillis(now())), subject, words, json: json as Json })
}

/** A kind of map that always arrives whole. */
function mapKind<T>(
  name: string,
  updates: (watching: Watching) => AsyncIterable<MapUpdate<T>>,
  changes: (before: T | undefined, after: T) => readonly string[],
  print: (map: T) => object
): Kind {
  return {
    async watch(watching) {
      let before: T | undefined
      for await (const { epoch, map } of updates(watching)) {
        const words = changes(before, map)
        before = map
        await report(watching, `${name} e${epoch}`, words, print(map))
      }
    }
  }
}

const kinds: Readonly<Record<string, Kind>> = {
  health: {
    async watch(watching) {
      let before: Parameters<typeof healthChanges>[0]
      for await (const { health, changed } of watching.client.watch.health(until(watching))) {
        if (!changed) continue
        const words = healthChanges(before, health)
        before = health
        await report(watching, 'health', words, health)
      }
    }
  },
  monmap: { watch: watchMonMap },
  osdmap: {
    async watch(watching) {
      for await (const { epoch, map, diff } of watching.client.watch.osdmap(until(watching))) {
        const json = { ...osdStatJson(map), ...(diff === undefined ? {} : { changes: toJson(diff.changes) }) }
        await report(watching, `osdmap e${epoch}`, osdMapChanges(map, diff), json)
      }
    }
  },
  mgrmap: mapKind('mgrmap', w => w.client.watch.mgrmap(until(w)), mgrMapChanges, mgrMapToJson),
  fsmap: mapKind('fsmap', w => w.client.watch.fsmap(until(w)), fsMapChanges, fsMapToJson),
  servicemap: mapKind('servicemap', w => w.client.watch.servicemap(until(w)), serviceMapChanges, serviceMapToJson),
  config: {
    async watch(watching) {
      let before: ReadonlyMap<string, string> | undefined
      for await (const config of watching.client.watch.config(until(watching))) {
        const words = configChanges(before, config)
        before = config
        await report(watching, 'config', words, Object.fromEntries(config))
      }
    }
  }
}

/** Watches the monmap, and the quorum, which is not in the map. */
async function watchMonMap(watching: Watching): Promise<void> {
  const { client } = watching
  let map = client.monmap
  let quorum: readonly string[] | undefined
  // As `ceph mon dump -f json` prints it.
  const json = (): object => {
    const ranks = quorum?.map(name => map.ranks.indexOf(name))
    return { ...monMapToJson(map), ...(ranks === undefined ? {} : { quorum: ranks }) }
  }
  const maps = async (): Promise<void> => {
    let before: typeof map | undefined
    for await (const update of client.watch.monmap(until(watching))) {
      map = update.map
      const words = monMapChanges(before, map)
      before = map
      await report(watching, `monmap e${update.epoch}`, words, json())
    }
  }
  const quorums = async (): Promise<void> => {
    for await (const { monStatus } of client.watch.health(until(watching))) {
      const after = quorumNames(monStatus, map)
      const words = quorumChanges(quorum, after, map.ranks)
      quorum = after
      if (words.length > 0) await report(watching, 'quorum', words, json())
    }
  }
  // Everybody may see the monmap, but not the quorum.
  const refused = async (error: unknown): Promise<void> => {
    if (!(error instanceof MonCommandError)) throw error
    await watching.warn(`Warning: no word of the quorum: ${error.status}\n`)
  }
  await Promise.all([maps(), quorums().catch(refused)])
}

const logKind = (level: LogLevel): Kind => ({
  async watch({ client, signal, emit, warn }) {
    for await (const entry of client.watch.log(level, { signal })) {
      if (entry.lost > 0) await warn(lostWarning(entry.lost))
      await emit({
        stamp: formatLocal(entry.stamp),
        subject: entry.channel === 'cluster' ? '' : entry.channel,
        words: [logWords(entry)],
        json: logEntryToJson(entry)
      })
    }
  }
})

const kvKind = (prefix: string): Kind => ({
  async watch(watching) {
    for await (const update of watching.client.watch.kv(prefix, { signal: watching.signal })) {
      await report(watching, `kv v${update.version}`, kvChanges(update, prefix), kvToJson(update))
    }
  }
})

const KV = 'kv:'

/** For messages and for completion. */
export const kindNames = [...Object.keys(kinds), `${KV}PREFIX`, 'log [LEVEL]'] as const

/** @returns undefined if there is no such kind */
export function kindOf(word: string, level: LogLevel): Kind | undefined {
  if (word === 'log') return logKind(level)
  if (word.startsWith(KV)) return kvKind(word.slice(KV.length))
  return Object.hasOwn(kinds, word) ? kinds[word] : undefined
}

/** Keys of the config-key store that have changed, or all of them if the update is not incremental. */
export function kvChanges({ incremental, data }: KVUpdate, prefix: string): string[] {
  const words = [...data].map(([key, value]) => (value === undefined ? `${key} gone` : `${key} = ${valueText(value)}`))
  return !incremental && words.length === 0 ? [`no keys begin with ${prefix}`] : words
}

/** A key that is gone has the value null. */
export function kvToJson({ version, incremental, data }: KVUpdate): Json {
  const entries = [...data].map(([key, value]) => [key, value === undefined ? null : valueText(value)])
  return { version, incremental, data: Object.fromEntries(entries) as Json }
}

/** A value as `ceph config-key dump` prints it. Of binary data it prints only the length. */
function valueText(value: Uint8Array): string {
  const binary = value.some(byte => (byte < 0x20 && byte !== 0x0a && byte !== 0x09) || byte >= 0x7f)
  return binary ? `<<< binary blob of length ${value.length} >>>` : new TextDecoder('latin1').decode(value)
}
