import type { OptionKind } from '@cephwire/internal'

/** Imports a module that its package does not export. The path is computed, since it lies outside this project. */
const internal = <T>(path: string): Promise<T> =>
  import(new URL(`../../../${path}`, import.meta.url).href) as Promise<T>

/** Flag aliases that parseCephArgs() accepts, mapped to their option names. */
export const { aliases } = await internal<{ aliases: Readonly<Record<string, string>> }>(
  'mon-client/src/config/ceph-args.ts'
)

export const { loadOptions } = await internal<{ loadOptions: () => Promise<ReadonlyMap<string, unknown>> }>(
  'mon-client/src/config/option-names.ts'
)

export const { optionKinds: radosOptionKinds } = await internal<{ optionKinds: Readonly<Record<string, OptionKind>> }>(
  'rados/src/rados.ts'
)
