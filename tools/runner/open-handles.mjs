import { ChildProcess } from 'node:child_process'
import { Socket as DatagramSocket } from 'node:dgram'
import { Server, Socket } from 'node:net'

/** @typedef {ChildProcess | Server | Socket | DatagramSocket} Handle */

/** Returns the sockets, servers and child processes that keep this process alive. */
export function openHandles() {
  /** @type {Handle[]} */
  // @ts-expect-error Undocumented, but process.getActiveResourcesInfo() reports only the types of handles and cannot identify a leak.
  const handles = process._getActiveHandles()
  // A child's pipes go with the child.
  /** @type {Set<unknown>} */
  const pipes = new Set(handles.flatMap(handle => (handle instanceof ChildProcess ? handle.stdio : [])))
  return handles.filter(
    handle =>
      !pipes.has(handle) &&
      ((handle instanceof Socket && !handle.destroyed) ||
        handle instanceof Server ||
        handle instanceof DatagramSocket ||
        (handle instanceof ChildProcess && handle.exitCode === null && handle.signalCode === null))
  )
}

/** Returns the number of timers that keep this process alive. */
export function openTimers() {
  return process.getActiveResourcesInfo().filter(kind => kind === 'Timeout').length
}

/**
 * Describes a handle by its type and its peer or command.
 * @param {Handle} handle
 */
export function describeHandle(handle) {
  if (handle instanceof ChildProcess) return `child process ${handle.pid} (${handle.spawnargs.join(' ')})`
  if (handle instanceof Server) return `server listening on ${formatAddress(handle.address())}`
  if (handle instanceof DatagramSocket) return 'datagram socket'
  const { localPort, remoteAddress, remotePort, connecting } = handle
  if (connecting) return 'socket still connecting'
  return remotePort === undefined ? 'socket' : `socket from port ${localPort} to ${remoteAddress}:${remotePort}`
}

/** @param {ReturnType<Server['address']>} address */
function formatAddress(address) {
  return address !== null && typeof address === 'object' ? `${address.address}:${address.port}` : String(address)
}
