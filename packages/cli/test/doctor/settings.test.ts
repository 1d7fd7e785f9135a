import { run } from '@cephwire/cli'
import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { diagnose } from '../support/doctor.ts'
import { temporaryDirectory } from '../support/files.ts'
import { fakeIo } from '../support/io.ts'
import type { TestCluster } from '@cephwire/test-monitor'

/** Settings that deployment tools write into ceph.conf besides the fsid and the monitors. */
const ordinary = {
  Proxmox: `auth_client_required = cephx\nauth_cluster_required = cephx\nauth_service_required = cephx
    cluster_network = 10.0.1.1/24\npublic_network = 10.0.0.1/24\nmon_allow_pool_delete = true\nms_bind_ipv4 = true
    ms_bind_ipv6 = false\nosd_pool_default_size = 3\ncephx_sign_messages = false`,
  Rook: `mon initial members = a\nfuse_set_user_groups = false\nfuse_big_writes = true\nrbd_default_features = 3
    ms_client_mode = crc secure\nrbd_default_map_options = ms_mode=prefer-crc`,
  OpenStack: `rbd cache = true\nrbd cache writethrough until flush = true\nrbd concurrent management ops = 20
    admin socket = /var/run/ceph/guests/$cluster-$type.$id.$pid.$cctid.asok\nlog file = /var/log/qemu/qemu-guest-$pid.log
    rbd default format = 2\nclient mount uid = 0\nclient mount gid = 0\nauth supported = cephx\ndebug ms = 0/0`,
  'a list of defaults': `client_mount_timeout = 300.0\nrados_osd_op_timeout = 0\nrados_mon_op_timeout = 0\nms_type = async+posix
    mon_client_ping_timeout = 30.000000\nmon_client_target_rank = -1\nms_crc_data = True\nobjecter_inflight_op_bytes = 100M
    objecter_inflight_ops = 1K\nclient_notify_timeout = 10\ncrush_location =\nmonmap =\nhost = localhost
    cephx_require_signatures = false\ncephx_require_version = 2\nrbd_read_from_replica_policy = default
    rbd_auto_exclusive_lock_until_manual_request = true\nclient_snapdir = .snap\nclient_permissions = true`
}

describe("Ceph's settings on the command line of cephwire", () => {
  const file = temporaryDirectory()
  let cluster: TestCluster
  let files = 0
  before(async () => {
    cluster = await createTestMonitor({ osds: 1, sampleData: true })
  })
  after(() => cluster.destroy())

  const confWith = (lines: string): string =>
    file(`${files++}.conf`, `[global]\nmon_host = ${cluster.monHost}\nkey = ${cluster.adminKey}\n${lines}\n`)

  async function cephwire(conf: string, line: string): Promise<readonly [number, string]> {
    const io = fakeIo()
    return [await run(['-c', conf, ...line.split(' ')], io), io.stderr.text()]
  }

  for (const [title, lines] of Object.entries(ordinary)) {
    it(`the ceph.conf of ${title} works for monitors, objects, images and files`, async () => {
      const conf = confWith(lines)
      for (const line of ['fsid', 'rados -p data ls', `rbd create -s 1M i${files}`, `rbd info i${files}`]) {
        expect(await cephwire(conf, line), line).to.deep.equal([0, ''])
      }
      expect((await cephwire(conf, 'cephfs ls'))[1]).to.include('no file system')
    })
  }

  it('only `cephwire cephfs` refuses another client_snapdir, and names the line of ceph.conf', async () => {
    const conf = confWith('client_snapdir = .snapshots')
    expect(await cephwire(conf, 'rados -p data ls')).to.deep.equal([0, ''])
    const [code, message] = await cephwire(conf, 'cephfs ls')
    expect(code).not.to.equal(0)
    expect(message).to.include('client_snapdir = ".snapshots" is not supported').and.include(`${conf}:4`)
  })

  it('rbd_validate_names = false in ceph.conf lets `cephwire rbd` create an image with a slash in its name', async () => {
    const line = 'rbd create -s 1M --image rbd/ns/a/b'
    expect((await cephwire(confWith(''), line))[1]).to.include('invalid spec')
    expect((await cephwire(confWith('rbd validate names = false'), line))[1]).not.to.include('invalid spec')
  })

  it('`cephwire doctor` names the settings that are not followed, with their sources and without their values', async () => {
    const conf = confWith(
      'rbd cache = true\nclient_fs = a\nclient_fss = a\nclient_snapdir = .s\nosd_pool_default_size = 3'
    )
    const database = { rbd_qos_iops_limit: '100', client_mount_timeout: '5' }
    for (const [name, value] of Object.entries(database)) cluster.state.config.set('client', name, value)
    const { checks } = await diagnose(['-c', conf, '--debug-auth', '1', '--debug-ms', '0']).finally(() => {
      for (const name of Object.keys(database)) cluster.state.config.remove('client', name)
    })
    expect(checks.at(-1)).to.deep.equal({
      check: 'settings',
      result: 'ok',
      summary: '6 settings that cephwire does not follow',
      details: [
        `client_fss (${conf}:6 [global]): no effect. Ceph 16 to 20 has no option of this name.`,
        "client_mount_timeout (the monitors' database): no effect there. Set it in ceph.conf.",
        `client_snapdir (${conf}:7 [global]): fs refuses some values. Any name but .snap.`,
        'debug_auth (the command line): no effect. There is no log file, admin socket or performance counter. For a debug log, set NODE_DEBUG=cephwire.',
        `rbd_cache (${conf}:4 [global]): no effect. There is no cache: a write resolves when the OSDs have it.`,
        "rbd_qos_iops_limit (the monitors' database): no effect. I/O is not rate limited."
      ]
    })
  })
})
