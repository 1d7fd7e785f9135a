import { once } from 'node:events'
import { createServer } from 'node:http'
import { isIPv6 } from 'node:net'
import { createHandler, observe } from '@cephwire/observe'
import { parseOwnFlags } from '../builtin-flags.js'
import { isLoopback, listenAddress } from '../argparse/listen.js'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { printStderr, write } from '../io.js'
import type { AddressInfo } from 'node:net'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** Default port of `cephwire serve`. It is one above 9283, the port of Ceph's Prometheus module. */
const DEFAULT_PORT = 9284
const LOOPBACK = '127.0.0.1'

/** Runs `cephwire serve`, which serves a live web page and Prometheus metrics until SIGINT or SIGTERM. */
export async function serveCommand(line: CommandLine, io: Io): Promise<number> {
  const { args } = line
  const { values, positionals: others } = parseOwnFlags('serve', args.slice(1))
  if (others.length > 0) throw new UsageError(`serve: unexpected argument: ${others.join(' ')}`)
  const { host = LOOPBACK, port = DEFAULT_PORT } = listenAddress('serve', values)
  const hosts = (values.hosts ?? '').split(',').filter(name => name !== '')
  return withClient(line, io, async client => {
    const observation = observe(client, { signal: io.signal })
    const server = createServer(createHandler(observation, { hosts }))
    try {
      server.listen(port, host)
      // Rejects if the port is in use.
      await once(server, 'listening', { signal: io.signal })
      const { address, port: actual } = server.address() as AddressInfo
      const name = isIPv6(address) ? `[${address}]` : address
      await write(io.stdout, `http://${name}:${actual}/\n`)
      if (!isLoopback(address))
        await printStderr(io, 'Warning: anyone who can reach this address can read the cluster state')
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
