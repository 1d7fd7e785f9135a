/** What `cephwire rados --help` prints. */
export const radosUsage = `usage: cephwire rados [FLAGS] COMMAND...

The rados command: objects in the pools of the cluster. A FILE can be - for stdin or stdout.

  lspools                    names of the pools
  df                         what the pools hold; -p for one of them
  ls                         objects; --all for those of all namespaces, --pgid PGID for those of a placement group
  get OBJECT FILE            read an object into a file
  put OBJECT FILE            replace an object by a file; with --offset N, write into it
  append OBJECT FILE         add a file at the end
  truncate OBJECT SIZE       cut an object, or fill it up with zeros
  create OBJECT              make an empty object; fails if it exists
  touch OBJECT [SECONDS]     the same without failing, and set the time of the last change
  rm OBJECT...               remove objects
  cp OBJECT [TARGET]         copy; to --target-pool, --target-nspace, --target-locator
  stat OBJECT                size and time of the last change; stat2 with microseconds
  mapext OBJECT              where an object has data: offset and length, in hexadecimal
  set-alloc-hint OBJECT SIZE WRITESIZE
                             say how large an object and its writes will be
  listxattr OBJECT           attributes; also getxattr OBJECT NAME, setxattr OBJECT NAME [VALUE], rmxattr OBJECT NAME
  listomapkeys OBJECT        the omap; also listomapvals OBJECT, getomapval OBJECT KEY [FILE],
                             setomapval OBJECT KEY [VALUE], rmomapkey OBJECT KEY, clearomap OBJECT...,
                             getomapheader OBJECT [FILE], setomapheader OBJECT VALUE
  watch OBJECT               print what others notify, until ^C; also notify OBJECT MESSAGE, listwatchers OBJECT
  lock list OBJECT           locks of an object; also lock info OBJECT NAME, lock get OBJECT NAME,
                             lock break OBJECT NAME LOCKER; --lock-cookie, --lock-tag, --lock-description,
                             --lock-duration SECONDS, --lock-type exclusive|shared
  lssnap                     snapshots of the pool; also mksnap SNAP, rmsnap SNAP
  listsnaps OBJECT           what is kept of an object; also rollback OBJECT SNAP
  export [FILE]              write all objects of the pool, as they are now, into a file of rados' own format
  import FILE                read such a file; --no-overwrite keeps objects that exist, --dry-run only says what would be done
  bench SECONDS write|seq|rand
                             measure the speed; -t operations at a time (16), -b bytes of each (4M), -O bytes of an object,
                             --max-objects N, --run-name NAME, --no-verify, --no-hints, --show-time. write fills objects, or
                             what --write-object, --write-omap and --write-xattr say; --reuse-bench takes those of the last
                             run. seq and rand read what write --no-cleanup has left; with --omap they list omaps:
                             --omap-read-start-after KEY, --omap-read-filter-prefix PREFIX, --omap-read-max-return N
  cleanup                    remove what bench has left; --run-name NAME, --prefix PREFIX
  cppool POOL TARGET         copy all objects of a pool into another one; snapshots stay behind
  list-inconsistent-pg POOL  placement groups in which a scrub has found errors; then list-inconsistent-obj PGID
                             and list-inconsistent-snapset PGID say which
  purge POOL                 remove all objects of a pool; needs --yes-i-really-really-mean-it

  -p, --pool POOL            the pool; most commands need it
  -C, --create               make the pool first
  -N, --namespace NAME       the namespace of the objects
      --object-locator KEY   the locator of the objects
  -s, --snap SNAP            read from this snapshot of the pool; -S, --snapid NUMBER by its number
  -f, --format FORMAT        plain, json, json-pretty, xml, xml-pretty; for df, ls, listsnaps, lock, list-inconsistent-* and bench
      --pretty-format        indent the JSON that lock and list-inconsistent-* print without --format
  -o, --output FILE          where ls writes to, and bench with --format
      --striper              large objects that are spread over many, in the format of libradosstriper; for ls, get, put,
                             append, truncate, rm, stat, stat2 and attributes
      --obj-name-file FILE   take OBJECT from a file; --omap-key-file FILE for KEY, --input-file FILE for the VALUE of setomapval
                             and setomapheader
  -b, --block-size BYTES     bytes of one request of get, put and append

Flags for the connection are those of cephwire: -c, -n, --id, -k, -m, --ms-mode, --connect-timeout, --proxy
and options of ceph.conf.
An operation has 30 seconds; --rados-osd-op-timeout SECONDS changes that, and 0 waits forever. The exit code is 1 for errors.
`
