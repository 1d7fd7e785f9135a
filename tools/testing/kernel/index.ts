/** Linux kernels in QEMU, as clients of a cluster on 127.0.0.1. See docs/testing.md. */
export { startKernel } from './kernel.js'
export type { Kernel, KernelCluster } from './kernel.js'
export { kernelNeeds, kernelsUnderTest } from './versions.js'
export type { KernelVersion } from './versions.js'
