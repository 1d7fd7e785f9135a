// For the program, which is bundled from the sources. This entry point is not built.
export { AllocHintFlag } from './alloc-hint.js'
export { hashInfoCodec, objectInfoCodec, snapSetCodec } from './object-info.js'
export type { ObjectInfo } from './object-info.js'
