import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { IncomingMessage, ServerResponse } from 'node:http'

/** Package document that npm sends on publish and fetches on install. */
interface Packument {
  readonly name: string
  readonly 'dist-tags': Readonly<Record<string, string>>
  readonly versions: Readonly<Record<string, object>>
  readonly _attachments?: Readonly<Record<string, { readonly data: string }>>
}

export interface Registry {
  readonly url: string
  /** Returns the published versions of a package, oldest first. */
  versions(name: string): readonly string[]
  /** Returns the tarball of a package's latest version. */
  tarball(name: string): Uint8Array
  /** Returns the text of an .npmrc for this registry, with `cache` as npm's cache directory. */
  npmrc(cache: string): string
  close(): Promise<void>
}

/** Starts an in-memory npm registry on loopback. It serves only the packages that are published to it. */
export async function startRegistry(): Promise<Registry> {
  const packuments = new Map<string, Packument>()
  const tarballs = new Map<string, Buffer>()

  function publish(name: string, { _attachments = {}, ...sent }: Packument): number {
    const before = packuments.get(name)
    if (Object.keys(sent.versions).some(version => before?.versions[version] !== undefined)) return 409
    packuments.set(name, {
      ...sent,
      'dist-tags': { ...before?.['dist-tags'], ...sent['dist-tags'] },
      versions: { ...before?.versions, ...sent.versions }
    })
    for (const [file, { data }] of Object.entries(_attachments)) tarballs.set(file, Buffer.from(data, 'base64'))
    return 201
  }

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [name = '', file] = decodeURIComponent(request.url!.slice(1)).split('/-/')
    if (request.method === 'PUT') {
      const chunks = (await request.toArray()) as Buffer[]
      response.statusCode = publish(name, JSON.parse(Buffer.concat(chunks).toString()) as Packument)
      response.end('{}')
      return
    }
    const found = file === undefined ? packuments.get(name) : tarballs.get(file)
    response.statusCode = found === undefined ? 404 : 200
    response.end(Buffer.isBuffer(found) ? found : JSON.stringify(found ?? {}))
  }

  const server = createServer((request, response) => void answer(request, response))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    url: `http://${host}/`,
    npmrc: cache => `registry=http://${host}/\n//${host}/:_authToken=any\ncache=${cache}\n`,
    versions: name => Object.keys(packuments.get(name)?.versions ?? {}),
    tarball: name => tarballs.get(`${name}-${packuments.get(name)!['dist-tags']['latest']!}.tgz`)!,
    async close() {
      server.close()
      server.closeAllConnections()
      await once(server, 'close')
    }
  }
}
