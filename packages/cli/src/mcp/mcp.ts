import { Readable, Writable } from 'node:stream'
import { onAbort } from '@cephwire/internal'
import { warnOfKey } from '../client.js'
import { messageOf, ExitCode, OutputError, UsageError } from '../errors.js'
import { tell } from '../io.js'
import { version } from '../version.js'
import { Cluster } from './cluster.js'
import { instructions, registerTools } from './tools.js'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/**
 * Shows the cluster to an assistant: a server of the Model Context Protocol on stdin and stdout. It ends when stdin ends,
 * or at the signal. It starts without a cluster, too: then the tools say what is wrong.
 */
export async function mcpCommand(line: CommandLine, io: Io): Promise<number> {
  const { words } = line
  if (words.length > 1) throw new UsageError(`mcp: ${words.slice(1).join(' ')} makes no sense here`)
  await warnOfKey(line, io)
  const sdk = await import('./sdk.js')
  const cluster = new Cluster(line, io)
  const input = Readable.from(io.stdin)
  const output = writable(io)
  const transport = new sdk.StdioServerTransport(input, output)
  const report = (error: Error): void => {
    if (!io.signal.aborted) void tell(io, `mcp: ${messageOf(error)}`)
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

/** stdout as the SDK needs it. */
function writable({ stdout }: Io): Writable {
  return new Writable({
    write(chunk: Uint8Array, _, written) {
      stdout.write(chunk, written)
    }
  })
}
