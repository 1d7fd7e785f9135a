import { Readable, Writable } from 'node:stream'
import { onAbort } from '@cephwire/internal'
import { warnAboutKey } from '../client.js'
import { messageOf, ExitCode, OutputError, UsageError } from '../errors.js'
import { printStderr } from '../io.js'
import { version } from '../version.js'
import { Cluster } from './cluster.js'
import { instructions, registerTools } from './tools.js'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/**
 * Runs `cephwire mcp`, a Model Context Protocol server on stdin and stdout, until stdin closes or `io.signal` is
 * aborted. The server starts even if the cluster is unreachable. Tool calls then return the connection error.
 */
export async function mcpCommand(line: CommandLine, io: Io): Promise<number> {
  const { args } = line
  if (args.length > 1) throw new UsageError(`mcp: unexpected argument: ${args.slice(1).join(' ')}`)
  await warnAboutKey(line, io)
  const sdk = await import('./sdk.js')
  const cluster = new Cluster(line, io)
  const input = Readable.from(io.stdin)
  const output = writable(io)
  const transport = new sdk.StdioServerTransport(input, output)
  const report = (error: Error): void => {
    if (!io.signal.aborted) void printStderr(io, `mcp: ${messageOf(error)}`)
  }
  const serve = (): InstanceType<typeof sdk.McpServer> => {
    const server = new sdk.McpServer({ name: 'cephwire', version: version() }, { instructions })
    registerTools(server, sdk, cluster, line, io)
    return server
  }
  const handle = sdk.serveStdio(serve, { transport, onerror: report })
  await new Promise<void>(resolve => {
    const { onclose } = transport
    transport.onclose = () => {
      onclose?.()
      resolve()
    }
    const end = (): void => void handle.close().then(resolve, resolve)
    onAbort(io.signal, end)
    if (io.signal.aborted) end()
  })
  input.destroy()
  await cluster.close()
  if (output.errored !== null) throw new OutputError(output.errored)
  return ExitCode.Ok
}

/** Wraps stdout in the `Writable` that the MCP SDK requires. */
function writable({ stdout }: Io): Writable {
  return new Writable({
    write(chunk: Uint8Array, _, written) {
      stdout.write(chunk, written)
    }
  })
}
