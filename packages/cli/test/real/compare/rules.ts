/** Normalization rules that mask volatile output before comparison. Each command lists the rules that it needs. */
export const rules = {
  /** Masks pool ids, which depend on creation order. */
  poolId: text => text.replace(/(?<=pool )\d+/g, 'N'),
  /** Masks CRUSH bucket ids, which depend on creation order. */
  bucketId: text => text.replace(/(?<=item id )-\d+/g, 'N'),
  /** Masks timestamps. */
  time: text => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+[+-]\d{4}/g, 'TIME'),
  /** Masks ages and uptimes. */
  age: text => text.replace(/(?<=\b(?:age|since) )\d\w*|(?<="(?:quorum_age|uptime)": ?)\d+/g, 'N'),
  /** Masks an age in a table column, including the padding that depends on it. */
  ageColumn: text => text.replace(/ +\d+[smhd] +/g, ' N '),
  /** Masks the list of connected clients, which includes the programs under test. */
  clients: text => text.replace(/(?<="client": \[)[^\]]*/g, ''),
  /** Masks randomly generated cephx keys. */
  secret: text => text.replace(/(?<=key(?:": "| = ))[\w+/]{20,}=*/g, 'KEY')
} as const satisfies Readonly<Record<string, (text: string) => string>>
export type RuleName = keyof typeof rules
