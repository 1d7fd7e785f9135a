import type { Io, Output } from '@cephwire/cli'

/** An in-memory Io that records stdout and stderr. */
export interface FakeIo extends Io {
  readonly stdout: Output & { readonly text: () => string; readonly bytes: () => Buffer }
  readonly stderr: Output & { readonly text: () => string; readonly bytes: () => Buffer }
}

export function fakeIo(
  init: { stdin?: Uint8Array; env?: Record<string, string>; isTTY?: boolean; signal?: AbortSignal } = {}
): FakeIo {
  const { stdin, env = {}, isTTY = false, signal = new AbortController().signal } = init
  return {
    stdin: chunks(stdin ?? new Uint8Array(0)),
    stdout: output(isTTY),
    stderr: output(isTTY),
    env,
    signal
  }
}

/** Returns an output whose writes fail with this error code. `failed` resolves after the first of them. */
export function brokenOutput(code: 'EPIPE' | 'ENOSPC'): Output & { readonly failed: Promise<void> } {
  let resolve: () => void
  return {
    failed: new Promise(given => (resolve = given)),
    write(_bytes, done) {
      done(Object.assign(new Error(`write ${code}`), { code }))
      resolve()
    }
  }
}

function output(isTTY: boolean): Output & { readonly text: () => string; readonly bytes: () => Buffer } {
  const written: Uint8Array[] = []
  return {
    isTTY,
    write(bytes, done) {
      written.push(Buffer.from(bytes))
      done()
    },
    bytes: () => Buffer.concat(written),
    text: () => Buffer.concat(written).toString()
  }
}

async function* chunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  await Promise.resolve()
  yield bytes
}
