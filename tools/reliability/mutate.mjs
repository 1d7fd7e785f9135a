/** `node --import` of this file applies the mutation that MUTANT describes. */
import { registerModuleHooks } from '@cephwire/build/typescript/module-hooks.mjs'

await registerModuleHooks(new URL('./mutate-hook.mjs', import.meta.url).href)
