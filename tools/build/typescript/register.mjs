/** `node --import @cephwire/tools/typescript` runs TypeScript from its sources. */
import { registerHooks } from 'node:module'
import { load, resolve } from './hooks.mjs'

registerHooks({ load, resolve })
