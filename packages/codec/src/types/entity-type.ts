/** Types of daemons and clients: CEPH_ENTITY_TYPE_* in src/include/msgr.h. */
export const EntityType = { Mon: 0x01, Mds: 0x02, Osd: 0x04, Client: 0x08, Mgr: 0x10, Auth: 0x20 } as const
export type EntityType = (typeof EntityType)[keyof typeof EntityType]

const names: ReadonlyMap<number, string> = new Map(
  Object.entries(EntityType).map(([name, type]) => [type, name.toLowerCase()])
)

/** Returns the name of an entity type, such as `mon`, or `unknown(N)`. Counterpart of `ceph_entity_type_name()`. */
export function entityTypeName(type: number): string {
  return names.get(type) ?? `unknown(${type})`
}

/** Returns the entity type for a name such as `osd`, or undefined if the name is unknown. */
export function parseEntityType(name: string): EntityType | undefined {
  return Object.entries(EntityType).find(([key]) => key.toLowerCase() === name)?.[1]
}
