import { authEntityCodec, entityAddrCodec, entityAddrvecCodec, entityNameCodec, utimeCodec } from '@cephwire/codec'
import { before, byteString, convert, u16, u64, versioned } from '@cephwire/codec/struct'
import type { EntityAddr, EntityAddrvec } from '@cephwire/codec'
import type { Irregular, Value } from '@cephwire/codec/struct'

/** Severity levels of the cluster log (`clog_type` in src/common/ostream_temp.h). */
export const ClogType = { Debug: 0, Info: 1, Sec: 2, Warn: 3, Error: 4 } as const
export type ClogType = (typeof ClogType)[keyof typeof ClogType]

const tags: Readonly<Record<number, string>> = {
  [ClogType.Debug]: '[DBG]',
  [ClogType.Info]: '[INF]',
  [ClogType.Sec]: '[SEC]',
  [ClogType.Warn]: '[WRN]',
  [ClogType.Error]: '[ERR]'
}

/** Returns the tag that the cluster log prints for a severity level, such as `[WRN]`. */
export function logTag(prio: number): string {
  return tags[prio] ?? '[???]'
}

const singleAddr = convert(
  entityAddrCodec,
  (addr): EntityAddrvec => [addr],
  (addrs): EntityAddr => addrs[0] ?? entityAddrCodec.zero
)

/**
 * Custom field codecs for LogEntry before struct_v 5. Version 3 added the channel, and version 4 added the sender's
 * name after the channel.
 */
const nameAtTheEnd: Irregular = structV =>
  structV >= 5
    ? undefined
    : {
        name: { decode: () => authEntityCodec.zero, encode: () => undefined },
        channel: {
          decode(r, entry) {
            const channel = structV >= 3 ? r.byteString() : 'cluster'
            if (structV >= 4) entry['name'] = authEntityCodec.decode(r)
            return channel
          },
          encode: () => undefined
        }
      }

/** Codec for a cluster log entry (`LogEntry` in src/common/LogEntry.cc). */
export const logEntryCodec = versioned(
  { v: 5, compat: 5, compatV: 2, lenV: 2, irregular: nameAtTheEnd },
  {
    /** Auth entity of the sender, such as `client.admin`. Absent before struct_v 4. */
    name: authEntityCodec,
    /** Entity name of the sender: its type, and its rank or global_id. */
    rank: entityNameCodec,
    addrs: before(5, singleAddr, entityAddrvecCodec),
    stamp: utimeCodec,
    /** Per-sender sequence number. */
    seq: u64,
    /** Severity: a {@link ClogType}. Unknown values are preserved. */
    prio: u16,
    msg: byteString,
    /** Log channel: `cluster` or `audit`. */
    channel: byteString
  }
)
/** An entry of the cluster log. */
export type LogEntry = Value<typeof logEntryCodec>
