/** `node --import @cephwire/tools/typescript` runs TypeScript from its sources. */
import { registerModuleHooks } from './module-hooks.mjs'

await registerModuleHooks(new URL('./hooks.mjs', import.meta.url).href)
