import { itFollowsTheApiRules } from '@cephwire/tools/api-rules'
import { expect } from 'chai'
import { failOnce, rejectionOf } from './support/failures.js'
import { KiB, useFixture } from './support/fixture.js'
import type { Groups } from '@cephwire/rbd'

const GROUP = 'rbd/vm'
const IMAGES = ['rbd/system', 'vms/data'] as const

describe('rbd.groups', () => {
  const f = useFixture()

  async function writeAll(text: string): Promise<void> {
    for (const spec of IMAGES) {
      const image = await f.rbd.open(spec, { writable: true })
      await image.write(text)
      await image.close()
    }
  }
  const readAll = (): Promise<string[]> =>
    Promise.all(IMAGES.map(async spec => (await f.rbd.open(spec)).read({ length: 3, encoding: 'utf8' })))
  const countSnapshots = (): Promise<number[]> =>
    Promise.all(IMAGES.map(async spec => (await (await f.rbd.open(spec)).listAllSnapshots()).length))
  const snapshotNames = async (): Promise<string[]> => (await f.rbd.groups.listSnapshots(GROUP)).map(({ name }) => name)

  beforeEach(async () => {
    await f.rbd.groups.create(GROUP)
    for (const spec of IMAGES) {
      await f.rbd.create(spec, 16 * KiB, { objectSize: 4 * KiB })
      await f.rbd.groups.addImage(GROUP, spec)
    }
  })

  async function withSnapshot(groups: Groups): Promise<Groups> {
    if ((await snapshotNames()).length === 0) await groups.createSnapshot(GROUP, 's')
    return groups
  }

  itFollowsTheApiRules<Groups>({
    name: 'Groups',
    subject: () => f.rbd.groups,
    members: {
      list: { call: (groups, options) => groups.list('rbd', options) },
      create: { call: (groups, options) => groups.create('rbd/new', options) },
      remove: { call: (groups, options) => groups.remove(GROUP, options) },
      rename: { call: (groups, options) => groups.rename(GROUP, 'new', options) },
      getId: {
        call: (groups, options) => groups.getId(GROUP, options),
        refused: ['ENOENT', groups => groups.getId('rbd/none')]
      },
      addImage: { call: (groups, options) => groups.addImage(GROUP, IMAGES[0], options) },
      removeImage: { call: (groups, options) => groups.removeImage(GROUP, IMAGES[0], options) },
      listImages: { call: (groups, options) => groups.listImages(GROUP, options) },
      createSnapshot: { call: (groups, options) => groups.createSnapshot(GROUP, 'new', options) },
      listSnapshots: { call: (groups, options) => groups.listSnapshots(GROUP, options) },
      removeSnapshot: {
        call: async (groups, options) => (await withSnapshot(groups)).removeSnapshot(GROUP, 's', options)
      },
      renameSnapshot: {
        call: async (groups, options) => (await withSnapshot(groups)).renameSnapshot(GROUP, 's', 't', options)
      },
      rollback: { call: async (groups, options) => (await withSnapshot(groups)).rollback(GROUP, 's', options) }
    }
  })

  it('a renamed group keeps its ID and its images, and image.getInfo() reports the new group name', async () => {
    const { groups } = f.rbd
    const id = await groups.getId(GROUP)
    await groups.rename(GROUP, 'web')
    expect([await groups.list('rbd'), await groups.list('vms'), await groups.getId('rbd/web')]).to.deep.equal([
      ['web'],
      [],
      id
    ])
    const images = await groups.listImages('rbd/web')
    expect(images.map(({ pool, name, state }) => `${pool}/${name} ${state}`)).to.deep.equal(
      IMAGES.map(spec => `${spec} attached`)
    )
    expect((await (await f.rbd.open('vms/data')).getInfo()).group).to.deep.equal({ pool: 'rbd', name: 'web' })
  })

  it('groups.create() of an existing group fails with EEXIST and leaves no object', async () => {
    const before = await f.listObjects()
    expect(await rejectionOf(f.rbd.groups.create(GROUP))).to.include({ code: 'EEXIST' })
    expect(await f.listObjects()).to.deep.equal(before)
  })

  it('an image that belongs to one group cannot be added to or removed from a second group, which stays empty', async () => {
    const { groups } = f.rbd
    await groups.create('rbd/other')
    expect(await rejectionOf(groups.addImage('rbd/other', 'rbd/system'))).to.include({ code: 'EEXIST' })
    expect(await rejectionOf(groups.removeImage('rbd/other', 'rbd/system'))).to.include({ code: 'EBADF' })
    expect(await groups.listImages('rbd/other')).to.deep.equal([])
  })

  it('an interrupted groups.removeImage() leaves an incomplete member, and a second call removes it', async () => {
    const { groups } = f.rbd
    failOnce(f.cluster, 'rbd.group_image_remove')
    await rejectionOf(groups.removeImage(GROUP, 'vms/data'))
    expect((await groups.listImages(GROUP)).map(({ state }) => state)).to.deep.equal(['attached', 'incomplete'])
    await groups.removeImage(GROUP, 'vms/data')
    expect(await groups.listImages(GROUP)).to.have.length(1)
  })

  it('groups.rollback() restores all images to a group snapshot', async () => {
    await writeAll('old')
    await f.rbd.groups.createSnapshot(GROUP, 'monday')
    await writeAll('new')
    await f.rbd.groups.rollback(GROUP, 'monday')
    expect(await readAll()).to.deep.equal(['old', 'old'])
  })

  it('a group snapshot takes the lock from a writer, and excludes its later writes', async () => {
    const writer = await (await f.connect()).rbd.open('vms/data', { writable: true })
    await writer.write('old')
    const { images } = await f.rbd.groups.createSnapshot(GROUP, 'monday')
    await writer.write('new')
    await writer.close()
    const image = await f.rbd.open('vms/data')
    expect(await image.at(images[1]!.snapshotId).read({ length: 3, encoding: 'utf8' })).to.equal('old')
    expect(image.snapshots).to.deep.equal([])
    const [snapshot] = await image.listAllSnapshots()
    expect(snapshot!.namespace).to.deep.equal({ type: 'group', pool: 'rbd', group: 'vm', snapshot: 'monday' })
  })

  it('groups.rollback() changes nothing if a writer holds the lock of a member image, or if the membership has changed', async () => {
    await writeAll('old')
    await f.rbd.groups.createSnapshot(GROUP, 'monday')
    await writeAll('new')
    const writer = await (await f.connect()).rbd.open('vms/data', { writable: true })
    await writer.write('new')
    expect(await rejectionOf(f.rbd.groups.rollback(GROUP, 'monday'))).to.include({ code: 'EROFS' })
    await writer.close()
    await f.rbd.groups.removeImage(GROUP, 'vms/data')
    expect(await rejectionOf(f.rbd.groups.rollback(GROUP, 'monday'))).to.include({ code: 'EINVAL' })
    expect(await readAll()).to.deep.equal(['new', 'new'])
  })

  it('a group snapshot that fails for one image is removed from all images of the group', async () => {
    failOnce(f.cluster, 'rbd.snapshot_add')
    expect(await rejectionOf(f.rbd.groups.createSnapshot(GROUP, 'monday'))).to.include({ code: 'EIO' })
    expect([await snapshotNames(), await countSnapshots()]).to.deep.equal([[], [0, 0]])
  })

  it('group snapshots are listed oldest first, and their names are unique', async () => {
    const { groups } = f.rbd
    for (const name of ['d', 'c', 'b', 'a']) await groups.createSnapshot(GROUP, name)
    expect(await rejectionOf(groups.createSnapshot(GROUP, 'a'))).to.include({ code: 'EEXIST' })
    expect(await rejectionOf(groups.renameSnapshot(GROUP, 'a', 'b'))).to.include({ code: 'EEXIST' })
    await groups.renameSnapshot(GROUP, 'd', 'z')
    await groups.removeSnapshot(GROUP, 'c')
    expect([await snapshotNames(), await countSnapshots()]).to.deep.equal([
      ['z', 'b', 'a'],
      [3, 3]
    ])
  })

  it("groups.remove() removes the group's snapshots and detaches its images, even if an image's pool was deleted", async () => {
    await f.rbd.groups.createSnapshot(GROUP, 'monday')
    await f.rados.deletePool('vms')
    await f.rbd.groups.remove(GROUP)
    expect(await (await f.rbd.open('rbd/system')).getInfo()).to.include({ group: undefined, snapshotCount: 0 })
    expect((await f.listObjects()).filter(oid => oid.startsWith('rbd_group_header'))).to.deep.equal([])
    expect(await rejectionOf(f.rbd.groups.remove(GROUP))).to.include({ code: 'ENOENT' })
  })
})
