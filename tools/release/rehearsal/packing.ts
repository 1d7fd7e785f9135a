import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import type { Problem } from '@arethetypeswrong/core'

/**
 * Accepts the findings that follow from publishing only ESM. CommonJS can require ESM since Node 20.19, and
 * TypeScript's node10 resolution sees only the main entry point.
 */
const intended = (problem: Problem): boolean =>
  problem.kind === 'CJSResolvesToESM' || (problem.kind === 'NoResolution' && problem.resolutionKind === 'node10')

/** Returns the findings of publint and Are the types wrong? for a tarball. */
export async function packingErrors(tarball: Uint8Array): Promise<readonly string[]> {
  const { messages, pkg } = await publint({ pack: { tarball: new Uint8Array(tarball).buffer }, strict: true })
  const found = messages.map(message => formatMessage(message, pkg, { color: false }) ?? message.code)
  const checked = await checkPackage(createPackageFromTarballData(tarball), {
    // These entry points are for the program, and must not resolve.
    excludeEntrypoints: ['./cli', './internal/cli']
  })
  // The program has no types.
  const problems = checked.types === false ? [] : checked.problems.filter(problem => !intended(problem))
  return [...found, ...problems.map(problem => JSON.stringify(problem))]
}
