/// <reference types="node" preserve="true" />
// For the other packages of Cephwire. Not part of the public API.
export type { InternalAcceptInit } from './accept/init.js'
export type { Established } from './wire.js'
export { isWrongPeer } from './errors.js'
export type { Wire, WireEvent } from './wire.js'
export { PREAMBLE_BYTES, encodePreamble } from './frames/frame.js'
