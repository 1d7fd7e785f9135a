const PER_LINE = 16

/**
 * Formats bytes like `buffer::list::hexdump()` in src/common/buffer.cc: offset, hex and ASCII. A run of all-zero lines
 * is printed as its first line followed by `*`.
 */
export function hexdump(bytes: Uint8Array): string {
  const lines: string[] = []
  let wereZeros = false
  for (let at = 0; at < bytes.length; at += PER_LINE) {
    const row = bytes.subarray(at, at + PER_LINE)
    const areZeros = at + PER_LINE < bytes.length && row.every(byte => byte === 0)
    if (!areZeros || !wereZeros) lines.push(lineOf(at, row))
    else if (lines.at(-1) !== '*') lines.push('*')
    wereZeros = areZeros
  }
  if (bytes.length > 0) lines.push(offset(bytes.length))
  return lines.map(line => `${line}\n`).join('')
}

const offset = (at: number): string => at.toString(16).padStart(8, '0')

function lineOf(at: number, row: Uint8Array): string {
  const hex = Array.from(row, (byte, i) => `${i === PER_LINE / 2 ? ' ' : ''} ${byte.toString(16).padStart(2, '0')}`)
  const text = Array.from(row, byte => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.'))
  return `${offset(at)} ${hex.join('').padEnd(3 * PER_LINE + 1)}  |${text.join('')}|`
}
