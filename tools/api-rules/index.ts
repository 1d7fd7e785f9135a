/*
  Tests that hold every public member of an object to the conventions of docs/api-conventions.md. The table of members must be
  complete, so a new method cannot miss them.
*/
import { Readable, Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { expect } from 'chai'
import { faultsOfResult, isAsync, isIterable, isObject, publicMembers } from './inspect.js'

/** Test description of a public method: a valid call and its expected result. */
export interface MethodEntry<Subject> {
  /** Calls the method with valid arguments. `options` is spread last into its options object. */
  readonly call: (subject: Subject, options: object) => unknown
  /**
   * `abortable` (the default): the options object takes `signal`. `checked`: it takes no signal. `none`: the method has no
   * options object.
   */
  readonly options?: 'abortable' | 'checked' | 'none'
  /** Overrides `checksArguments` of the table, for a function of a module. */
  readonly checksArguments?: true
  /** Whether the result has to contain a Buffer. A result never contains another Uint8Array. */
  readonly bytes?: true
  /** Whether the result is an iterator that yields nothing yet. Otherwise its first value is read. */
  readonly idle?: true
  /** Keys of the result that hold values of codec, messages or maps, which keep Uint8Array and bigint. `*`: the whole result. */
  readonly wire?: readonly string[]
  /** A call that the cluster refuses, and the name of the errno. */
  readonly refused?: readonly [code: string, call: (subject: Subject) => unknown]
}

/**
 * `property` for a value or a getter, `methods` for a group of methods such as `mon.watch`. An exemption is reported with its
 * reason as the title of a test.
 */
export type MemberEntry<Subject> = MethodEntry<Subject> | 'property' | 'methods' | { readonly exempt: string }

export interface ApiRulesOptions<Subject> {
  /** Name of the class or module in test titles. */
  readonly name: string
  /** Returns the object under test. Called in each test; the caller's hooks clean up. */
  readonly subject: () => Subject | Promise<Subject>
  /** An entry for each public member. Classes and constants of a module namespace need none. */
  readonly members: Readonly<Record<string, MemberEntry<Subject>>>
  /** Whether the methods refuse a surplus argument, and a positional argument in place of the options. */
  readonly checksArguments?: true
}

/** Methods that the language calls with arguments of its own. */
const PROTOCOL_METHODS = ['toJSON', 'next', 'return']

/** Awaits a result: a promise, the first value of an iterator or readable stream, or the end of a writable stream. */
async function settle(call: () => unknown, idle = false): Promise<unknown[]> {
  const result = await call()
  if (result instanceof Writable) return [result, await finished(result.end())]
  if (!isIterable(result)) return [result]
  const iterator = result[Symbol.asyncIterator]()
  try {
    return idle ? [result] : [result, (await iterator.next()).value as unknown]
  } finally {
    await iterator.return?.()
  }
}

const failureOf = (call: () => unknown): Promise<unknown> =>
  settle(call).then(
    () => expect.fail('The call succeeded'),
    (error: unknown) => error
  )

async function dispose(value: unknown): Promise<void> {
  // Disposing of a stream whose iterator has destroyed it rejects with an AbortError.
  if (!isObject(value) || value instanceof Readable) return
  const disposable = value as Partial<AsyncDisposable & Disposable>
  if (Symbol.asyncDispose in value) await disposable[Symbol.asyncDispose]?.()
  else disposable[Symbol.dispose]?.()
}

function expectDisposable(value: unknown): void {
  if (!isObject(value) || !['close', 'release', 'stop'].some(name => typeof Reflect.get(value, name) === 'function'))
    return
  expect(Symbol.asyncDispose in value || Symbol.dispose in value, 'what can be closed is disposable').to.equal(true)
}

/** Declares the tests of one class or module. Call it inside a `describe()`. */
export function itFollowsTheApiRules<Subject extends object>(options: ApiRulesOptions<Subject>): void {
  const { name, subject, members } = options

  it(`${name} has an entry for each public member, and is disposable if it can be closed`, async () => {
    const object = await subject()
    expect(publicMembers(object)).to.have.members(Object.keys(members))
    expectDisposable(object)
  })

  for (const [member, entry] of Object.entries(members)) {
    if (entry === 'property') {
      it(`${name}.${member} is a property that does no I/O`, async () => {
        const object = await subject()
        const value: unknown = Reflect.get(object, member)
        expect(value).not.to.be.a('function')
        // A promise such as `closed` reports an event; a new one for each access would be a request.
        if (isAsync(value)) expect(Reflect.get(object, member)).to.equal(value)
      })
    } else if (entry === 'methods') {
      it(`${name}.${member}() throws a TypeError that shows the methods of the group`, async () => {
        const group = Reflect.get(await subject(), member) as (wanted?: string) => unknown
        for (const method of Object.keys(group)) {
          expect(() => group()).to.throw(TypeError, `.${member}.${method}(`)
          expect(() => group(method)).to.throw(TypeError, new RegExp(`Write \\w+\\.${member}\\.${method}\\([^)]*\\)$`))
        }
      })
    } else if ('exempt' in entry) {
      it(`${name}.${member} is exempt: ${entry.exempt}`, async () => {
        expect(member in (await subject())).to.equal(true)
      })
    } else itFollowsTheMethodRules(member, entry, options)
  }
}

function itFollowsTheMethodRules<Subject>(
  member: string,
  { call, options = 'abortable', bytes, idle, wire = [], refused, ...entry }: MethodEntry<Subject>,
  { name, subject, checksArguments }: ApiRulesOptions<Subject>
): void {
  const title = `${name}.${member}()`

  it(`${title} has a conventional result`, async () => {
    const object = await subject()
    const results = await settle(() => call(object, {}), idle)
    try {
      expectDisposable(results[0])
      const { faults, buffers } = faultsOfResult(results, wire)
      expect(faults).to.deep.equal([])
      if (bytes) expect(buffers, 'Buffers in the result').to.be.above(0)
    } finally {
      if (results[0] !== object) await dispose(results[0])
    }
  })

  if ((entry.checksArguments ?? checksArguments) && !PROTOCOL_METHODS.includes(member)) {
    it(`${title} refuses a positional or surplus argument with a TypeError that shows the right call`, async () => {
      const object = await subject()
      const method = Reflect.get(object as object, member) as (...args: unknown[]) => unknown
      const usage = new RegExp(`Write \\S*${member}\\(`)
      for (const [args, problem] of [
        [Array<number>(8).fill(7), options === 'none' ? 'too many arguments' : 'expected an object, not 7'],
        [[...Array<undefined>(7), 7], 'too many arguments']
      ] as const) {
        const error = await failureOf(() => method.apply(object, [...args]))
        expect(error).to.be.instanceOf(TypeError).with.property('message').that.includes(problem).and.matches(usage)
      }
    })
  }

  if (options !== 'none') {
    it(`${title} refuses an unknown option with a TypeError`, async () => {
      const object = await subject()
      const error = await failureOf(() => call(object, { frobnicate: true }))
      expect(error).to.be.instanceOf(TypeError).with.property('message').that.includes('frobnicate')
    })
  }

  if (options === 'abortable') {
    it(`${title} refuses a misspelled or invalid signal with a TypeError`, async () => {
      const object = await subject()
      const misspelled = await failureOf(() => call(object, { singal: new AbortController().signal }))
      expect(misspelled).to.be.instanceOf(TypeError).with.property('message').that.includes('did you mean signal?')
      expect(await failureOf(() => call(object, { signal: 1 }))).to.be.instanceOf(TypeError)
    })

    it(`${title} fails with the reason of an aborted signal`, async () => {
      const object = await subject()
      const reason = new Error('the reason')
      expect(await failureOf(() => call(object, { signal: AbortSignal.abort(reason) }))).to.equal(reason)
    })
  }

  if (refused !== undefined) {
    const [code, refusedCall] = refused
    it(`${title} reports a refusal with the code ${code} and a negative errno`, async () => {
      const object = await subject()
      const error = await failureOf(() => refusedCall(object))
      expect(error).to.be.instanceOf(Error).and.include({ code })
      expect(error).to.have.property('errno').below(0)
    })
  }
}
