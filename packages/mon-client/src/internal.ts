/// <reference types="node" preserve="true" />
// For the other packages of Cephwire. Not part of the public API.
import type { Connection, LosslessSession } from '@cephwire/messenger'
import type { WaitOptions } from './call-options.js'
import type { MonClient } from './client.js'
import type { CephOptions } from './config/ceph-options.js'
import type { ConnectToOptions } from './daemons/connection.js'
import type { ConnectToMdsOptions, MdsTarget } from './daemons/mds.js'
import type { OsdMapUpdate } from './subscriptions/decoded-maps.js'
import type { EncodedOsdMaps } from './subscriptions/maps.js'

// The published types of MonClient, ConnectToOptions, CephOptions and OsdMapUpdate omit the following members, and their sources document them.

export const connectToMds = (mon: MonClient, mds: MdsTarget, options?: ConnectToMdsOptions): Promise<LosslessSession> =>
  mon.connectToMds(mds, options)

export const connectToOsd = (
  mon: MonClient,
  osd: number,
  options: ConnectToOptions & { readonly keepaliveFactor: () => number }
): Promise<Connection> => mon.connectTo(`osd.${osd}`, options)

export const getOsdMapEpochInBackground = async (mon: MonClient, options: WaitOptions): Promise<number> =>
  (await mon.getVersionInBackground('osdmap', options)).newest

export const sharedEpochsOf = (update: OsdMapUpdate): EncodedOsdMaps => update.shared

export const unsupportedOptionError = (options: CephOptions, name: string, advice: string): Error =>
  options.refusal(name, advice)

export { inheritOptions } from './connect.js'
export { monClientOptionKinds } from './options.js'
export type { AuthMethodName } from './config/resolve-config.js'
export { loadOptionTable } from './config/option-names.js'
export type { OptionRow } from './config/option-table.js'
export { CephConf, parseCephConf } from './config/ceph-conf.js'
export { parseCephArgs, splitCephArgs } from './config/ceph-args.js'
export type { ConfigOverride } from './config/ceph-args.js'
export { resolveMonitors } from './config/resolve-monitors.js'
export type { DnsSrvOptions } from './config/resolve-monitors.js'
export { loadCredentials } from './config/credentials.js'
export type { Credentials } from './config/credentials.js'
export { addrFor } from './session/targets.js'
export { parseCephJson } from './json.js'
