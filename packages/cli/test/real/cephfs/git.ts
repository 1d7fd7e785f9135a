import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { connect } from '@cephwire/fs'
import { expect } from 'chai'
import git from 'isomorphic-git'

/**
 * Makes a repository in CephFS with isomorphic-git, which gets the client as its `fs`, and has Git judge a copy.
 * @param get copies a directory of CephFS to `copy`
 */
export async function expectGitToAccept(
  conf: string,
  copy: string,
  get: (dir: string) => Promise<unknown>
): Promise<void> {
  const fs = await connect({ conf })
  const dir = '/repository'
  const repository = { fs, dir }
  const author = { name: 'Ada', email: 'ada@example.com' }
  const large = randomBytes(300_000)
  const commit = async (message: string): Promise<string> => {
    await git.add({ ...repository, filepath: '.' })
    return await git.commit({ ...repository, author, message })
  }
  try {
    await git.init({ ...repository, defaultBranch: 'main' })
    await fs.mkdir(`${dir}/src/deep`, { recursive: true })
    await fs.writeFile(`${dir}/src/deep/text`, 'one\n')
    await fs.writeFile(`${dir}/run`, '#!/bin/sh\n', { mode: 0o755 })
    await fs.symlink('src/deep/text', `${dir}/link`)
    await commit('first')
    await git.branch({ ...repository, ref: 'topic', checkout: true })
    await fs.mkdir(`${dir}/data`)
    await fs.writeFile(`${dir}/data/large`, large)
    await commit('topic')
    await git.checkout({ ...repository, ref: 'main' })
    // As on a local disk, isomorphic-git leaves the emptied directory behind.
    expect(await fs.readdir(dir)).to.have.members(['.git', 'data', 'link', 'run', 'src'])
    expect(await fs.readdir(`${dir}/data`)).to.deep.equal([])
    await fs.appendFile(`${dir}/src/deep/text`, 'two\n')
    await commit('second')
    await git.merge({ ...repository, author, theirs: 'topic', message: 'merge' })
    await git.checkout({ ...repository, ref: 'main', force: true })
    await git.annotatedTag({ ...repository, ref: 'v1', tagger: author })
  } finally {
    await fs.close()
  }

  await get(dir)
  // The user's configuration could change the output.
  const env = { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' }
  const run = (line: string): string => execFileSync('git', line.split(' '), { cwd: copy, env, encoding: 'utf8' })
  expect(run('fsck --full --strict --no-dangling')).to.equal('')
  expect(run('status --porcelain')).to.equal('')
  expect(run('log --format=%s v1').trim().split('\n')).to.have.members(['first', 'topic', 'second', 'merge'])
  expect(run('ls-files --stage run')).to.match(/^100755 /)
  expect(readlinkSync(`${copy}/link`)).to.equal('src/deep/text')
  expect(readFileSync(`${copy}/link`, 'utf8')).to.equal('one\ntwo\n')
  expect(readFileSync(`${copy}/data/large`).equals(large)).to.equal(true)
}
