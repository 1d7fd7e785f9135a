/// <reference types="node" preserve="true" />
/** Export and import of CephFS trees as tar archives that keep owners, modes, times, links, xattrs, ACLs and holes. */
export { exportTar } from './export.js'
export type { ExportTarOptions } from './export.js'
export { importTar } from './import.js'
export type { ImportTarOptions } from './import.js'
export { ArchiveError } from './format.js'
export type { TarOptions } from './format.js'
export type { LookUpId } from './acl-text.js'
