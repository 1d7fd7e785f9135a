/*
  Device numbers. An MDS stores the 32 bits that it is sent. The kernel client and ceph-fuse send the kernel's internal form,
  with the major number in the top 12 bits. In `st_rdev`, the major number is in the middle of the minor one.
*/

/** Returns the `st_rdev` of a device, as `makedev(3)` does. */
export const makeDevice = (major: number, minor: number): number =>
  ((minor & 0xff) | (major << 8) | ((minor & ~0xff) << 12)) >>> 0

export const majorOf = (rdev: number): number => (rdev >>> 8) & 0xfff
export const minorOf = (rdev: number): number => (rdev & 0xff) | ((rdev >>> 12) & 0xfff00)

export const toStoredDevice = (rdev: number): number => ((majorOf(rdev) << 20) | minorOf(rdev)) >>> 0
export const fromStoredDevice = (stored: number): number => makeDevice(stored >>> 20, stored & 0xfffff)
