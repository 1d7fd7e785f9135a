/** JSON output of `ceph auth ls`. */
export interface AuthList {
  auth_dump: AuthEntry[]
}

/** Entity in the output of `ceph auth get`, `auth get-or-create` and `auth ls`. */
export interface AuthEntry extends AuthKey {
  entity: string
  /** Key that replaces `key` at its first use, from `auth get-or-create-pending`. Present since Reef. */
  pending_key?: string
  /** Caps by service, such as `{ mon: 'allow r' }`. */
  caps: Record<string, string>
}

/** JSON output of `ceph auth get-key`. */
export interface AuthKey {
  /** Secret key in base64. */
  key: string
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
