/// <reference types="node" preserve="true" />
/** An NBD server that exposes RBD images to QEMU, libnbd and the kernel without librbd. */
export { serveNbd } from './serve.js'
export type { ServeNbdOptions } from './serve.js'
export type { NbdCloseOptions, NbdServer } from './server.js'
