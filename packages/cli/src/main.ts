import { createReadStream, fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'
import { run } from './run.js'
import type { Readable } from 'node:stream'
import type { Io } from './io.js'

/** A second signal within this time is the same one: npx passes on signals that the terminal has sent to both. Milliseconds. */
const SAME = 250

const stop = new AbortController()
let stoppedAt = 0
let stdin: Readable | undefined

/** The first signal ends the command in order, and the next one the process. */
function end(exitCode: number): void {
  if (!stop.signal.aborted) {
    stoppedAt = performance.now()
    stop.abort()
    stdin?.destroy()
  } else if (performance.now() - stoppedAt > SAME) process.exit(exitCode)
}

// The exit codes that a shell uses for signals.
process.on('SIGINT', () => end(128 + 2))
process.on('SIGTERM', () => end(128 + 15))

// Write errors reach the command through the callback of write(). Without a listener they would also crash the process.
const withoutErrors = (stream: Writable): Writable => stream.on('error', () => undefined)

/** For a block device or a directory, Node's own stream is empty. */
function openStdin(): Readable {
  const kind = fstatSync(0)
  return kind.isBlockDevice() || kind.isDirectory() ? createReadStream('', { fd: 0, autoClose: false }) : process.stdin
}

/** Node's own stream drops all that goes to a block device, and does not notice when a file takes only a part of a write. */
function openStdout(): Writable {
  const kind = fstatSync(1)
  if (!kind.isBlockDevice() && !kind.isFile()) return process.stdout
  return new Writable({
    write(chunk: Buffer, _encoding, written) {
      try {
        writeFileSync(1, chunk)
        written()
      } catch (error) {
        written(error as Error)
      }
    }
  })
}

/** It opens streams when they are first used, since that takes time and most commands need only one. */
class ProcessIo implements Io {
  readonly env = process.env
  readonly signal = stop.signal
  #stdout: Writable | undefined
  #stderr: Writable | undefined

  get stdin(): Readable {
    // The reader gets the error too. Without this listener, a terminal that has gone would crash the process.
    return (stdin ??= openStdin().on('error', () => undefined))
  }

  get stdout(): Writable {
    return (this.#stdout ??= withoutErrors(openStdout()))
  }

  get stderr(): Writable {
    return (this.#stderr ??= withoutErrors(process.stderr))
  }
}

// No `await`: the bundle is CommonJS.
void run(process.argv.slice(2), new ProcessIo()).then(exitCode => process.exit(exitCode))
