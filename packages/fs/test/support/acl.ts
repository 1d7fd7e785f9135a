export const ACCESS = 'system.posix_acl_access'
export const DEFAULT = 'system.posix_acl_default'

const TAGS: Readonly<Record<string, readonly number[]>> = { u: [1, 2], g: [4, 8], m: [16], o: [32] }

/** Returns the xattr for entries such as `u::7 g::5 g:4000:7 m::7 o::0`, in the order in which they are given. */
export function aclOf(text: string): Buffer {
  const entries = text.split(' ').filter(entry => entry !== '')
  const value = Buffer.alloc(4 + 8 * entries.length)
  value.writeUInt32LE(2)
  for (const [i, entry] of entries.entries()) {
    const [tag = '', id = '', perm = ''] = entry.split(':')
    value.writeUInt16LE(TAGS[tag]![id === '' ? 0 : 1]!, 4 + 8 * i)
    value.writeUInt16LE(Number(perm), 6 + 8 * i)
    value.writeUInt32LE(id === '' ? 0xffff_ffff : Number(id), 8 + 8 * i)
  }
  return value
}
