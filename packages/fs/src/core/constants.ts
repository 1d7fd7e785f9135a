/** Flags and mode bits, as in `fs.constants`. They have the values of Linux on every system. */
export const constants = {
  F_OK: 0,
  X_OK: 1,
  W_OK: 2,
  R_OK: 4,
  COPYFILE_EXCL: 1,
  COPYFILE_FICLONE: 2,
  COPYFILE_FICLONE_FORCE: 4,
  O_RDONLY: 0,
  O_WRONLY: 1,
  O_RDWR: 2,
  O_CREAT: 0o100,
  O_EXCL: 0o200,
  O_NOCTTY: 0o400,
  O_TRUNC: 0o1000,
  O_APPEND: 0o2000,
  O_NONBLOCK: 0o4000,
  O_DSYNC: 0o10000,
  O_DIRECT: 0o40000,
  O_DIRECTORY: 0o200000,
  O_NOFOLLOW: 0o400000,
  O_NOATIME: 0o1000000,
  O_SYNC: 0o4010000,
  S_IFMT: 0o170000,
  S_IFIFO: 0o10000,
  S_IFCHR: 0o20000,
  S_IFDIR: 0o40000,
  S_IFBLK: 0o60000,
  S_IFREG: 0o100000,
  S_IFLNK: 0o120000,
  S_IFSOCK: 0o140000,
  S_IRWXU: 0o700,
  S_IRUSR: 0o400,
  S_IWUSR: 0o200,
  S_IXUSR: 0o100,
  S_IRWXG: 0o70,
  S_IRGRP: 0o40,
  S_IWGRP: 0o20,
  S_IXGRP: 0o10,
  S_IRWXO: 0o7,
  S_IROTH: 0o4,
  S_IWOTH: 0o2,
  S_IXOTH: 0o1
} as const

/** The permission bits of a mode, with setuid, setgid and sticky. */
export const PERMISSION_BITS = 0o7777
export const S_ISUID = 0o4000
export const S_ISGID = 0o2000

interface HasMode {
  readonly mode: number
}

export const isFile = ({ mode }: HasMode): boolean => (mode & constants.S_IFMT) === constants.S_IFREG
export const isDirectory = ({ mode }: HasMode): boolean => (mode & constants.S_IFMT) === constants.S_IFDIR
export const isSymlink = ({ mode }: HasMode): boolean => (mode & constants.S_IFMT) === constants.S_IFLNK

/** Returns whether an inode is encrypted with fscrypt. */
export const isEncrypted = (inode: { readonly fscrypt: boolean; readonly fscryptAuth: Uint8Array }): boolean =>
  inode.fscrypt || inode.fscryptAuth.length > 0
