import { once } from 'node:events'
import { createServer } from 'node:net'
import { CryptoKey, CryptoKeyType, authenticateLegacy, cephx, formatAuthEntity, parseAuthEntity } from '@cephwire/auth'
import { createAuthServer } from '@cephwire/auth/server'
import { EntityType, parseEntityAddr } from '@cephwire/codec'
import { decodeFront, encodeMessage, MAuth, MAuthReply } from '@cephwire/messages'
import { ConnectionFaultError, connect, socketTransport } from '@cephwire/messenger'
import { accept, remoteAddr } from '@cephwire/messenger/accept'
import type { AddressInfo, Server, Socket } from 'node:net'
import type { AuthServer, AuthSession } from '@cephwire/auth/server'
import type { EntityAddr } from '@cephwire/codec'
import type { Connection, Message } from '@cephwire/messenger'

/** Time that a msgr1 client has for its authentication, which the timeout of the handshake does not cover. */
const AUTH_TIMEOUT_MS = 10_000
/** Maximum number of messages that a msgr1 client may send before it is authenticated. cephx needs two. */
const MAX_AUTH_MESSAGES = 8

/** Passes an MAuth to the session, and sends the result as an MAuthReply. */
function answerAuth(connection: Connection, session: AuthSession, message: Message): void {
  const request = decodeFront(MAuth, message)
  const reply = session.message({
    protocol: request.protocol,
    payload: request.authPayload,
    features: connection.peer.features
  })
  connection.send(
    encodeMessage(MAuthReply, {
      protocol: reply.protocol,
      result: reply.result,
      globalId: reply.globalId,
      resultBl: reply.payload,
      resultMsg: ''
    })
  )
}

/** Serves one client. Rejects when the handshake fails or the connection ends. */
async function serve(socket: Socket, addr: EntityAddr, session: AuthSession): Promise<void> {
  const connection = await accept(socketTransport(socket, remoteAddr(socket, addr.type)), {
    protocol: addr.type === 'legacy' ? 'msgr1' : 'msgr2',
    addrs: [addr],
    name: { type: EntityType.Mon, num: 0n },
    authenticator: session, // msgr2 authenticates in the handshake
    authenticated: () => session.authenticated // msgr1 allows only small messages until this is true
  })
  const timer = setTimeout(() => {
    if (!session.authenticated) connection.destroy(new Error('The client did not authenticate in time'))
  }, AUTH_TIMEOUT_MS)
  let received = 0
  try {
    for await (const message of connection) {
      if (!session.authenticated && ++received > MAX_AUTH_MESSAGES)
        throw new Error('The client sent too many messages before it authenticated')
      if (connection.state !== 'ready') continue // the connection is ending, but its last messages still arrive
      // Handle other types here, but only if session.authenticated is true: on msgr1, any peer gets this far.
      if (message.type === MAuth.type) answerAuth(connection, session, message)
      await connection.flushed().catch(() => undefined) // backpressure, for a client that does not read its replies
    }
  } finally {
    clearTimeout(timer)
    connection.destroy()
  }
}

/** Listens on a free port. Each protocol needs its own port, because the server sends the first bytes. */
export async function listen(
  version: 'v1' | 'v2',
  authServer: AuthServer,
  onError: (error: unknown) => void
): Promise<{ server: Server; addr: EntityAddr }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const addr = parseEntityAddr(`${version}:127.0.0.1:${(server.address() as AddressInfo).port}/0`)
  server.on('error', onError)
  server.on('connection', socket => {
    serve(socket, addr, authServer.session()).catch((error: unknown) => {
      socket.destroy()
      // A ConnectionFaultError is the ordinary end of a client.
      if (!(error instanceof ConnectionFaultError)) onError(error)
    })
  })
  return { server, addr }
}

const entity = parseAuthEntity('client.backup')
const key = CryptoKey.generate(CryptoKeyType.Aes)
const keys = new Map([['client.backup', { key, caps: new Map([['mon', 'allow r']]) }]])
const authServer = createAuthServer({ keys: entity => keys.get(formatAuthEntity(entity)) })
const { server, addr } = await listen('v1', authServer, console.error)

// A msgr1 client, since it sends MAuth at once.
const authenticator = cephx({ entity, key })
let isAuthenticated = false
const client = await connect({ addr, authenticator, authenticated: () => isAuthenticated })
const { globalId } = await authenticateLegacy(client, authenticator)
isAuthenticated = true
console.log(client.protocol, globalId)
await client.close()
server.close()
