/// <reference types="node" preserve="true" />
// A separate entry point, so that a monitor client does not load it.
export { ByteReader } from './byte-reader.js'
export type { NextChunk } from './byte-reader.js'
export { ChunkWriter, PREMATURE_CLOSE } from './chunk-writer.js'
export { ReadAhead } from './read-ahead.js'
export type { ReadAheadInit } from './read-ahead.js'
