import { bundleProgram } from '@cephwire/build/bundle'
import type { Program } from '@cephwire/build/bundle'

let program: Promise<Program> | undefined

/** Returns the bundle of the program, which is built once for all tests. */
export const bundled = (): Promise<Program> => (program ??= bundleProgram())
