/** A ceph.conf text and the output of `ceph-conf -n client.x --lookup k` for it in Ceph 16.2.15. */
export interface ConfCase {
  readonly title: string
  readonly text: string
  /** Value that ceph-conf prints. Undefined if the option is unset, null if ceph-conf rejects the file. */
  readonly value: string | undefined | null
  /** Value expected from this parser where it is more lenient than Ceph, or where Ceph's result depends on the host. */
  readonly ours?: string
}

export const confCases: readonly ConfCase[] = [
  {
    title: 'strips a trailing comment and the blanks before it',
    text: '[global]\nk = a b  c   # comment\n',
    value: 'a b  c'
  },
  { title: 'starts a comment at a # that follows the value directly', text: '[global]\nk=a#b\n', value: 'a' },
  { title: 'starts a comment at a semicolon', text: '[global]\nk=\ta\tb\t;c\n', value: 'a\tb' },
  { title: 'accepts a comment after a section header', text: '[global]# x\nk=1\n', value: '1' },
  { title: 'does not apply line continuation inside a comment', text: '[global]\nk=1 # c \\\n2\nj=3\n', value: null },
  { title: 'keeps backslash-escaped ; and # in a value', text: '[global]\nk=a\\;b\\#c\n', value: 'a;b#c' },
  {
    title: 'removes the backslash that escapes an ordinary character',
    text: '[global]\nk=a\\bc\\\\d\n',
    value: 'abc\\d'
  },
  {
    title: 'joins a value continued with a trailing backslash',
    text: '[global]\nk = one \\\n  two\n',
    value: 'one   two'
  },
  { title: 'accepts a line continuation between the option name and =', text: '[global]\nk \\\n= 1\n', value: '1' },
  { title: 'accepts a line continuation inside a section header', text: '[glo\\\nbal]\nk=1\n', value: '1' },
  { title: 'accepts a line that contains only a continuation backslash', text: '[global]\n\\\nk=1\n', value: '1' },
  {
    title: 'rejects a value that resumes after a comment on a continuation line',
    text: '[global]\nk=a \\\n# c\n b\nj=1\n',
    value: null
  },
  { title: 'strips double quotes from a value', text: '[global]\nk="x y"\n', value: 'x y' },
  { title: 'strips single quotes from a value', text: "[global]\nk='it\"s' # c\n", value: 'it"s' },
  { title: 'trims whitespace inside a quoted value', text: '[global]\nk="  pad  "\n', value: 'pad' },
  { title: 'accepts an escaped quote in a quoted value', text: '[global]\nk="a\\"b"\n', value: 'a"b' },
  { title: 'keeps quotes in the middle of a value', text: '[global]\nk = a"b"c\n', value: 'a"b"c' },
  { title: 'rejects an unescaped comment character inside quotes', text: "[global]\nk = 'a;b'\n", value: null },
  { title: 'accepts an escaped comment character inside quotes', text: "[global]\nk = 'a\\;b'\n", value: 'a;b' },
  { title: 'rejects text after a closing quote', text: '[global]\nk="a" b\n', value: null },
  { title: 'rejects an unterminated quote', text: '[global]\nk="a\n', value: null },
  { title: 'rejects a line continuation inside quotes', text: '[global]\nk="a\\\nb"\n', value: null },
  { title: 'accepts CRLF line endings', text: '[global]\r\nk=1\r\n', value: '1' },
  { title: 'accepts CR line endings', text: '[global]\rk=1\r', value: '1' },
  { title: 'accepts an option with an empty value', text: '[global]\nk =\n', value: '' },
  { title: 'accepts = inside a value', text: '[global]\nk=a=b=c\n', value: 'a=b=c' },
  { title: 'uses the last value of a repeated option', text: '[global]\nk=1\nk=2\n', value: '2' },
  { title: 'merges sections with the same name', text: '[global]\nk=1\n[mon]\nk=9\n[global]\nk=3\n', value: '3' },
  { title: 'prefers [client] to [global]', text: '[client]\nk=2\n[global]\nk=1\n', value: '2' },
  {
    title: 'prefers [client.x] to [client] and [global]',
    text: '[client.x]\nk=3\n[client]\nk=2\n[global]\nk=1\n',
    value: '3'
  },
  { title: 'ignores the section of another entity', text: '[client.y]\nk=3\n[global]\nk=1\n', value: '1' },
  { title: 'matches section names case-sensitively', text: '[client.X]\nk=3\n[client.x]\nk=2\n', value: '2' },
  { title: 'does not treat [client.*] as a wildcard section', text: '[client.*]\nk=3\n', value: undefined },
  { title: 'does not trim blanks from a section name', text: '[ global ]\nk=1\n', value: undefined },
  { title: 'matches option names case-sensitively', text: '[global]\nK=1\n', value: undefined },
  { title: 'ignores blank lines in a section', text: '[global]\n  \t \nk=1\n \n\n', value: '1' },
  { title: 'accepts comments before the first section', text: ' # c\n\n[global]\nk=1\n', value: '1' },
  { title: 'accepts an indented option', text: '[global]\n\t k=1\n', value: '1' },
  { title: 'rejects an indented section header', text: '[global]\nk=1\n  [client]\nk=2\n', value: null },
  { title: 'rejects text after a section header', text: '[global] x\nk=1\n', value: null },
  { title: 'rejects a section header without a closing bracket', text: '[global\nk=1\n', value: null },
  { title: 'rejects an empty section header', text: '[]\nk=1\n', value: null },
  { title: 'rejects an option name without a value', text: '[global]\nk\n', value: null },
  { title: 'rejects a value without an option name', text: '[global]\n= 1\n', value: null },
  { title: 'rejects a bracket in an option name', text: '[global]\nk[1]=1\nk=2\n', value: null },
  { title: 'accepts an escaped = in an option name', text: '[global]\nk\\=x=1\nk=2\n', value: '2' },
  { title: 'assigns a single option without a section to [global]', text: 'k=1\n', value: '1' },
  { title: 'rejects two options without a section', text: 'k=1\nj=2\n', value: null },
  { title: 'accepts an empty file', text: '', value: undefined },
  {
    title: 'treats `include` as an ordinary option, not as a directive',
    text: '[global]\ninclude = /etc/passwd\nk=1\n',
    value: '1'
  },
  {
    title: 'a missing final newline is rejected by Ceph but accepted by this parser',
    text: '[global]\nk=1',
    value: null,
    ours: '1'
  },
  {
    title: 'a whitespace-only first line is rejected by Ceph but accepted by this parser',
    text: ' \n[global]\nk=1\n',
    value: null,
    ours: '1'
  },
  {
    title: 'a byte order mark is rejected by Ceph but accepted by this parser',
    text: '\ufeff[global]\nk=1\n',
    value: null,
    ours: '1'
  },
  {
    title: 'expands the metavariables $cluster, $type, $id, $num and $name',
    text: '[global]\nk=$cluster-$type-$id-$num-$name-${id}\n',
    value: 'conf-client-x-x-client.x-x'
  },
  { title: 'expands the $home metavariable', text: '[global]\nk=$home/.ceph\n', value: '/home/user/.ceph' },
  {
    title: 'ends a metavariable name at the first character other than a-z and _',
    text: '[global]\nrun dir=/r/$id\nk=$run_dir1\n',
    value: '/r/x1'
  },
  {
    title: 'leaves unknown metavariables unexpanded',
    text: '[global]\nk=$unknown ${unk} $$ $Name $cluster_x $\n',
    value: '$unknown ${unk} $$ $Name $cluster_x $'
  },
  {
    title: 'expands a reference to another option',
    text: '[global]\nmon host=1.2.3.4\nk=<$mon_host>\n',
    value: '<1.2.3.4>'
  },
  {
    title: 'expands a reference to an unset option to its default',
    text: '[global]\nk=$run_dir/x\n',
    value: '/var/run/ceph/x'
  },
  {
    title: 'leaves an option that references itself unexpanded',
    text: '[global]\nkeyring=/k/$keyring\nk=[$keyring]\n',
    value: '[$keyring]'
  },
  {
    title: 'stops expanding two options that reference each other',
    text: '[global]\nkeyring=a$run_dir\nrun_dir=b$keyring\nk=[$keyring]\n',
    value: '[a$keyring]'
  }
]
