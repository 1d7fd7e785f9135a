/**
 * The Ceph releases that are tested and recorded, oldest first. `pacific` stands for the packages of the host (16.2 on Debian 12);
 * the others live in a Debian chroot each, see install.sh. This file is plain JavaScript, so that .ci/run can read it before `npm ci`.
 */
export const releases = /** @type {const} */ (['pacific', 'reef', 'tentacle'])
