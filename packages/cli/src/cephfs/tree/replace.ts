/*
  Atomic replacement of one file: the new file gets its name only when it is complete
*/
import { CephError } from '@cephwire/codec'
import { isError } from '@cephwire/codec/internal'
import { forEachConcurrent, toBuffer, withoutZeroBlocks } from '@cephwire/internal'
import { temporaryName } from '@cephwire/internal/tasks'
import { joinPath } from './file-system.js'
import type { Extent, FileSystem, NewFile, Times } from './file-system.js'

/** Number of writes in flight for one file. */
const WRITE_CONCURRENCY = 4
const LEFTOVER = '. Temporary files may be left: remove them, as with cephwire cephfs rm '

/** Location of a file that is about to be written. */
export interface Target {
  readonly fs: FileSystem
  readonly directory: string
  readonly path: string
}

export interface Content {
  /** Permission bits, before the umask. */
  readonly mode: number
  /** Sets the owner and the permissions of the complete file, which still has its temporary path. */
  readonly protect?: (file: NewFile, temporary: string) => Promise<void>
  readonly extents: AsyncIterable<Extent>
  /** Called after the last extent. Returns the size and the times of the file, or throws to discard it. */
  readonly finish: () => Promise<{ readonly size: number; readonly times?: Times }>
  /** Whether an old file is replaced, in which case the new file is flushed to disk first. */
  readonly replaces: boolean
}

/** Writes a file under a temporary name and renames it. After an error or an abort, the old file is unchanged. */
export function replaceFile(target: Target, content: Content, signal: AbortSignal): Promise<void> {
  const { fs } = target
  return replaceWith(target, async temporary => {
    const file = await fs.create(temporary, content.mode)
    let times: Times | undefined
    try {
      let end = 0
      const write = (extent: Extent): Promise<void> => {
        end = extent.offset + extent.data.length
        return file.write(extent)
      }
      await forEachConcurrent(withoutZeros(content.extents, signal), write, WRITE_CONCURRENCY)
      // An interrupted stdin looks like one that has ended.
      signal.throwIfAborted()
      const result = await content.finish()
      times = result.times
      if (end < result.size) await file.truncate(result.size)
      await content.protect?.(file, temporary)
      if (content.replaces) await file.sync()
    } catch (error) {
      await file.close().catch(() => undefined)
      throw error
    }
    await file.close()
    // Closing may write, so the time is set afterwards.
    if (times !== undefined) await fs.setTimes(temporary, times)
  })
}

/** Calls `create` with a temporary path beside the target, and renames that path to the target. */
export async function replaceWith(
  { fs, directory, path }: Target,
  create: (temporary: string) => Promise<void>
): Promise<void> {
  const temporary = joinPath(directory, temporaryName())
  try {
    await create(temporary).catch((error: unknown) => {
      // The user knows the file by its final name.
      if (isError(error) && error.message.includes(temporary)) error.message = error.message.split(temporary).join(path)
      throw error
    })
    await fs.rename(temporary, path)
  } catch (error) {
    await fs.unlink(temporary).catch((failure: unknown) => {
      // After a timeout or an eviction, the temporary file stays, and the error says so. Many copies can fail with the
      // same error object, so only the first adds its file to the message.
      const isLeft = failure instanceof CephError && failure.code.startsWith('ERR_')
      if (isLeft && error instanceof CephError && !error.message.includes(LEFTOVER))
        error.message += LEFTOVER + temporary
    })
    throw error
  }
}

/** Splits extents at blocks of zeros, and leaves those blocks out. */
async function* withoutZeros(
  extents: AsyncIterable<Extent>,
  signal: AbortSignal
): AsyncGenerator<Extent, void, undefined> {
  for await (const { offset, data } of extents) {
    signal.throwIfAborted()
    yield* withoutZeroBlocks(offset, toBuffer(data))
  }
}
