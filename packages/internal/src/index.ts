/// <reference types="node" preserve="true" />
export { abortable, destroyOnAbort, onAbort, onSettled, raceSignal } from './abort.js'
export { acquireBuffer, markReleasable, releaseBuffer } from './buffer-pool.js'
export { concatBuffers, copyBuffer, fromBytes, isAllZero, ownBuffer, toBuffer, withoutZeroBlocks } from './buffers.js'
export { Channel, EndOfStream } from './channel.js'
export { createSystemClock, setTimer, systemClock } from './clock.js'
export type { Clock } from './clock.js'
export { forEachConcurrent, mapConcurrent, settleAll } from './concurrency.js'
export { copyData, withDefaults } from './copy.js'
export { closeOrDestroy, setCallTimeout, setDeadline, withDeadline } from './deadline.js'
export { formatFailure, formatOutcome, loggedChannel } from './debug-log.js'
export type { DebugOutput } from './debug-log.js'
export { argumentError, invalidType, invalidValue, outOfRange } from './errors.js'
export { formatMode } from './file-mode.js'
export { homeDirectory, hostErrnos, linuxErrno, programDataDirectory } from './host.js'
export {
  checkInstance,
  checkOptions,
  copyOptions,
  nearName,
  optionError,
  readEncodingOptions,
  readOptions,
  refuseOtherCopy,
  requireOptions,
  wrongOption
} from './options.js'
export type { OptionKind, OptionKinds, WrongOption } from './options.js'
export { PendingMap } from './pending-map.js'
export { ProcessHold } from './process-hold.js'
export { Queue } from './queue.js'
export { shell } from './shell.js'
export { nextTurn, timers } from './timers.js'
export { createTracer } from './tracing.js'
export type { Tracer } from './tracing.js'
export { formatBytes, formatCount, formatTimespan, parseWithUnit } from './units.js'
