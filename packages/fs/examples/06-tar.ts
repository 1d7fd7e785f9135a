import { pipeline } from 'node:stream/promises'
import { connect } from '@cephwire/fs'
import { exportTar, importTar } from '@cephwire/fs/tar'

const fs = await connect()
try {
  await fs.mkdir('/site')
  await fs.writeFile('/site/index.html', 'hello')
  await fs.chown('/site/index.html', 33, 33)

  await pipeline(exportTar(fs, '/site'), fs.createWriteStream('/site.tar')) // or any other stream
  await importTar(fs, fs.createReadStream('/site.tar'), '/restored')
  console.log((await fs.stat('/restored/index.html')).uid)

  for (const path of ['/site', '/site.tar', '/restored']) await fs.rm(path, { recursive: true })
} finally {
  await fs.close()
}
