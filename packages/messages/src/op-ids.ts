/*
  Request IDs and object versions                src/osd/osd_types.h
*/
import { entityNameCodec } from '@cephwire/codec'
import { record, s32, u32, u64, versioned } from '@cephwire/codec/struct'

/**
 * Codec for `osd_reqid_t`, the unique ID of an OSD request. An MOSDOp carries this ID only if it is sent on behalf of
 * another client.
 */
export const osdReqidCodec = versioned({ v: 2, compat: 2 }, { name: entityNameCodec, tid: u64, inc: s32 })

/** Codec for `eversion_t`: the version number of a write and the osdmap epoch in which it was made. */
export const eversionCodec = record({ version: u64, epoch: u32 })
