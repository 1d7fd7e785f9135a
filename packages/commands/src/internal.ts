// For the other packages of Cephwire. Not part of the public API.
export { commandPrefix, isReadOnly, matchBuiltinSignature, prepareMgrCommand } from './builtin-signatures.js'
export { CustomCommand, formats, refuseHiddenArguments } from './command.js'
