import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@cephwire/cli'
import { redactKeys } from '@cephwire/codec/internal'
import { fakeIo } from '../../support/io.ts'
import { parts } from './command.ts'
import { rules } from './rules.ts'
import type { Cluster } from '@cephwire/testing/ceph'
import type { Command, Part } from './command.ts'

/** Values of the `{x}` placeholder for the two programs. They have equal length, so that table columns line up. */
export const entities = ['alpha', 'gamma'] as const

/** Values of the `{osd}` placeholder: the ids after those of the three running OSDs. */
export const osds = ['3', '4'] as const

/** Normalized output and exit code of one run. */
export type Outcome = Readonly<Record<Part, string | number>>

/** Both programs' outcomes of one command line. */
export interface Pair {
  readonly ceph: Outcome
  readonly cephwire: Outcome
}

/** One of the two programs under comparison, with its placeholder values. */
interface Program {
  /** Value of the `{x}` placeholder. */
  readonly name: string
  /** Value of the `{n}` placeholder, for arguments that must be numeric. */
  readonly number: string
  /** Value of the `{osd}` placeholder. */
  readonly osd: string
  /** The directory of the cluster as the program sees it. */
  readonly dir: string
  readonly run: (words: readonly string[], command: Command) => Promise<RunResult>
}

interface RunResult {
  readonly exitCode: number
  readonly stdout: Buffer
  readonly stderr: string
}

/** Flags that silence `ceph`, which logs to stderr regardless of ceph.conf. */
const QUIET = ['--log-to-stderr=false', '--err-to-stderr=false']

/** Pattern of the log line that `ceph` writes for a failed connect, regardless of any option. */
const CONNECT_LOG_LINE = /^\d{4}-\d\d-\d\dT\S+ [\da-f]+ +-?\d+ /
/** Pattern of the line with which `cephwire` names a failed line of stdin. Without it, the errors of both programs are compared. */
const FAILED_LINE = /^cephwire: line \d+ of the input has failed$/

/** Runs `ceph` and this program against one cluster. */
export class SideBySide {
  readonly #cluster: Cluster
  /** The cluster's directory as a release in a chroot sees it. */
  readonly #inner: string
  /** Counter that gives each concurrent command its own output file. */
  #files = 0
  readonly #ceph: Program
  readonly #cephwire: Program

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    const { dir, conf } = cluster
    this.#inner = dir.slice(Math.max(dir.indexOf('/tmp/'), 0))
    this.#ceph = {
      name: entities[0],
      number: '7001',
      osd: osds[0],
      dir: this.#inner,
      run: async (words, { stdin, cephArgs }) => {
        const env = cephArgs === undefined ? {} : { CEPH_ARGS: cephArgs }
        const { code, stdout, stderr } = await cluster.ceph([...QUIET, ...words], { input: stdin, env })
        // cephwire redacts keys on stderr, where Pacific's `auth export` prints one.
        return { exitCode: code, stdout, stderr: redactKeys(stderr) }
      }
    }
    this.#cephwire = {
      name: entities[1],
      number: '7002',
      osd: osds[1],
      dir,
      // Run in this process, because starting from source takes seconds.
      run: async (words, { stdin, cephArgs }) => {
        const env = cephArgs === undefined ? {} : { CEPH_ARGS: cephArgs }
        const io = fakeIo({ env, ...(stdin === undefined ? {} : { stdin }) })
        const exitCode = await run(['-c', conf, ...words], io)
        return { exitCode, stdout: io.stdout.bytes(), stderr: io.stderr.text() }
      }
    }
  }

  /** Runs both programs concurrently, to minimize state changes between them. */
  async together(command: Command): Promise<Pair> {
    const [ceph, cephwire] = await Promise.all([
      this.#outcome(this.#ceph, command),
      this.#outcome(this.#cephwire, command)
    ])
    return { ceph, cephwire }
  }

  /** Runs the two programs one after the other. */
  async inTurn(command: Command, first: 'ceph' | 'cephwire'): Promise<Pair> {
    if (first === 'ceph') {
      const ceph = await this.#outcome(this.#ceph, command)
      return { ceph, cephwire: await this.#outcome(this.#cephwire, command) }
    }
    const cephwire = await this.#outcome(this.#cephwire, command)
    return { ceph: await this.#outcome(this.#ceph, command), cephwire }
  }

  async #outcome(program: Program, command: Command): Promise<Outcome> {
    const words = typeof command.words === 'string' ? command.words.split(' ') : command.words
    const out = `${program.name}-${++this.#files}.out`
    const own = words.some(word => /\{(?:x|n|osd)\}/.test(word))
    const given = words.map(word =>
      word
        .replaceAll('{out}', `{dir}/${out}`)
        .replaceAll('{dir}', program.dir)
        .replaceAll('{x}', program.name)
        .replaceAll('{n}', program.number)
        .replaceAll('{osd}', program.osd)
    )
    const file = join(this.#cluster.dir, out)
    const ended = await program.run(given, command)
    const comparable = (text: string): string => {
      const neutral = text
        .replaceAll(this.#cluster.dir, '{dir}')
        .replaceAll(this.#inner, '{dir}')
        .replaceAll(out, '{out}')
      const nameless = own
        ? neutral
            .replaceAll(program.name, '{x}')
            .replaceAll(program.number, '{n}')
            .replaceAll(`osd.${program.osd}`, 'osd.{osd}')
        : neutral
      return (command.rules ?? []).reduce((left, rule) => rules[rule](left), nameless)
    }
    const lines = ended.stderr
      .split('\n')
      .filter(line => line !== '' && !CONNECT_LOG_LINE.test(line) && !FAILED_LINE.test(line))
    return {
      // latin1 maps each byte to one character, which preserves binary output.
      stdout: comparable(ended.stdout.toString('latin1')),
      stderr: comparable(lines.at(-1) ?? ''),
      advice: comparable(lines.slice(0, -1).join('\n')),
      exitCode: ended.exitCode,
      file: existsSync(file) ? comparable(readFileSync(file, 'latin1')) : '(no file)'
    }
  }
}

/** Returns the parts in which the two programs' outcomes differ. */
export function differing({ ceph, cephwire }: Pair): readonly Part[] {
  return parts.filter(part => ceph[part] !== cephwire[part])
}
