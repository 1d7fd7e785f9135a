import { createInterface } from 'node:readline'
import { FIRST_MISMATCH } from '@cephwire/messages/internal/osd-ops'
import { ExtentMismatchError, RadosError } from '@cephwire/rados'
import type { Cluster } from '@cephwire/testing/ceph'

/** Result of a librados call: a JSON value, with bytes as Latin-1, or a positive errno. */
export type PythonResult = { readonly value: unknown } | { readonly errno: number }

/**
 * Returns a Python program that evaluates each input line. `client` is a rados.Rados, `io` an Ioctx of the pool `data`,
 * and `placed` an Ioctx with a namespace and a locator.
 */
const program = (msMode: string): string => `
import ctypes, json, rados, sys
from rados import LIBRADOS_CMPXATTR_OP_EQ as EQ, LIBRADOS_CMPXATTR_OP_GT as GT, LIBRADOS_CMPXATTR_OP_LT as LT
modes = {'ms_client_mode': '${msMode}', 'ms_mon_client_mode': '${msMode}'}
client = rados.Rados(conffile=sys.argv[1], name='client.admin', conf=modes)
client.connect()
io = client.open_ioctx('data')
placed = client.open_ioctx('data')
placed.set_namespace('space')
placed.set_locator_key('key')

def done(result):
    return None

def omap(name, after='', prefix='', most=1000):
    with rados.ReadOpCtx() as op:
        entries, _ = io.get_omap_vals(op, after, prefix, most)
        io.operate_read_op(op, name)
        return list(entries)

def set_omap(name, entries):
    with rados.WriteOpCtx() as op:
        io.set_omap(op, tuple(entries), tuple(entries.values()))
        io.operate_write_op(op, name)

def write_op(name, *steps):
    with rados.WriteOpCtx() as op:
        for step in steps:
            step(op)
        io.operate_write_op(op, name)

def read_op(name, *steps):
    with rados.ReadOpCtx() as op:
        for step in steps:
            step(op)
        io.operate_read_op(op, name)

# Functions of librados that python3-rados lacks.
c = ctypes.CDLL('librados.so.2')
for each in ['rados_create_read_op', 'rados_create_write_op']:
    getattr(c, each).restype = ctypes.c_void_p
cluster, c_io = ctypes.c_void_p(), ctypes.c_void_p()
c.rados_create2(ctypes.byref(cluster), None, b'client.admin', ctypes.c_uint64(0))
c.rados_conf_read_file(cluster, sys.argv[1].encode())
for mode, value in modes.items():
    c.rados_conf_set(cluster, mode.encode(), value.encode())
c.rados_connect(cluster)
c.rados_ioctx_create(cluster, b'data', ctypes.byref(c_io))

def tried(result):
    if result < 0:
        raise OSError(-result, 'librados')
    return result

def c_op(kind, name, step, *args):
    op = ctypes.c_void_p(getattr(c, 'rados_create_%s_op' % kind)())
    getattr(c, 'rados_%s_op_%s' % (kind, step))(op, *args)
    after = [None, 0] if kind == 'write' else [0]
    tried(getattr(c, 'rados_%s_op_operate' % kind)(op, c_io, name.encode(), *after))
    getattr(c, 'rados_release_%s_op' % kind)(op)

def compare_xattr(kind, name, attribute, how, value):
    c_op(kind, name, 'cmpxattr', attribute, ctypes.c_uint8(how), value, ctypes.c_size_t(len(value)))

def checksum(name, length, offset, chunk):
    sums = ctypes.create_string_buffer(4096)
    sizes = [ctypes.c_size_t(each) for each in [length, offset, chunk]]
    seed = b'\\xff' * 4
    tried(c.rados_checksum(c_io, name.encode(), 2, seed, ctypes.c_size_t(4), *sizes, sums, ctypes.c_size_t(4096)))
    count = int.from_bytes(sums.raw[:4], 'little')
    return [int.from_bytes(sums.raw[4 + 4 * i:8 + 4 * i], 'little') for i in range(count)]

def plain(value):
    if isinstance(value, bytes):
        return value.decode('latin1')
    if value is None or isinstance(value, (bool, int, str)):
        return value
    return [plain(each) for each in value]

for line in sys.stdin:
    try:
        answer = {'value': plain(eval(json.loads(line)))}
    except (rados.Error, OSError) as error:
        answer = {'errno': abs(error.errno)}
    print(json.dumps(answer), flush=True)
`

/** A child process that runs librados calls through python3-rados. */
export class Python {
  readonly #child: ReturnType<Cluster['python']>
  readonly #waiting: ((line: string | undefined) => void)[] = []

  constructor(cluster: Cluster, msMode: 'crc' | 'secure' = 'crc') {
    this.#child = cluster.python(program(msMode))
    createInterface({ input: this.#child.stdout })
      .on('line', line => this.#waiting.shift()!(line))
      .on('close', () => this.#waiting.splice(0).forEach(resolve => resolve(undefined)))
  }

  /** Evaluates a Python expression, in which `o` stands for the object name. */
  readonly evaluate = async (expression: string, oid: string): Promise<PythonResult> => {
    const query = expression.replace(/\bo\b/g, JSON.stringify(oid))
    const line = await new Promise<string | undefined>(resolve => {
      this.#waiting.push(resolve)
      this.#child.stdin.write(`${JSON.stringify(query)}\n`)
    })
    if (line === undefined) throw new Error('python3-rados has ended')
    return JSON.parse(line) as PythonResult
  }

  end(): void {
    this.#child.stdin.end()
  }
}

/** Runs a Pool call, and converts its result or error to the format of the python3-rados results. */
export async function resultOf(step: () => unknown): Promise<PythonResult> {
  try {
    return { value: plain(await step()) }
  } catch (error) {
    // librados reports an extent mismatch as an errno that encodes the offset.
    if (error instanceof ExtentMismatchError) return { errno: FIRST_MISMATCH + error.offset }
    if (!(error instanceof RadosError)) throw error
    return { errno: -error.errno }
  }
}

/** Converts a result to JSON values, as the Python function `plain()` does. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1')
  if (value instanceof Map) return plain([...value].sort())
  return Array.isArray(value) ? value.map(plain) : (value ?? null)
}
