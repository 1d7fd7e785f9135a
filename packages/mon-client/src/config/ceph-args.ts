import { ConfigError } from '../errors.js'

/*
  Options of Ceph's command lines            src/common/ceph_argparse.cc ceph_argparse_early_args(),
                                             src/common/config.cc parse_argv(), parse_option()
*/

/** One option, and where it was given. */
export interface ConfigOverride {
  /** Ceph's name with underscores; `conf`, `cluster`, `name` and `id` are no options of a file. */
  readonly option: string
  readonly value: string
  /** For messages: `CEPH_ARGS`, `command line`. */
  readonly source: string
}

export interface ParsedCephArgs {
  /** In the order given: of two for one option the later counts. */
  readonly overrides: readonly ConfigOverride[]
  /** The other words in order, including `--` and everything after it. */
  readonly rest: readonly string[]
}

export interface CephArgsOptions {
  /** For messages and for `sources`. Default: `command line`. */
  readonly source?: string
  /** Whether `--name` is an option of the configuration. Default: by Ceph's names of options and their prefixes. */
  readonly isOption?: (name: string) => boolean
}

/** The words of CEPH_ARGS: there is no quoting. */
export function splitCephArgs(text: string): readonly string[] {
  return text.split(/\s+/).filter(word => word !== '')
}

/** `-i` is not among them: to a client it is the input file. */
const aliases: Readonly<Record<string, string>> = {
  '-c': 'conf',
  '--conf': 'conf',
  '--cluster': 'cluster',
  '-n': 'name',
  '--name': 'name',
  '--id': 'id',
  '--user': 'id',
  '-m': 'mon_host',
  '--mon_host': 'mon_host',
  '-k': 'keyring',
  '--keyring': 'keyring',
  '-K': 'keyfile',
  '--keyfile': 'keyfile',
  '-M': 'monmap',
  '--monmap': 'monmap',
  '--bind': 'public_addr'
}

/** Words that need no value and set an option. */
const switches: Readonly<Record<string, readonly [option: string, value: string]>> = {
  '--no_config_file': ['no_config_file', 'true'],
  '--no_mon_config': ['no_mon_config', 'true'],
  '--mon_config': ['no_mon_config', 'false']
}

/**
 * Picks the options of the configuration out of a command line. Dashes and underscores in their names are equal; a value
 * follows after `=` or as the next word.
 *
 * @throws ConfigError when an option has no value
 */
export function parseCephArgs(args: readonly string[], options: CephArgsOptions = {}): ParsedCephArgs {
  const { source = 'command line', isOption = isConfigOption } = options
  const overrides: ConfigOverride[] = []
  const rest: string[] = []
  for (let i = 0; i < args.length; i++) {
    const word = args[i]!
    if (word === '--') {
      rest.push(...args.slice(i))
      break
    }
    const parsed = parseWord(word, isOption)
    if (parsed === undefined) {
      rest.push(word)
      continue
    }
    const { option } = parsed
    const next = args[i + 1]
    let { value } = parsed
    if (value === undefined && isFlagOption(option)) {
      const follows = next !== undefined && TRUTHS.has(next)
      value = follows ? next : 'true'
      if (follows) i++
    } else if (value === undefined) {
      if (next === undefined) throw new ConfigError(`Option ${word} needs a value (${source})`, { option })
      value = next
      i++
    }
    overrides.push({ option, value, source })
  }
  return { overrides, rest }
}

const TRUTHS: ReadonlySet<string> = new Set(['true', 'false', '1', '0'])

interface ParsedWord {
  readonly option: string
  /** Absent when it is the next word, or needs none. */
  readonly value?: string
}

function parseWord(word: string, isOption: (name: string) => boolean): ParsedWord | undefined {
  const equals = word.indexOf('=')
  const end = equals === -1 ? word.length : equals
  const name = word.slice(0, 2) + word.slice(2, end).replaceAll('-', '_')
  const value = equals === -1 ? {} : { value: word.slice(equals + 1) }
  const alias = Object.hasOwn(aliases, name) ? aliases[name] : undefined
  if (alias !== undefined) return { option: alias, ...value }
  if (equals === -1 && Object.hasOwn(switches, name)) return { option: switches[name]![0], value: switches[name]![1] }
  if (!name.startsWith('--')) return undefined
  const option = name.slice(2)
  if (equals === -1 && option.startsWith('no_') && isFlagOption(option.slice(3))) {
    return { option: option.slice(3), value: 'false' }
  }
  return isOption(option) ? { option, ...value } : undefined
}

/*
  Names of options, as far as a client of the monitors must tell them from words of a command
                                             src/common/options/global.yaml.in
*/

/** Options without one of the prefixes below. */
const names: ReadonlySet<string> = new Set(
  `admin_socket admin_socket_mode chdir cluster_addr cluster_network crush_location daemonize fatal_signal_handlers fsid
  heartbeat_inject_failure host key keyfile keyring max_rotating_auth_attempts monmap no_config_file perf pid_file plugin_dir
  public_addr public_network rotating_keys_bootstrap_timeout rotating_keys_renewal_timeout run_dir setgroup setuser
  setuser_match_path thp`.split(/\s+/)
)

/** What begins with one of these is an option, unless it is among the arguments below. */
const prefixes = 'auth_ cephx_ client_ clog_ compressor_ crush_ debug_ err_ jaeger_ journaler_ leveldb_ librados_ log_ \
mds_ mgr_ mon_ ms_ objecter_ osd_ osdc_ rados_ rbd_ rgw_ rocksdb_ bluestore_ bluefs_ bdev_ filestore_ journal_'.split(
  ' '
)

/** Arguments of commands that only look like options. A test compares them with what real clusters describe. */
const commandArguments: ReadonlySet<string> = new Set(
  `auth_id auth_mode auth_protocol cephx_key client_addr client_id client_ip client_name crush_bucket crush_rule mds_rank
  osd_id`.split(/\s+/)
)

/** Options that need no value: `--log-to-stderr`, `--no-log-to-stderr`. */
const flags: ReadonlySet<string> = new Set(
  `auth_allow_insecure_global_id_reclaim auth_debug auth_expose_insecure_global_id_reclaim cephx_cluster_require_signatures
  cephx_require_signatures cephx_service_require_signatures cephx_sign_messages client_check_pool_perm client_quota_df
  clog_to_monitors clog_to_syslog daemonize err_to_graylog err_to_journald err_to_stderr err_to_syslog
  fatal_signal_handlers log_coarse_timestamps log_flush_on_exit log_to_file log_to_graylog log_to_journald log_to_stderr
  log_to_syslog mon_client_hunt_on_resend ms_bind_before_connect ms_bind_ipv4 ms_bind_ipv6 ms_bind_msgr1 ms_bind_msgr2
  ms_bind_prefer_ipv4 ms_compress_secure ms_crc_data ms_crc_header ms_die_on_bad_msg ms_die_on_bug
  ms_die_on_old_message ms_die_on_skipped_message ms_die_on_unhandled_msg ms_dump_on_send ms_learn_addr_from_peer
  ms_tcp_nodelay objecter_retry_writes_after_first_reply perf rados_tracing thp`.split(/\s+/)
)

/** Whether this is an option of Ceph's configuration. Options that only daemons know are recognized by their prefix. */
function isConfigOption(name: string): boolean {
  return names.has(name) || (prefixes.some(prefix => name.startsWith(prefix)) && !commandArguments.has(name))
}

/** Whether an option is true or false. */
function isFlagOption(name: string): boolean {
  return flags.has(name)
}
