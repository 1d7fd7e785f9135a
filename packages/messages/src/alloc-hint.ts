/** Flags of CEPH_OSD_OP_SETALLOCHINT (`CEPH_OSD_ALLOC_HINT_FLAG_*`). */
export const AllocHintFlag = {
  SequentialWrite: 1,
  RandomWrite: 2,
  SequentialRead: 4,
  RandomRead: 8,
  AppendOnly: 16,
  Immutable: 32,
  ShortLived: 64,
  LongLived: 128,
  Compressible: 256,
  Incompressible: 512,
  Log: 1024
} as const
