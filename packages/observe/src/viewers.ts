import { servedState } from './state.js'
import type { ServerResponse } from 'node:http'
import type { Observation } from './observe.js'

/** Milliseconds between two updates of a page. */
const INTERVAL = 1000
/** The most pages that are kept up to date. */
const MAX_VIEWERS = 100

/** Pages that are kept up to date with server-sent events. A slow one gets fewer updates, and never old ones. */
export class Viewers {
  readonly #observation: Observation
  readonly #fail: (response: ServerResponse, error: unknown) => void
  readonly #viewers = new Map<ServerResponse, Observation['tree']>()
  /** Those that have missed an update, since they had not read the last one. */
  readonly #late = new Set<ServerResponse>()
  #stop: (() => void) | undefined
  #timer: NodeJS.Timeout | undefined

  /** @param fail called when the update of a page throws */
  constructor(observation: Observation, fail: (response: ServerResponse, error: unknown) => void) {
    this.#fail = fail
    this.#observation = observation
  }

  /** @param isHead whether only the headers were asked for */
  add(response: ServerResponse, isHead = false): void {
    // A slot is freed on 'close'. That event is over if the client left during an async middleware, and it never comes for a
    // pipelined response, which has no socket until the responses before it have ended. Browsers do not pipeline.
    if (!response.socket) return void response.req.socket.destroy()
    if (response.socket.destroyed) return
    if (this.#viewers.size >= MAX_VIEWERS) {
      response.writeHead(503, { 'Content-Type': 'text/plain; charset=utf-8' }).end('Too many pages are open.\n')
      return
    }
    response.writeHead(200, { 'Content-Type': 'text/event-stream; charset=utf-8' })
    if (isHead) {
      response.end()
      return
    }
    this.#viewers.set(response, undefined)
    response.on('close', () => this.#remove(response))
    response.on('drain', () => {
      if (this.#late.delete(response)) this.#plan()
    })
    this.#stop ??= this.#observation.onChange(() => this.#plan())
    this.#update(response)
  }

  #remove(response: ServerResponse): void {
    this.#viewers.delete(response)
    this.#late.delete(response)
    if (this.#viewers.size > 0) return
    this.#stop?.()
    this.#stop = undefined
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  #plan(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      for (const response of this.#viewers.keys()) {
        try {
          this.#update(response)
        } catch (error) {
          this.#fail(response, error)
        }
      }
    }, INTERVAL)
  }

  #update(response: ServerResponse): void {
    // Other code, such as a timeout middleware, may have ended the response. A write after that is an uncaught 'error'.
    if (response.writableEnded) return
    if (response.writableNeedDrain) {
      this.#late.add(response)
      return
    }
    const { model, tree } = this.#observation
    // The hierarchy is large and changes seldom.
    if (tree !== this.#viewers.get(response)) response.write(event('tree', tree))
    this.#viewers.set(response, tree)
    response.write(event('state', servedState(model)))
  }
}

/** JSON has no line breaks of its own. */
function event(name: string, value: unknown): string {
  return `event: ${name}\ndata: ${JSON.stringify(value ?? null)}\n\n`
}
