import { once } from 'node:events'
import { createServer } from 'node:http'
import { isIPv6 } from 'node:net'
import { createHandler, observe } from '@cephwire/observe'
import { listenAddress } from '../argparse/listen.js'
import { parseOwnFlags } from '../argparse/own-flags.js'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { tell, write } from '../io.js'
import type { AddressInfo } from 'node:net'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** The next port after that of Ceph's own exporter. */
const PORT = 9284
const LOOPBACK = '127.0.0.1'

/** Serves a live page, and metrics for Prometheus, until the signal. */
export async function serveCommand(line: CommandLine, io: Io): Promise<number> {
  const { words } = line
  const { values, words: others } = parseOwnFlags('serve', words.slice(1))
  if (others.length > 0) throw new UsageError(`serve: ${others.join(' ')} makes no sense here`)
  const { host = LOOPBACK, port = PORT } = listenAddress('serve', values)
  const hosts = (values.hosts ?? '').split(',').filter(name => name !== '')
  return withClient(line, io, async client => {
    const observation = observe(client, { signal: io.signal })
    const server = createServer(createHandler(observation, { hosts }))
    try {
      server.listen(port, host)
      // A port in use is reported by this.
      await once(server, 'listening', { signal: io.signal })
      const { address, port: actual } = server.address() as AddressInfo
      const name = isIPv6(address) ? `[${address}]` : address
      await write(io.stdout, `http://${name}:${actual}/\n`)
      if (!isLoopback(address)) await tell(io, 'Everyone who reaches this address can read the state of the cluster')
      await observation.ended.catch((error: unknown) => {
        // The signal is the normal way to stop a server.
        if (!io.signal.aborted) throw error
      })
    } finally {
      await observation.close()
      server.closeAllConnections()
      server.close()
    }
    return ExitCode.Ok
  })
}

function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.')
}
