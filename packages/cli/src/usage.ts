const synopsis = `cephwire [FLAGS] COMMAND...
       cephwire [FLAGS] doctor [-f plain|json|json-pretty]
       cephwire [FLAGS] top
       cephwire [FLAGS] serve [--listen [ADDRESS:]PORT | --port PORT] [--hosts NAME,...]
       cephwire [FLAGS] mcp
       cephwire [FLAGS] watch [-f plain|json] [--count N] WHAT
       cephwire rados [-p POOL] [FLAGS] COMMAND...
       cephwire rbd [FLAGS] COMMAND...
       cephwire decode [--check | --explain] TYPE FILE... | decode --list | decode --pcap FILE [-f plain|json]
       cephwire osdmap diff [-f plain|json] FILE FILE
       cephwire completion bash|zsh|fish
       cephwire test-monitor [--monitors N] [--osds N] [--dir DIR] [--listen [ADDRESS:]PORT | --port PORT]
                             [--empty] [--auth cephx|none] [--key-type aes|aes256k]`

const text = `usage: ${synopsis}

The ceph command, over the network only. COMMAND is a command of the cluster, either as words, such as
"osd pool create data 32", or as JSON, such as '{"prefix": "status"}'.

  -c, --conf FILE            ceph.conf
  -n, --name TYPE.ID         name of this client; default client.admin
      --id, --user ID        the same for clients: client.ID
  -k, --keyring FILE         keyring
  -K, --keyfile FILE         a file that contains only the key
      --key KEY              the key itself; other users of this host can see it
  -m, --mon-host ADDRESSES   the monitors, as in mon_host
      --cluster NAME         name of the cluster, used to find its files
      --ms-mode MODE         legacy (msgr1), crc, secure, prefer-crc, prefer-secure
      --connect-timeout N    seconds
      --proxy URL            connect through socks5://HOST:PORT, as of "ssh -D"; default ALL_PROXY; none for direct
      --OPTION VALUE         any option of ceph.conf
  -f, --format FORMAT        plain, json, json-pretty, xml, xml-pretty, yaml
  -i, --in-file FILE         input for the command; - for stdin
  -o, --out-file FILE        file for the output; - for stdout
      --setuser, --setgroup  owner of that file
      --daemon-output-file FILE  file on the daemon's host where the daemon writes the output
  -s, --status               the same as the command status
  -w, --watch                print the status, then the cluster log as it grows
  -W, --watch-channel NAME   the same for one channel of the log, such as cluster, audit, cephadm; * for all
      --watch-debug          the same from this level on; also --watch-info (the default), -sec, -warn, -error
  -p, --period SECONDS       interval of commands that repeat, such as iostat; default 1
      --block                wait until osd scrub or osd deep-scrub has finished
      --admin-daemon PATH    send COMMAND to the daemon with this socket
      --verbose, --concise   print each command that is sent, or not
  -v, --version
  -h, --help                 print this and the commands of the cluster that start with COMMAND

Without COMMAND, cephwire reads commands from stdin, one a line. At a terminal it shows a prompt; q, quit, exit or ^D
leaves it.

CEPH_CONF, CEPH_KEYRING and CEPH_ARGS work as for ceph. So do exit codes: 0 for success, 1 without a session, 13 when
the cluster refuses the credentials, otherwise the errno that the cluster returns.

  doctor                     find out why the cluster cannot be reached and what to do; exits with 1 if a check fails
  tell TARGET WORDS          send a command to osd.0, mon.a, mgr, mds.x, a placement group, or all of a type: osd.*;
                             "tell TARGET help" lists the commands
  ping mon.ID                print the state of a monitor; mon.* for all
  daemon PATH|TYPE.ID WORDS  send a command to a daemon on this host through its admin socket; help lists the commands
  daemonperf PATH|TYPE.ID [list] [PATTERNS] [PRIORITY] [INTERVAL [COUNT]]
                             print the counters of such a daemon, a line for each interval
  top                        show the cluster on the whole screen, always up to date; q quits, ? shows the keys. Without a
                             terminal, print a line for each change
  serve                      serve a live page of the cluster, and /metrics for Prometheus, at http://127.0.0.1:9284 until ^C.
                             Needs the caps mon 'allow r'. --hosts adds names by which browsers may reach it
  mcp                        show the cluster to an assistant, which starts this as a server of the Model Context Protocol.
                             It only reads, and shows no secrets
  watch                      print a line for each change that the monitors report, until ^C or after N changes; WHAT is
                             health, osdmap, monmap (with the quorum), mgrmap, fsmap, servicemap, config (of this client),
                             kv:PREFIX (of config-key) or log [debug|info|sec|warn|error]
  rados                      read and write objects, as the rados command does: ls, get, put, stat, bench and others. It has
                             flags of its own: "cephwire rados --help" lists them
  rbd                        read block images, as the rbd command does: ls, info, du, diff, export, export-diff and others.
                             "cephwire rbd --help" lists them
  decode                     print encoded objects as JSON; FILE can be - for stdin. --list prints the types. --check
                             encodes the object again and compares the bytes. --explain prints each field with its offset
                             and bytes. --pcap reads a network capture (pcap, pcapng) and prints a line for each frame
  osdmap diff                print the differences between two files of "ceph osd getmap"
  completion                 print a script that adds completion to a shell
  test-monitor               run monitors in this process, for tests: writes ceph.conf and a keyring into DIR, prints a
                             line of JSON when they are ready, and stops at ^C
`

/** The help text, and its first lines. */
export const usage = { synopsis, text } as const
