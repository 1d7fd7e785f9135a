import { runTestMonitor } from '@cephwire/test-monitor'
import { listenAddress } from '../argparse/listen.js'
import { parseOwnFlags } from '../argparse/own-flags.js'
import { ExitCode, UsageError } from '../errors.js'
import { writeData } from '../io.js'
import type { Io } from '../io.js'

const MAX_MONITORS = 26
const MAX_OSDS = 255

/**
 * Runs a cluster in this process until the signal, with sample data unless `--empty` is given. Prints a line of JSON when
 * the cluster is ready.
 *
 * @throws UsageError; TestMonitorError for a port in use or the directory of a real cluster
 */
export async function testMonitorCommand(args: readonly string[], io: Io): Promise<number> {
  const { values, words } = parseOwnFlags('test-monitor', args)
  if (words.length > 0) throw new UsageError(`test-monitor: ${words.join(' ')} makes no sense here`)
  const { host, port } = listenAddress('test-monitor', values)
  const options = {
    monitors: number('monitors', values.monitors, MAX_MONITORS) ?? 1,
    osds: number('osds', values.osds, MAX_OSDS) ?? (values.empty === true ? 0 : 3),
    sampleData: values.empty !== true,
    managers: values.empty === true ? 0 : 1,
    dir: values.dir ?? 'cephwire-test-monitor',
    auth: values.auth ?? 'cephx',
    keyType: values['key-type'] ?? 'aes',
    ...(host === undefined ? {} : { host }),
    ...(port === undefined ? {} : { port })
  }
  const unheard = new AbortController()
  const signal = AbortSignal.any([io.signal, unheard.signal])
  const lines: Promise<void>[] = []
  const print = (line: string): void => {
    const written = writeData(io.stdout, `${line}\n`)
    written.catch(() => unheard.abort())
    lines.push(written)
  }
  await runTestMonitor({ ...options, signal, print }).catch((error: unknown) => {
    if (error !== signal.reason) throw error
  })
  await Promise.all(lines)
  return ExitCode.Ok
}

function number(name: string, text: string | undefined, max: number): number | undefined {
  if (text === undefined) return undefined
  const value = /^\d{1,9}$/.test(text) ? Number(text) : 0
  if (value < 1 || value > max) throw new UsageError(`test-monitor: --${name} takes a number from 1 to ${max}`)
  return value
}
