import { errnoNumber } from '@cephwire/codec'
import { OutputError } from './errors.js'
import { redactSecrets } from './redact.js'
import { escapeText } from './terminal/escape.js'

/** What a command needs of stdin. */
export interface Input extends AsyncIterable<Uint8Array> {
  readonly isTTY?: boolean
}

/** What a command needs of stdout and stderr. */
export interface Output {
  readonly isTTY?: boolean
  /** The size of a terminal. */
  readonly columns?: number | undefined
  readonly rows?: number
  write(bytes: string | Uint8Array, written: (error?: Error | null) => void): unknown
}

/** The process, as a command sees it. */
export interface Io {
  readonly stdin: Input
  readonly stdout: Output
  readonly stderr: Output
  readonly env: Readonly<Record<string, string | undefined>>
  /** Aborted by ^C. */
  readonly signal: AbortSignal
}

/** The same process with one more signal. Its streams are still opened only when they are used. */
export function withSignal(io: Io, signal: AbortSignal): Io {
  return {
    get stdin() {
      return io.stdin
    },
    get stdout() {
      return io.stdout
    },
    get stderr() {
      return io.stderr
    },
    env: io.env,
    signal: AbortSignal.any([io.signal, signal])
  }
}

/** Returns an Io that hides secrets on stderr. Messages quote arguments, and an argument may be a misplaced secret. */
export function withRedactedStderr(io: Io): Io {
  const stderr: Output = {
    get isTTY() {
      return io.stderr.isTTY === true
    },
    get columns() {
      return io.stderr.columns
    },
    write(bytes, written) {
      if (typeof bytes === 'string') return io.stderr.write(redactSecrets(bytes), written)
      return io.stderr.write(Buffer.from(redactSecrets(Buffer.from(bytes).toString('latin1')), 'latin1'), written)
    }
  }
  return {
    get stdin() {
      return io.stdin
    },
    get stdout() {
      return io.stdout
    },
    stderr,
    env: io.env,
    signal: io.signal
  }
}

/**
 * Writes data that must arrive in full, such as an export or a stream of events.
 *
 * @throws OutputError if the write fails, also with EPIPE
 */
export function writeData(output: Output, bytes: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    output.write(bytes, error => (error === undefined || error === null ? resolve() : reject(new OutputError(error))))
  })
}

/**
 * Writes a message, a listing or the reply to one command. Ceph's programs ignore a closed pipe for these, so that
 * `ceph status | head -1` succeeds.
 *
 * @throws OutputError if the write fails, except with EPIPE
 */
export async function write(output: Output, bytes: string | Uint8Array): Promise<void> {
  await writeIfRead(output, bytes)
}

/** Like write(), but returns false if the pipe is closed. */
export async function writeIfRead(output: Output, bytes: string | Uint8Array): Promise<boolean> {
  try {
    await writeData(output, bytes)
    return true
  } catch (error) {
    if (error instanceof OutputError && error.errno === errnoNumber('EPIPE')) return false
    throw error
  }
}

/** Writes a message to stderr. Text in it that comes from the cluster cannot control the terminal. */
export function tell({ stderr }: Pick<Io, 'stderr'>, message: string): Promise<void> {
  return write(stderr, `${escapeText(message)}\n`)
}

/** Most bytes that readAll() takes. */
const MOST = 64 * 1024 * 1024

/** @throws RangeError for more than 64 MiB */
export async function readAll(input: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of input) {
    length += chunk.length
    if (length > MOST) throw new RangeError('it is longer than 64 MiB')
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
