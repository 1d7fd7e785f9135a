/*
  Steps of an op (OSDOp in Ceph): each function encodes the input of a step and supplies the decoder of its output.
  The wire layouts are in @cephwire/messages.
*/
export * from './steps/data.js'
export * from './steps/keys.js'
export * from './steps/object.js'
export * from './steps/scrub.js'
export { decode, inputBytes, needsPrimary, writes } from './steps/step.js'
export type { Decoded, Encoding, Step } from './steps/step.js'
