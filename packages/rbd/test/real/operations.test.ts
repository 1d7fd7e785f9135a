import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { encode } from '@cephwire/codec'
import { record, u64 } from '@cephwire/codec/struct'
import { connect, Pool, RadosClosedError } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { expect } from 'chai'
import { describeApiRules } from './api-rules.js'
import { withQuiesceClient } from './support/quiesce-client.js'
import type { Rados } from '@cephwire/rados'
import type { CreateOptions } from '@cephwire/rbd'
import type { Cluster } from '@cephwire/tools/ceph'

const programs = ['ceph-mon', 'ceph-mgr', 'ceph-osd'] as const

/** Opens an image, writes and keeps it open: says `ready`, then does what comes on stdin, a line of Python each. */
const librbd = (name: string): string => `
import rados, rbd, sys
cluster = rados.Rados(conffile=sys.argv[1], name='client.admin')
cluster.connect()
io = cluster.open_ioctx('rbd')
image = rbd.Image(io, '${name}')
image.write(b'first' * 1000, 0)
print('ready', flush=True)
for line in sys.stdin:
    print(eval(line), flush=True)
`

const restorers: (() => void)[] = []

/** Lets something happen just before the next call of this method of any pool. */
function beforeNext(method: 'lock' | 'listWatchers' | 'writeFull', happen: () => Promise<unknown>): void {
  const real = Reflect.get(Pool.prototype, method)
  const restore = (): void => void Reflect.set(Pool.prototype, method, real)
  restorers.push(restore)
  Reflect.set(Pool.prototype, method, async function (this: Pool, ...args: unknown[]): Promise<unknown> {
    restore()
    await happen()
    return Reflect.apply(real, this, args) as unknown
  })
}

/** What `rbd info` says, without what differs between two images of one kind. */
const same = ({ id, ...rest }: Record<string, unknown>): unknown => ({
  ...rest,
  ...{ name: '', block_name_prefix: String(rest['block_name_prefix']).replace(String(id), 'ID') },
  ...{ create_timestamp: '', access_timestamp: '', modify_timestamp: '' }
})

for (const release of releasesUnderTest()) {
  describeWithCeph(`changes of images (${release})`, { release, programs }, () => {
    let cluster: Cluster
    let rados: Rados | undefined
    let rbd: Rbd

    before(async () => {
      const settings = {
        osd_objectstore: 'bluestore',
        bluestore_block_size: String(2 ** 32),
        osd_client_watch_timeout: '12'
      }
      cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 1, settings })
      for (const pool of ['rbd', 'other']) await cluster.ceph(['osd', 'pool', 'create', pool, '8'])
      rados = await connect({ conf: cluster.conf })
      rbd = new Rbd(rados)
    })
    afterEach(() => restorers.splice(0).forEach(restore => restore()))
    after(async () => {
      await rados?.close()
      await cluster.stop()
    })

    it('are finished by close() of their client, as are reads through a parent', async () => {
      const parent = await rbd.create('other/drained', 2 ** 20)
      await parent.createSnapshot('s')
      await parent.at('s').clone('other/drained-clone')
      const client = await connect({ conf: cluster.conf })
      const its = new Rbd(client)
      const [image, clone] = await Promise.all([its.open('other/drained'), its.open('other/drained-clone')])
      await clone.read({ length: 1 })
      const streamed = clone.createReadStream()
      await once(streamed, 'readable')
      const calls = [its.create('other/late', 2 ** 22), image.resize(2 ** 21), clone.refresh()] as const
      const [[late], read, all] = await Promise.all([
        Promise.all(calls),
        clone.read({ length: 10 }),
        buffer(streamed),
        client.close()
      ])
      expect([image.size, late.size, clone.size, read.length, all.length]).to.deep.equal([
        2 ** 21,
        2 ** 22,
        2 ** 20,
        10,
        2 ** 20
      ])
      expect(await image.resize(2 ** 22).catch((error: unknown) => error)).to.be.instanceOf(RadosClosedError)
    })

    const theirs = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await cluster.rbd(args, { timeout: 60_000, env: { RBD_FORCE_ALLOW_V1: '1' } })
      if (code !== 0) throw new Error(`rbd ${args.join(' ')}: ${stderr}`)
      return stdout.toString()
    }
    const info = async (image: string): Promise<Record<string, unknown>> =>
      JSON.parse(await theirs('info', image, '--format', 'json')) as Record<string, unknown>

    const script = async (...lines: string[]): Promise<void> => {
      for (const line of lines) await theirs(...line.split(' '))
    }
    const blocklist = async (): Promise<unknown> => (await cluster.ceph(['osd', 'blocklist', 'ls'])).stdout.toString()

    /** `rbd object-map check` succeeds for a wrong map, too, and sets a flag. */
    async function expectRightMaps(...specs: string[]): Promise<void> {
      for (const spec of specs) {
        await theirs('object-map', 'check', spec)
        expect((await info(spec))['flags'], spec).to.deep.equal([])
      }
    }

    /** A client of librbd that has written to the image, and has its lock. */
    async function writerOf(
      name: string
    ): Promise<{ say: (line: string) => Promise<unknown>; end: () => Promise<unknown> }> {
      const python = cluster.python(librbd(name))
      const exited = once(python, 'exit')
      const lines = createInterface(python.stdout)[Symbol.asyncIterator]()
      const heard = async (): Promise<unknown> => (await lines.next()).value
      expect(await heard()).to.equal('ready')
      return {
        say: line => {
          python.stdin.write(`${line}\n`)
          return heard()
        },
        end: () => {
          python.stdin.end('image.close()\n')
          return exited
        }
      }
    }

    async function asUser(name: string, osd: string, work: (rbd: Rbd) => Promise<void>): Promise<void> {
      const { stdout } = await cluster.ceph(['auth', 'get-or-create-key', name, 'mon', 'profile rbd', 'osd', osd])
      const user = await connect({ conf: cluster.conf, name, key: stdout.toString().trim() })
      await work(new Rbd(user)).finally(() => user.close())
    }

    it('are new images as rbd makes them', async () => {
      await theirs('namespace', 'create', 'rbd/space')
      const striped = { objectSize: 65_536, stripe: { unit: 4096, count: 3 } }
      const kinds = [
        [{}, []],
        [
          { ...striped, dataPool: 'other' },
          ['--object-size', '64K', '--stripe-unit', '4K', '--stripe-count', '3', '--data-pool', 'other']
        ],
        [{ features: ['layering'] as const }, ['--image-feature', 'layering', '--namespace', 'space']],
        [
          { features: ['exclusive-lock', 'object-map'], dataPool: 'rbd', stripe: { unit: 2 ** 22, count: 1 } },
          '--image-feature exclusive-lock,object-map --data-pool rbd --stripe-unit 4M --stripe-count 1'.split(' ')
        ]
      ] as const
      for (const [i, [options, flags]] of kinds.entries()) {
        const space = (flags as readonly string[]).includes('--namespace') ? 'space/' : ''
        const image = await rbd.create(`rbd/${space}ours${i}`, 10_000_000, options)
        await theirs('create', `theirs${i}`, '--size', '10000000B', ...flags)
        const [ours, right] = [await info(`rbd/${space}ours${i}`), await info(`rbd/${space}theirs${i}`)]
        expect(ours['id']).to.equal(image.id)
        expect(same(ours)).to.deep.equal(same(right))
        if (image.features.has('object-map')) await expectRightMaps(`rbd/${space}ours${i}`)
      }
      expect(await rejectionOf(rbd.create('rbd/ours0', 1))).to.include({ code: 'EEXIST' })
      expect(await rejectionOf(rbd.create('rbd/none/x', 1))).to.include({ code: 'ENOENT' })
      expect(await theirs('ls')).to.equal('ours0\nours1\nours3\ntheirs0\ntheirs1\ntheirs3\n')
    })

    it('wait until a client of librbd has written what it has begun, which goes on afterwards', async () => {
      await rbd.create('rbd/busy', 8 * 2 ** 20)
      const { say, end } = await writerOf('busy')
      const image = await rbd.open('rbd/busy')
      await image.createSnapshot('one')
      expect(await say(`image.write(b'second' * 1000, 0)`)).to.equal('6000')
      await image.resize(12 * 2 ** 20)
      expect(await say('image.size()')).to.equal(String(12 * 2 ** 20))
      expect(await say(`image.write(b'third', 11 << 20)`)).to.equal('5')
      await image.createSnapshot('two')
      expect(await rejectionOf(image.createSnapshot('two'))).to.include({ code: 'EEXIST' })
      expect(await rejectionOf(image.resize(1))).to.include({ code: 'EINVAL' })
      await end()
      expect(await image.at('one').read({ length: 10, encoding: 'utf8' })).to.equal('firstfirst')
      expect(await image.at('two').read({ length: 10, encoding: 'utf8' })).to.equal('secondseco')
      await expectRightMaps('busy', 'busy@one', 'busy@two')
      const changed = JSON.parse(
        await theirs('diff', '--from-snap', 'one', 'busy@two', '--format', 'json')
      ) as unknown[]
      expect(changed).to.have.lengthOf(2)
    })

    it('get the lock from a client of librbd that writes without a pause', async () => {
      const image = await rbd.create('rbd/restless', 2 ** 20)
      const { say, end } = await writerOf('restless')
      const untilTwoSnapshots = 'iter(lambda: len(list(image.list_snaps())) < 2, False)'
      const writing = say(`all(image.write(b'x' * 4096, 0) for _ in ${untilTwoSnapshots})`)
      await image.createSnapshot('one')
      await image.createSnapshot('two')
      expect(await writing).to.equal('True')
      await end()
    })

    it('are clones that librbd reads, and whose parent it keeps', async () => {
      const parent = await rbd.open('rbd/busy')
      await parent.protectSnapshot('one')
      expect(parent.snapshots[0]).to.include({ name: 'one', protected: true })
      const clone = await parent.at('one').clone('other/child')
      expect(clone.parent).to.include({ id: parent.id, overlap: 8 * 2 ** 20 })
      expect(await theirs('children', 'busy@one')).to.equal('other/child\n')
      expect(await theirs('export', 'other/child', '-')).to.equal(await theirs('export', 'busy@one', '-'))
      expect(await rejectionOf(parent.clone('other/x'))).to.include({ code: 'EINVAL' })
    })

    it('fail with errors that name the image or the snapshot, and no RADOS object', async () => {
      await rbd.create('other/taken', 4096)
      const image = await rbd.create('other/named', 4096)
      await image.createSnapshot('s')
      for (const [call, code, spec] of [
        [() => rbd.open('other/nothing'), 'ENOENT', 'other/nothing'],
        [() => rbd.open({ pool: 'other', id: 'abc' }), 'ENOENT', 'other/abc'],
        [() => rbd.open('other/named@monday'), 'ENOENT', 'other/named@monday'],
        [() => rbd.create('other/named', 1), 'EEXIST', 'other/named'],
        [() => image.protectSnapshot('monday'), 'ENOENT', 'other/named@monday'],
        [() => image.exportDiff({ from: 'monday' }).toArray(), 'ENOENT', 'other/named@monday'],
        [() => image.at('s').resize(8192), 'EROFS', 'other/named@s'],
        [() => image.at('s').createSnapshot('t'), 'EROFS', 'other/named@s'],
        [() => image.at('s').clone('other/taken'), 'EEXIST', 'other/taken']
      ] as const) {
        const error = await rejectionOf(call())
        expect(error, String(call)).to.include({ code })
        expect(error.message).to.match(new RegExp(`^${code}: .* \\(${spec}\\)$`))
        expect(error.stack).to.include(error.message)
      }
    })

    it('of several clients at once all are made', async () => {
      await rbd.create('rbd/shared', 2 ** 20)
      const others = await Promise.all([1, 2, 3].map(() => connect({ conf: cluster.conf })))
      try {
        const images = await Promise.all(others.map(other => new Rbd(other).open('rbd/shared')))
        await Promise.all(images.flatMap((image, i) => [image.createSnapshot(`s${i}`), image.createSnapshot(`t${i}`)]))
        const names = (await rbd.open('rbd/shared')).snapshots.map(({ name }) => name)
        expect(names).to.have.members(['s0', 's1', 's2', 't0', 't1', 't2'])
        await expectRightMaps('shared')
      } finally {
        for (const other of others) await other.close()
      }
    })

    it('go on when the owner of the image has died: it is shut out first', async () => {
      await rbd.create('rbd/orphan', 2 ** 20)
      const python = cluster.python(librbd('orphan'))
      await once(python.stdout, 'data')
      python.kill('SIGKILL')
      await once(python, 'exit')
      await asUser('client.heir', 'profile rbd pool=rbd', async rbd => {
        const image = await rbd.open('rbd/orphan')
        await image.createSnapshot('after')
        expect(image.snapshots).to.have.lengthOf(1)
      })
      expect(await blocklist()).to.match(/127\.0\.0\.1:0\/\d+/)
    })

    it('leave no half of an image when they are interrupted', async () => {
      for (let millis = 0; millis < 30; millis++) {
        const stop = new AbortController()
        const making = rbd.create(`other/stopped${millis}`, 2 ** 20, { signal: stop.signal }).catch(() => undefined)
        await sleep(millis)
        stop.abort(new Error('enough'))
        await making
      }
      for await (const { name } of rbd.list('other')) await rbd.open(`other/${name}`)
      await theirs('ls', '-l', 'other')
    })

    it('are clones that inherit what those of rbd inherit', async () => {
      await script(
        'create base -s 1M --object-size 64K --stripe-unit 4K --stripe-count 3 --data-pool other --image-feature layering',
        'image-meta set base colour blue',
        'image-meta set base .rbd_private secret',
        'snap create base@s',
        'clone base@s heir --rbd-default-clone-format 2'
      )
      const parent = await rbd.open('rbd/base@s')
      const clone = await parent.clone('rbd/our-heir', { objectSize: undefined })
      expect(same(await info('our-heir'))).to.deep.equal(same(await info('heir')))
      expect(await clone.listMetadata()).to.deep.equal(await (await rbd.open('rbd/heir')).listMetadata())
    })

    it('need layering for clones and for protection', async () => {
      const image = await rbd.create('rbd/flat', 1, { features: [] })
      await image.createSnapshot('s')
      expect(await rejectionOf(image.protectSnapshot('s'))).to.include({ code: 'ENOSYS' })
      const cloning = image.at('s').clone('rbd/x', { features: ['layering'] })
      expect(await rejectionOf(cloning)).to.include({ code: 'ENOSYS' })
    })

    it('are refused for wrong options and names', async () => {
      for (const [options, message] of [
        [{ features: ['layring'] }, 'unknown feature layring'],
        [{ features: ['exclusive-lock', 'journaling'] }, 'journaling needs librbd'],
        [{ features: ['object-map'] }, 'needs exclusive-lock'],
        [{ features: 'layering' }, 'option features'],
        [{ features: {} }, 'option features'],
        [{ datapool: 'other' }, 'did you mean dataPool'],
        [{ objectSize: '4096' }, 'option objectSize']
      ] as const) {
        expect((await rejectionOf(rbd.create('other/x', 1, options as CreateOptions))).message).to.include(message)
      }
      expect((await rejectionOf(rbd.create('other/none/x', 1))).message).to.equal(
        'ENOENT: No such namespace: none (other/none/x)'
      )
      const image = await rbd.create('other/x', 1)
      for (const name of ['', 'a@b', 'a/b', undefined as never]) {
        expect(await rejectionOf(image.createSnapshot(name))).to.be.instanceOf(TypeError)
        expect(await rejectionOf(rbd.create({ pool: 'other', name }, 1))).to.be.instanceOf(TypeError)
      }
      expect((await rejectionOf(image.resize(2, { shrink: true } as never))).message).to.include('option shrink')
      expect((await rejectionOf(rbd.open('other/x', { snap: 's' } as never))).message).to.include('option snap')
      expect(() => rbd.list('other', { ns: 's' } as never)).to.throw(TypeError, 'option ns')
    })

    it('do not make an empty object map out of one that is lost', async () => {
      const image = await rbd.create('rbd/unmapped', 2 ** 20)
      await (await rados!.openPool('rbd')).remove(`rbd_object_map.${image.id}`)
      expect((await rejectionOf(image.resize(2 ** 24))).message).to.include('rbd object-map rebuild')
      const empty = await rbd.create('rbd/empty', 0)
      await empty.resize(2 ** 24)
      expect(empty.size).to.equal(2 ** 24)
    })

    it('are refused for a data pool without overwrites, or with pool snapshots', async () => {
      // One OSD cannot serve this pool. An empty image does not need that.
      await cluster.ceph(['osd', 'pool', 'create', 'coded', '1', '1', 'erasure'])
      try {
        const create = (name: string): Promise<unknown> => rbd.create(`rbd/${name}`, 1, { dataPool: 'coded' })
        expect((await rejectionOf(create('coded'))).message).to.include('allow_ec_overwrites')
        await cluster.ceph(['osd', 'pool', 'set', 'coded', 'allow_ec_overwrites', 'true'])
        await create('coded')
        await (await rados!.openPool('coded')).createSnapshot('s')
        expect((await rejectionOf(create('late'))).message).to.include('pool snapshots')
      } finally {
        // rbd looks for clones in all pools, and would wait for this one.
        await cluster.ceph(['osd', 'pool', 'rm', 'coded', 'coded', '--yes-i-really-really-mean-it'])
      }
    })

    it('need only the profile rbd for one namespace, and reading needs only rbd-read-only', async () => {
      const namespace = 'tenant'
      await script('namespace create rbd/tenant')
      await asUser('client.tenant', 'profile rbd pool=rbd namespace=tenant', async rbd => {
        const image = await rbd.create({ pool: 'rbd', namespace, name: 'disk' }, 1)
        await image.resize(4096)
        await image.createSnapshot('s')
        await image.protectSnapshot('s')
        await image.at('s').clone('rbd/tenant/copy')
      })
      await asUser('client.reader', 'profile rbd-read-only pool=rbd', async rbd => {
        expect((await rbd.list('rbd', { namespace }).next()).value).to.include({ name: 'copy' })
        const image = await rbd.open('rbd/tenant/copy')
        expect(await image.read({ length: 4096 })).to.have.lengthOf(4096)
        await Promise.all([image.getInfo(), image.listMetadata(), image.listWatchers(), image.exportDiff().toArray()])
        expect(await rejectionOf(image.resize(8192))).to.include({ code: 'EPERM' })
      })
    })

    it('make one image when several clients create the same name', async () => {
      const results = await Promise.allSettled([
        script('create twin -s 1M'),
        ...[1, 2, 3].map(() => rbd.create('rbd/twin', 2 ** 20))
      ])
      const errors = results.flatMap(result => (result.status === 'rejected' ? [String(result.reason)] : []))
      expect(errors).to.have.lengthOf(3)
      for (const error of errors) expect(error).to.match(/EEXIST|File exists/)
      await expectRightMaps('twin')
    })

    it('make rbd wait, which then makes its own', async () => {
      const image = await rbd.create('rbd/both', 2 ** 20)
      const pool = await rados!.openPool('rbd')
      let resizing: Promise<void> | undefined
      beforeNext('writeFull', async () => {
        const watch = pool.watch(`rbd_header.${image.id}`)
        await watch.ready()
        resizing = script('resize both -s 20M')
        // rbd has found the lock, and asks its owner.
        for await (const { kind } of watch) if (kind === 'notify') break
        await watch.close()
      })
      await image.createSnapshot('ours')
      await resizing
      await image.refresh()
      expect(image.size).to.equal(20 * 2 ** 20)
      await Promise.all([script('snap create both@theirs'), image.resize(2 ** 25), image.createSnapshot('more')])
      expect(await info('both')).to.include({ size: 2 ** 25, snapshot_count: 3 })
      await expectRightMaps('both', 'both@ours', 'both@theirs', 'both@more')
    })

    const contentAt = async (image: string, snapshot: string): Promise<string> =>
      (await theirs('export', `${image}@${snapshot}`, '-')).slice(0, 5)

    it('include in a snapshot what a quiesce hook flushes, with and without exclusive-lock, as rbd does', async () => {
      for (const [name, options] of [
        ['frozen', {}],
        ['frozen-unlocked', { features: [] }]
      ] as const) {
        const image = await rbd.create(`rbd/${name}`, 4096, options)
        const ours = await withQuiesceClient(cluster, name, {}, () => image.createSnapshot('ours'))
        const real = await withQuiesceClient(cluster, name, {}, () => script(`snap create ${name}@theirs`))
        expect(ours).to.deep.equal(['quiesce', 'unquiesce']).and.deep.equal(real)
        expect([await contentAt(name, 'ours'), await contentAt(name, 'theirs')]).to.deep.equal(['fresh', 'fresh'])
      }
    })

    it('fail a snapshot with the errno of a quiesce hook, unless the error is ignored or the hook skipped', async () => {
      const image = await rbd.create('rbd/failing', 4096)
      const hooks = await withQuiesceClient(cluster, 'failing', { result: -5 }, async () => {
        await image.createSnapshot('skipped', { quiesce: 'skip' })
        expect(await rejectionOf(image.createSnapshot('skipped'))).to.include({ code: 'EEXIST' })
        expect(await rejectionOf(image.createSnapshot('failed'))).to.include({ code: 'EIO' })
        expect(await cluster.rbd(['snap', 'create', 'failing@failed'])).to.include({ code: 5 })
        await image.createSnapshot('ignored', { quiesce: 'ignore-error' })
      })
      expect(hooks.filter(hook => hook === 'quiesce')).to.have.lengthOf(3)
      expect((await image.listSnapshots()).map(({ name }) => name)).to.deep.equal(['skipped', 'ignored'])
      expect(await contentAt('failing', 'skipped')).to.equal('stale')
      expect(await rejectionOf(image.createSnapshot('s', { quiesce: 'no' as never }))).to.be.instanceOf(TypeError)
    })

    it('wait for a slow quiesce hook, and keep the client quiesced while taking the lock is slow', async () => {
      const image = await rbd.create('rbd/slow', 4096)
      // The hook outlasts one notification, and the lock the 10 s after which librbd unquiesces by itself.
      beforeNext('lock', () => sleep(10_200))
      const hooks = await withQuiesceClient(cluster, 'slow', { delaySeconds: 5.2 }, () => image.createSnapshot('s'))
      expect(hooks).to.deep.equal(['quiesce', 'unquiesce'])
      expect(await contentAt('slow', 's')).to.equal('fresh')
    })

    it('let rbd take a group snapshot that begins while they own the lock, also after a malformed notification', async () => {
      const image = await rbd.create('rbd/member', 4096)
      await script('group create team', 'group image add team member')
      const [pool, header] = [await rados!.openPool('rbd'), `rbd_header.${image.id}`]
      let grouping: Promise<void> | undefined
      beforeNext('writeFull', async () => {
        await pool.notify(header, '')
        expect(await pool.listWatchers(header)).to.have.lengthOf(1)
        const watch = pool.watch(header)
        await watch.ready()
        grouping = script('group snap create team@s')
        // The first notification is the quiesce.
        for await (const { kind } of watch) if (kind === 'notify') break
        await watch.close()
      })
      await image.createSnapshot('ours')
      await grouping
      expect(await theirs('group', 'snap', 'ls', 'team')).to.match(/\bs +(ok|complete)/)
    })

    it('do not shut out an owner that has just closed the image', async () => {
      const image = await rbd.create('rbd/left', 2 ** 20)
      const before = await blocklist()
      beforeNext('listWatchers', (await writerOf('left')).end)
      await image.resize(2 ** 21)
      expect(await blocklist()).to.equal(before)
    })

    it('do not shut out their own client when it could not give the locks back', async () => {
      const image = await rbd.create('rbd/kept', 2 ** 20)
      const pool = await rados!.openPool('rbd')
      const before = await blocklist()
      await pool.lock(`rbd_header.${image.id}`, 'rbd_lock', { cookie: 'auto 0', tag: 'internal', duration: 0 })
      await pool.lock(`rbd_object_map.${image.id}`, 'rbd_lock', { cookie: '', duration: 0 })
      await image.createSnapshot('s')
      expect(image.snapshots).to.have.lengthOf(1)
      expect(await blocklist()).to.equal(before)
    })

    it('finish a snapshot that has begun when the signal comes, and keep their watch meanwhile', async () => {
      const image = await rbd.create('rbd/aborted', 2 ** 20)
      const stop = new AbortController()
      let watchers = 0
      beforeNext('writeFull', async () => {
        stop.abort(new Error('enough'))
        await image.refresh()
        watchers = (await image.listWatchers()).length
      })
      expect(await rejectionOf(image.createSnapshot('s', { signal: stop.signal }))).to.equal(stop.signal.reason)
      expect(watchers).to.equal(1)
      await expectRightMaps('aborted@s')
    })

    it('keep the content of a snapshot whose map could not be written', async () => {
      const image = await rbd.create('rbd/cut', 2 ** 20)
      const { say, end } = await writerOf('cut')
      beforeNext('writeFull', () => Promise.reject(new Error('cut off')))
      await rejectionOf(image.createSnapshot('s'))
      await say(`image.write(b'later', 0)`)
      await end()
      await image.refresh()
      expect(await image.at('s').read({ length: 5, encoding: 'utf8' })).to.equal('first')
      expect((await theirs('export', 'cut@s', '-')).slice(0, 5)).to.equal('first')
    })

    it('go by the features that the image has once they have its lock', async () => {
      const image = await rbd.create('rbd/turned', 2 ** 20, { features: ['exclusive-lock'] })
      beforeNext('lock', () => script('feature enable turned object-map', 'object-map rebuild turned'))
      await image.resize(2 ** 24)
      await expectRightMaps('turned')
      beforeNext('lock', () => script('feature enable turned journaling'))
      expect(await rejectionOf(image.resize(2 ** 25))).to.include({ code: 'ENOTSUP' })
    })

    describeApiRules(() => ({ cluster, rados: rados! }))

    describe('are refused with the reason, and leave the header as it was,', () => {
      before(() => script('mirror pool enable rbd image', 'mirror pool peer add rbd client.mirror@far'))

      async function expectRefusal(work: Promise<unknown>, reason: string): Promise<void> {
        const error = await rejectionOf(work)
        expect(error).to.include({ code: 'ENOTSUP' })
        expect(error.message).to.include(reason)
      }

      /** Opens a new image, lets `spoil` change it, and tries each change. @returns its id */
      async function expectNoChanges(
        name: string,
        reason: string,
        spoil: (pool: Pool, header: string) => Promise<unknown>
      ): Promise<string> {
        const image = await rbd.create(`rbd/${name}`, 2 ** 20)
        await image.createSnapshot('s')
        const [pool, header] = [await rados!.openPool('rbd'), `rbd_header.${image.id}`]
        await spoil(pool, header)
        const { version } = await pool.stat(header)
        await expectRefusal(image.resize(2 ** 21), reason)
        await expectRefusal(image.createSnapshot('t'), reason)
        await expectRefusal(image.protectSnapshot('s'), reason)
        await expectRefusal(image.at('s').clone(`rbd/${name}-clone`), reason)
        expect(await pool.stat(header)).to.include({ version })
        expect(await rejectionOf(rbd.open(`rbd/${name}-clone`))).to.include({ code: 'ENOENT' })
        return image.id
      }

      it('for an image with journaling', async () => {
        await expectNoChanges('journaled', 'journaling', () => script('feature enable journaled journaling'))
      })

      for (const [mode, reason] of [
        ['journal', 'journaling'],
        ['snapshot', 'non-primary']
      ] as const) {
        it(`for a mirrored copy in ${mode} mode, which can be read`, async () => {
          await expectNoChanges(mode, reason, () =>
            script(`mirror image enable ${mode} ${mode}`, `mirror image demote ${mode}`)
          )
          const image = await rbd.open(`rbd/${mode}`)
          expect((await image.getInfo()).mirroring).to.include({ mode, primary: false })
          expect(await image.read({ length: 5 })).to.have.lengthOf(5)
        })
      }

      it('for the source of a migration; neither it nor the target can be opened', async () => {
        const id = await expectNoChanges('moving', 'migrated', () => script('migration prepare moving other/moved'))
        await expectRefusal(rbd.open({ pool: 'rbd', id }), 'migrated')
        await expectRefusal(rbd.open('other/moved'), 'migrated')
      })

      it('for an image with a dirty cache, which cannot be opened', async () => {
        // The cache is a plugin of librbd, which sets this feature.
        const input = encode(record({ features: u64, mask: u64 }), { features: 2048n, mask: 2048n })
        await expectNoChanges('dirty', 'cache', (pool, header) =>
          pool.exec(header, 'rbd', 'set_features', input, { writes: true })
        )
        await expectRefusal(rbd.open('rbd/dirty'), 'cache')
      })

      it('for an image of format 1, which is listed and keeps its name', async () => {
        await script('create old -s 1M --image-format 1')
        await expectRefusal(rbd.open('rbd/old'), 'format 1')
        expect(await rejectionOf(rbd.create('rbd/old', 1))).to.include({ code: 'EEXIST' })
        expect((await rbd.list('rbd').next()).value).to.deep.equal({ name: 'old', id: '' })
      })
    })
  })
}

const rejectionOf = (promise: Promise<unknown>): Promise<Error> =>
  promise.then(
    () => expect.fail('it was done'),
    (error: unknown) => error as Error
  )
