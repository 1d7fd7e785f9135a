/* Types shared by the JSON output of several commands. Field names are Ceph's. */

/** Entity address as JSON, such as `{ type: 'v2', addr: '10.0.0.1:3300', nonce: 0 }`. */
export interface Address {
  type: string
  addr: string
  nonce: number
}

/** JSON form of `entity_addrvec_t`: all addresses of one daemon. */
export interface AddressVector {
  addrvec: Address[]
}

/** Version and host metadata that every daemon reports. All values are strings, including numeric ones. */
export interface HostMetadata {
  arch: string
  ceph_release: string
  ceph_version: string
  ceph_version_short: string
  /** This and the next four fields are present only for a daemon in a container. */
  container_name?: string
  container_image?: string
  container_hostname?: string
  pod_name?: string
  pod_namespace?: string
  /** Absent if /proc/cpuinfo has no model name, as on ARM. */
  cpu?: string
  distro: string
  distro_description: string
  /** Version of the Linux distribution. Some distributions do not report it. */
  distro_version?: string
  hostname: string
  kernel_description: string
  kernel_version: string
  mem_swap_kb: string
  mem_total_kb: string
  os: string
}

/** JSON form of Ceph's `CompatSet`: the feature names of a file system or an MDS, by feature number. */
export interface CompatSet {
  compat: Record<string, string>
  ro_compat: Record<string, string>
  incompat: Record<string, string>
}
