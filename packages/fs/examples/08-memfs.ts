import { memfs } from 'memfs'
import type { CallbackFs } from '@cephwire/fs'

// The code under test. In production it gets `callbacks` of a client.
async function publish({ promises: fs }: CallbackFs, path: string, text: string): Promise<void> {
  await fs.writeFile(`${path}.new`, text)
  await fs.rename(`${path}.new`, path)
}

const { fs, vol } = memfs({ '/site/index.html': 'old' })
await publish(fs as unknown as CallbackFs, '/site/index.html', 'new')
console.log(vol.toJSON())
