import { entityAddrCodec, utimeCodec } from '@cephwire/codec'
import { formatSockaddr, pick, withOwnJson } from '@cephwire/codec/internal'
import { byteString, like, map, since, struct, u32, u64 } from '@cephwire/codec/struct'
import type { Json, Value } from '@cephwire/codec/struct'

const daemon = struct(
  { v: 2, compat: 1 },
  {
    /** global_id of the service daemon. */
    gid: u64,
    addr: like(entityAddrCodec, { json: addr => `${formatSockaddr(addr)}/${addr.nonce}` }),
    /** Servicemap epoch in which the daemon registered. */
    startEpoch: u32,
    startStamp: utimeCodec,
    /** Metadata that the daemon reported when it registered, such as `hostname` and `ceph_version`. */
    metadata: map(byteString, byteString),
    /** Status of the daemon's tasks, keyed by task name. Empty before struct_v 2. */
    taskStatus: since(2, map(byteString, byteString))
  }
)

/** Codec for one daemon of a service: `ServiceMap::Daemon` in src/mgr/ServiceMap.cc. */
export const serviceDaemonCodec = withOwnJson(
  like(daemon, {
    json: value => pick(daemon.json(value), 'start_epoch', 'start_stamp', 'gid', 'addr', 'metadata', 'task_status')
  })
)
export type ServiceDaemon = Value<typeof serviceDaemonCodec>
/** JSON form of one daemon of a service. */
export type ServiceDaemonJson = Json<typeof serviceDaemonCodec>

/** A service in the output of `ceph service dump -f json`. Ceph prints `summary` inside `daemons`. */
export interface ServiceJson {
  readonly daemons: Readonly<Record<string, ServiceDaemonJson | string>>
}

const service = struct(
  { v: 1, compat: 1 },
  {
    /** Daemons of the service, keyed by name. */
    daemons: map(byteString, serviceDaemonCodec),
    /** Status line for `ceph -s`. If empty, Ceph prints the number of daemons. */
    summary: byteString
  }
)

/** Codec for `ServiceMap::Service`: all daemons of one service, such as the `rgw` gateways. */
export const serviceCodec = withOwnJson(
  like(service, {
    json(value): ServiceJson {
      const { daemons, summary } = service.json(value)
      return { daemons: { summary, ...daemons } }
    }
  })
)

/**
 * Codec for the ServiceMap, which lists external daemons, such as radosgw, that have registered with the manager.
 *
 * A decoded map re-encodes byte for byte, including fields that newer releases appended.
 */
export const serviceMapCodec = withOwnJson(
  struct(
    { v: 1, compat: 1 },
    {
      epoch: u32,
      modified: utimeCodec,
      /** Services, keyed by a name such as `rgw`. */
      services: map(byteString, serviceCodec)
    }
  )
)
/** Services that have registered with the manager, and their daemons. */
export type ServiceMap = Value<typeof serviceMapCodec>

/** Converts a ServiceMap to JSON as `ceph service dump -f json` prints it, with the same keys and order. */
export const serviceMapToJson = serviceMapCodec.json
