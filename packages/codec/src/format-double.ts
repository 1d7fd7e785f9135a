/** Formats a number with six significant digits, like a C++ ostream: `40.4939`, `0.00201392`, `9.1e-05`. */
export function formatDouble(value: number): string {
  if (value === 0 || !Number.isFinite(value)) return String(value)
  const [digits = '', power = '0'] = value.toExponential(5).split('e')
  const exponent = Number(power)
  if (exponent >= -4 && exponent < 6) return String(Number(value.toPrecision(6)))
  return `${Number(digits)}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`
}
