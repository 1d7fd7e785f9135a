import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createConnection, createServer } from 'node:net'
import type { ChildProcess } from 'node:child_process'
import type { AddressInfo, Server } from 'node:net'

/** Source and destination address in a loopback IPv4 header. The two TCP ports follow them. */
const addresses = Buffer.from([127, 0, 0, 1, 127, 0, 0, 1])

/** Returns whether a capture contains a packet to the sentinel port. */
function hasEnd(capture: Buffer, sentinelPort: number): boolean {
  for (let at = capture.indexOf(addresses); at >= 0; at = capture.indexOf(addresses, at + 1)) {
    const port = at + addresses.length + 2
    if (port + 2 <= capture.length && capture.readUInt16BE(port) === sentinelPort) return true
  }
  return false
}

/** A running dumpcap process that captures loopback packets into a file. */
export class Capture {
  readonly #child: ChildProcess
  readonly #file: string
  /** Server that reserves the sentinel port. A connection attempt of another test would end the capture early. */
  readonly #sentinel: Server
  /** Port to which a refused connection marks the end of the capture. It carries no payload. */
  readonly #sentinelPort: number
  #stderr = ''

  private constructor(file: string, ports: readonly number[], sentinel: Server) {
    this.#file = file
    this.#sentinel = sentinel
    this.#sentinelPort = (sentinel.address() as AddressInfo).port
    const filter = `tcp and (${[...ports, this.#sentinelPort].map(port => `port ${port}`).join(' or ')})`
    // A 64 MiB capture buffer prevents packet loss on a busy machine.
    const args = ['-q', '-B', '64', '-i', 'lo', '-w', file, '-f', filter]
    this.#child = spawn('dumpcap', args, { stdio: ['ignore', 'ignore', 'pipe'] })
    this.#child.stderr!.on('data', (chunk: Buffer) => (this.#stderr += chunk.toString()))
  }

  /** Starts a capture, and resolves once it is listening. */
  static async start(file: string, ports: readonly number[]): Promise<Capture> {
    const sentinel = createServer().listen(0, '127.0.0.1').unref()
    await once(sentinel, 'listening')
    const capture = new Capture(file, ports, sentinel)
    while (!/^File: /m.test(capture.#stderr)) {
      if (capture.#child.exitCode !== null) throw new Error(`dumpcap has ended: ${capture.#stderr}`)
      await new Promise(resolve => setTimeout(resolve, 20))
    }
    return capture
  }

  /**
   * Stops the capture once the file contains all packets sent so far. Packets are written with a delay, but in order.
   */
  async stop(): Promise<void> {
    await once(this.#sentinel.close(), 'close')
    await new Promise(refused => createConnection(this.#sentinelPort, '127.0.0.1').once('error', refused))
    while (!hasEnd(readFileSync(this.#file), this.#sentinelPort)) await new Promise(resolve => setTimeout(resolve, 20))
    const ended = once(this.#child, 'close')
    this.#child.kill('SIGINT')
    await ended
  }
}
