/** Formats a local time like ctime(3): `Thu Dec 24 21:29:18 2026`. */
export function formatTime(time: Date): string {
  const [weekday, month, day = '', year] = time.toString().split(' ')
  return [weekday, month, day.replace(/^0/, ' '), time.toTimeString().slice(0, 8), year].join(' ')
}
