/** What `cephwire rbd --help` prints. */
export const rbdUsage = `usage: cephwire rbd [FLAGS] COMMAND...

The rbd command: block images in the pools of the cluster. An IMAGE is [POOL/[NAMESPACE/]]IMAGE[@SNAP], and the pool is
by default the option rbd_default_pool, or else rbd.

  ls [POOL[/NAMESPACE]]      images; -l with their sizes, snapshots, parents and locks
  info IMAGE                 what its header says
  status IMAGE               who has it open
  du [IMAGE]                 the room that images and their snapshots take; --from-snap SNAP only of later ones, --exact counts
                             bytes, not whole objects
  diff IMAGE                 where it has data; --from-snap SNAP what has changed since then, --whole-object in whole objects
  export IMAGE FILE          write the content into a file, or to stdout for -; --export-format 2 with all snapshots
  export-diff IMAGE FILE     write what "rbd import-diff" reads: all, or with --from-snap SNAP what has changed since then
  children IMAGE             its clones; -a with those in the trash
  create IMAGE --size SIZE   make an image: 500M, 10G; also --object-size, --stripe-unit, --stripe-count, --data-pool,
                             --image-feature layering,exclusive-lock,...
  resize IMAGE --size SIZE   make it larger
  clone IMAGE@SNAP IMAGE     make an image that begins as a snapshot
  snap create IMAGE@SNAP     take a snapshot; --skip-quiesce runs no quiesce hooks, --ignore-quiesce-error ignores their failure
  snap protect IMAGE@SNAP    keep it from being removed
  snap ls IMAGE              the snapshots of an image
  trash ls [POOL]            images that were removed, and can be had back; -l with times, -a also those that no user has removed
  namespace ls [POOL]        namespaces of a pool

  -p, --pool POOL            the same as in front of the name; also --namespace NAME, --image IMAGE, --snap SNAP
      --image-id ID          an image by its id, for info and snap ls; it may be in the trash
      --format FORMAT        plain, json; --pretty-format for JSON on several lines
      --no-progress          do not show on the terminal how far an export is

Flags for the connection are those of cephwire: -c, -n, --id, -k, -m, --ms-mode, --connect-timeout, --proxy
and options of ceph.conf.
An operation has 30 seconds; --rados-osd-op-timeout SECONDS changes that, and 0 waits forever. The exit code is the errno.
`
