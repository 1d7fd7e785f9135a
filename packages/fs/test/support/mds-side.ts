// The encoders that only an MDS needs. No published package uses them, so they have no entry point.
export { inodeStatCodec } from '../../../messages/src/mds/inode.js'
export { clientReply, encodeReplyTrace } from '../../../messages/src/mds/reply.js'
export { clientRequestForward } from '../../../messages/src/mds/request.js'
export type { MClientRequest } from '../../../messages/src/mds/request.js'
export { SnapOp } from '../../../messages/src/mds/snap.js'
