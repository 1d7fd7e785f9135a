/// <reference types="node" preserve="true" />
// For the other packages of Cephwire. Not part of the public API.
export type { InternalAcceptInit } from './accept/init.js'
export { selfFeaturesOf } from './connection.js'
export { isWrongPeer } from './errors.js'
export type { Wire } from './wire.js'
