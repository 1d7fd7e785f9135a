/** An NBD server that exposes RBD images to QEMU, libnbd and the kernel without librbd. */
export { serveNbd } from './nbd/serve.js'
export type { ServeNbdOptions } from './nbd/serve.js'
export type { NbdCloseOptions, NbdServer } from './nbd/server.js'
