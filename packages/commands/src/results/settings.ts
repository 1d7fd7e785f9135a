/** JSON output of `ceph auth ls`. */
export interface AuthList {
  auth_dump: {
    entity: string
    key: string
    /** Caps by service, such as `{ mon: 'allow r' }`. */
    caps: Record<string, string>
  }[]
}

/** Config option entry in the output of `ceph config dump`. */
export interface ConfigEntry {
  /** Config section, such as `global`, `osd` or `client.x`. */
  section: string
  name: string
  value: string
  level: string
  can_update_at_runtime: boolean
  mask: string
}
