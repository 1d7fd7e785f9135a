/** An NBD server for RBD images, by which QEMU, libnbd and the kernel use them without librbd. */
export { serveNbd } from './nbd/serve.js'
export type { ServeNbdOptions } from './nbd/serve.js'
export type { NbdCloseOptions, NbdServer } from './nbd/server.js'
