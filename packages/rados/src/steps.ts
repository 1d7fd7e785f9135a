/*
  Steps of an operation on an object: what each sends, and what its output means.
  @cephwire/messages has their layouts.
*/
export * from './steps/data.js'
export * from './steps/keys.js'
export * from './steps/object.js'
export * from './steps/scrub.js'
export { decode, inputBytes, needsPrimary, writes } from './steps/step.js'
export type { Decoded, Encoding, Step } from './steps/step.js'
