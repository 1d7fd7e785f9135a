import { constants as hostConstants } from 'node:fs'

const hostFlags = new Map(Object.entries<number>(hostConstants).filter(([name]) => /^(UV_FS_)?O_/.test(name)))
const usedBits = [...hostFlags.values()].reduce((all, bits) => all | bits, 0)
const spareBits = Array.from({ length: 30 }, (_, i) => 1 << i).filter(bit => (usedBits & bit) === 0)

/** Returns the host's value of a flag. A flag that the host lacks, as Windows does O_NOFOLLOW, gets a spare bit. */
const openFlag = (name: string): number => hostFlags.get(name) ?? spareBits.pop()!

/** Flags and mode bits, with the values that `fs.constants` has on this system. */
export const constants = Object.freeze({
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
  O_CREAT: openFlag('O_CREAT'),
  O_EXCL: openFlag('O_EXCL'),
  O_NOCTTY: openFlag('O_NOCTTY'),
  O_TRUNC: openFlag('O_TRUNC'),
  O_APPEND: openFlag('O_APPEND'),
  O_NONBLOCK: openFlag('O_NONBLOCK'),
  O_DSYNC: openFlag('O_DSYNC'),
  O_DIRECT: openFlag('O_DIRECT'),
  O_DIRECTORY: openFlag('O_DIRECTORY'),
  O_NOFOLLOW: openFlag('O_NOFOLLOW'),
  O_NOATIME: openFlag('O_NOATIME'),
  O_SYNC: openFlag('O_SYNC'),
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
} as const)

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
