import { appendFileSync } from 'node:fs'

/** Records a measurement for the table of `npm run reliability`. Does nothing in other runs. */
export function measured(figure: string): void {
  const file = process.env['CEPHWIRE_MEASURED']
  if (file !== undefined && file !== '') appendFileSync(file, `${figure}\n`)
}
