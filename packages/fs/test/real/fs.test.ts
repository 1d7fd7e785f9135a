import { describeWithCeph, releasesUnderTest } from '@cephwire/testing/ceph'
import { describeAcls } from './acls.js'
import { describeCallbacks } from './callbacks.js'
import { describeEdges } from './edges.js'
import { describeFeatures } from './features.js'
import { describeHandles } from './handles.js'
import { describeLibcephfs } from './libcephfs.js'
import { describeOrdinaryLife } from './model/ordinary.js'
import { describeModel } from './model/scenarios.js'
import { describeNeighbour } from './neighbour.js'
import { describeNodeFs } from './node-fs.js'
import { describeReadme } from './readme.js'
import { describeRefusals } from './refusals.js'
import { describeRestarts } from './restarts.js'
import { describeSettings } from './settings.js'
import { describeSftp } from './sftp.js'
import { describeSftpBesideOpenSsh } from './sftp-openssh.js'
import { Testbed } from './support/testbed.js'
import { describeTar } from './tar.js'
import { describeTarPrograms } from './tar-programs.js'

for (const release of releasesUnderTest()) {
  describeWithCeph(
    `CephFS (${release})`,
    { release, programs: ['ceph-mon', 'ceph-osd', 'ceph-mds', 'python3-cephfs'] },
    () => {
      const testbed = new Testbed(release)
      before(() => testbed.start())
      afterEach(() => testbed.cleanUp())
      after(() => testbed.stop())

      // First, since the MDS would also count the recovery of files that the killed clients of other tests leave behind.
      describeRestarts(testbed)
      describeNodeFs(testbed)
      describeHandles(testbed)
      describeCallbacks(testbed)
      describeFeatures(testbed)
      describeEdges(testbed)
      describeLibcephfs(testbed)
      describeAcls(testbed)
      describeSettings(testbed)
      describeSftp(testbed)
      describeSftpBesideOpenSsh(testbed)
      describeTar(testbed)
      describeTarPrograms(testbed)
      describeReadme(testbed)
      describeRefusals(testbed)
      describeNeighbour(testbed)
      describeOrdinaryLife(testbed)
      describeModel(testbed)
    }
  )
}
