import { inspect } from 'node:util'
import { expect } from 'chai'

/**
 * Returns everything that could be printed of an error: its message, stack, causes and fields, including hidden ones.
 */
export function printed(error: unknown): string {
  const shown = [inspect(error, { depth: 12, showHidden: true, maxStringLength: null, maxArrayLength: null })]
  for (let e = error; e instanceof Error; e = e.cause) shown.push(e.message, e.stack ?? '', JSON.stringify(e))
  return shown.join('\n')
}

/** Asserts that an error does not contain a key or its secret in base64, hex or binary form. */
export function expectNoSecret(error: unknown, key: string): void {
  const bytes = Buffer.from(key, 'base64')
  const secret = bytes.subarray(12)
  const text = printed(error)
  const spellings = [key, bytes.toString('hex'), secret.toString('hex'), secret.toString('base64').replace(/=+$/, '')]
  for (const spelling of spellings) expect(text.includes(spelling), 'the error holds the key').to.equal(false)
  expect(text.includes(secret.toString('latin1')), 'the error holds the raw key').to.equal(false)
}
