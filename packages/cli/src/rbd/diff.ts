import { withErrorPrefix } from '../tool-error.js'
import { printResult, openImage } from './context.js'
import { textTable } from './text.js'
import type { RbdContext } from './context.js'

/** Runs `rbd diff IMAGE[@SNAP]`, which lists the allocated extents, or those changed since `--from-snap`. */
export async function diff(context: RbdContext): Promise<void> {
  const { flags, op } = context
  const image = await openImage(context)
  const options = { ...op, from: flags.fromSnap, wholeObject: flags.wholeObject, fastDiff: flags.wholeObject }
  const listed = (async () => {
    const found: { readonly offset: number; readonly length: number; readonly exists: string }[] = []
    for await (const { offset, length, exists } of image.diff(options)) {
      found.push({ offset, length, exists: String(exists) })
    }
    return found
  })()
  const extents = await withErrorPrefix('rbd: diff error', listed)
  const rows = extents.map(({ offset, length, exists }) => [
    String(offset),
    String(length),
    exists === 'true' ? 'data' : 'zero'
  ])
  await printResult(
    context,
    () => extents,
    () => textTable([['Offset'], ['Length'], ['Type']], rows)
  )
}
