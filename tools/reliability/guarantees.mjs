/**
 * The reliability guarantees and their tests. `npm run reliability` runs them at full size. `npm test` runs the tests of the
 * packages with fewer repetitions; those in tools/ take minutes and run only in CI.
 */

/** Selects test files of a package. `grep` optionally selects tests by title, as mocha's `--grep` does. */
const of = (name, files, grep) => ({ package: name, files, grep })

/** `env` sets the full size of a guarantee's tests. docs/testing.md describes the variables. */
export const guarantees = [
  {
    id: 'A01',
    name: 'hostile input',
    statement:
      'Every known attack on a client ends in one clear error, without allocating sizes that are only declared',
    proofs: [
      of('messenger', ['test/hostile/*.test.ts']),
      of('auth', ['test/cephx/client-hostile.test.ts']),
      of('maps', ['test/*mutations.test.ts', 'test/*/mutations.test.ts'])
    ]
  },
  {
    id: 'A02',
    name: 'simulated faults',
    statement: '10,000 random fault schedules violate no invariant; changing the wall clock has no effect',
    env: { CEPHWIRE_SIM_SEEDS: '10000' },
    proofs: [of('mon-client', ['test/sim/sim.test.ts', 'test/wall-clock.test.ts'])]
  },
  {
    id: 'A03',
    name: 'socket failures',
    statement: 'With socket failures injected at both ends, each of 3,000 commands completes within 10 s',
    env: { CEPHWIRE_REPEATS: '1000' },
    proofs: [of('mon-client', ['test/real/resend.test.ts'], 'resend: true')]
  },
  {
    id: 'A04',
    name: 'at-most-once execution',
    statement: 'With resend: false, none of 3,000 commands executes twice, and each that succeeds executes once',
    env: { CEPHWIRE_REPEATS: '1000' },
    proofs: [of('mon-client', ['test/real/resend.test.ts'], 'resend: false')]
  },
  {
    id: 'A05',
    name: 'cut at every byte',
    statement:
      'If the connection drops after any byte, in any mode, the command completes within 4 s and nothing leaks',
    env: { CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [of('mon-client', ['test/breaks.test.ts'])]
  },
  {
    id: 'A06',
    name: 'arbitrary chunking',
    statement: 'Recorded sessions decode identically byte by byte and in 2,000 random splits',
    env: { CEPHWIRE_SPLITS: '2000', CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [of('messenger', ['test/transcripts.test.ts'])]
  },
  {
    id: 'A07',
    name: 'fuzzed decoders',
    statement: 'For any input a decoder returns a value or throws CodecError; maps take at most 50 ms and 64 MiB',
    env: { CEPHWIRE_MUTATIONS: '10000' },
    proofs: [
      of('codec', ['test/properties.test.ts']),
      of('auth', ['test/properties.test.ts']),
      of('messages', ['test/properties.test.ts']),
      of('maps', ['test/*.test.ts', 'test/**/*.test.ts'], 'throws only CodecError|intact and rejects every truncation')
    ]
  },
  {
    id: 'A08',
    name: 'memory before authentication',
    statement: '200 concurrent hostile servers cost less than 64 MiB, and each is dropped within 10 s',
    proofs: [of('mon-client', ['test/hostile-servers.test.ts'])]
  },
  {
    id: 'A09',
    name: 'bit flips',
    statement: 'No flipped bit passes authentication or the integrity checks of secure mode',
    env: { CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [
      of(
        'messenger',
        ['test/hostile/authentication.test.ts', 'test/hostile/secure.test.ts'],
        'invalid AUTH_SIGNATURE|tampering before authentication|hostile secure mode'
      )
    ]
  },
  {
    id: 'A10',
    name: 'no downgrade',
    statement: 'A server cannot choose a method, a mode or a revision that was not offered',
    proofs: [
      of(
        'messenger',
        ['test/hostile/*.test.ts'],
        'does not fall back|unoffered con_mode|msgr2.0 peer|-mode (frame|AUTH_SIGNATURE)'
      ),
      of('mon-client', ['test/session/mon-session.test.ts', 'test/session/mon-connection.test.ts']),
      of('mon-client', ['test/real/connect-errors.test.ts'], 'clusters with other auth settings .pacific')
    ]
  },
  {
    id: 'A11',
    name: 'ticket renewal',
    statement: 'Short-lived tickets are renewed ten times on one session, and no command fails',
    proofs: [of('mon-client', ['test/real/tickets.test.ts'], 'renews tickets')]
  },
  {
    id: 'A12',
    name: 'suspended process',
    statement: 'A process that was suspended for longer than its ticket lifetime reconnects by itself',
    proofs: [of('mon-client', ['test/real/tickets.test.ts'], 'was suspended')]
  },
  {
    id: 'A13',
    name: 'paused monitor',
    statement: "If the session's monitor is paused with its connection open, another monitor replies within 3 s",
    proofs: [of('mon-client', ['test/real/frozen-monitor.test.ts'], 'fails over within|by keepalive timeout')]
  },
  {
    id: 'A14',
    name: 'killed monitors',
    statement: 'During 99 restarts and 2 kills under load, no command fails and no update is lost or duplicated',
    env: { CEPHWIRE_ROLLS: '33' },
    proofs: [of('mon-client', ['test/real/rolling-restart.test.ts', 'test/real/monitor-crash.test.ts'])]
  },
  {
    id: 'A15',
    name: 'lost quorum',
    statement: 'Without a quorum, commands time out at their deadline; they complete within 5 s of its return',
    proofs: [
      of('mon-client', ['test/real/frozen-monitor.test.ts'], 'reason no-quorum'),
      of('mon-client', ['test/real/faults.test.ts'], 'the only monitor restarts')
    ]
  },
  {
    id: 'A16',
    name: 'dropped requests',
    statement: 'Requests that a monitor drops on a live connection are resent; a timeout reports its cause',
    proofs: [
      of('mon-client', ['test/real/faults.test.ts'], 'has dropped them'),
      of('mon-client', ['test/real/timeout-causes.test.ts'], 'reason stalled')
    ]
  },
  {
    id: 'A17',
    name: 'flat memory',
    statement: '100,000 commands and 1,000 lost sessions retain less than 2 MiB on the heap and 1 MiB off it',
    env: { CEPHWIRE_LEAKS: '1' },
    proofs: [of('mon-client', ['test/leaks.test.ts'], 'Memory leaks of a client')]
  },
  {
    id: 'A18',
    name: 'continuous updates',
    statement: 'Watchers see no version twice or out of order, and reach the latest, whatever happens to the session',
    proofs: [
      of('mon-client', [
        'test/watch/*.test.ts',
        'test/kernel-parity/subscriptions.test.ts',
        'test/real/watch-model.test.ts'
      ])
    ]
  },
  {
    id: 'A19',
    name: 'no secret in output',
    statement: 'No key, session key or ticket appears in any output, and the text of the key does not stay in memory',
    proofs: ['cli', 'auth', 'mon-client'].map(name => of(name, ['test/secrets.test.ts']))
  },
  {
    id: 'A20',
    name: 'test monitor under attack',
    statement: 'During each known attack on the test monitor, p99 latency for other clients stays below 50 ms',
    env: { CEPHWIRE_SIEGE: '1000' },
    proofs: [
      of('test-monitor', ['test/attacks.test.ts', 'test/siege.test.ts']),
      of('messenger', ['test/accept/hostile-frames.test.ts'])
    ]
  },
  {
    id: 'A21',
    name: 'authentication rules',
    statement: 'A monitor replies identically to a wrong key and an unknown entity; replayed proofs are rejected',
    proofs: [of('auth', ['test/auth-server.test.ts'])]
  },
  {
    id: 'A22',
    name: 'bad configuration',
    statement: 'Errors in ceph.conf, keyrings, options and command lines report their location and contain no key',
    proofs: [
      of('mon-client', ['test/config/*.test.ts']),
      of('auth', ['test/keyring.test.ts']),
      of('cli', ['test/bad-input.test.ts'])
    ]
  },
  {
    id: 'A23',
    name: 'clean shutdown',
    statement: 'A client destroyed at any step closes within 0.5 s without leaks; its process exits within 1 s',
    env: { CEPHWIRE_EVERY_TURN: '1' },
    proofs: [
      of('mon-client', ['test/closes.test.ts']),
      of('mon-client', ['test/leaks.test.ts'], 'A process whose clients')
    ]
  },
  {
    id: 'A24',
    name: 'names and routes',
    statement: 'A live monitor is found within 4 s among dead addresses and names that do not resolve',
    proofs: [
      of('mon-client', ['test/config/mon-host.test.ts', 'test/config/resolve-monitors.test.ts']),
      of('mon-client', ['test/session/hunt.test.ts', 'test/session/targets.test.ts']),
      of('mon-client', ['test/real/hunting.test.ts'], 'connects')
    ]
  },
  {
    id: 'A25',
    name: 'supply chain',
    statement:
      'npm ci needs no install scripts; tarballs are reproducible and depend only on what docs/dependencies.md lists',
    proofs: [of('tools', ['reliability/supply.test.ts'])]
  },
  {
    id: 'A26',
    name: 'mutation tests of security checks',
    statement: 'Removing any one security check makes a test fail',
    proofs: [of('tools', ['reliability/security-mutants.test.ts'])]
  },
  {
    id: 'A27',
    name: 'mutation tests of the client',
    statement: 'The simulation of A02 detects each injected bug within 1,000 schedules',
    proofs: [of('tools', ['reliability/client-mutants.test.ts'])]
  },
  {
    id: 'A28',
    name: 'release',
    statement: 'Each package can be released and installed alone, and the first program of its README works',
    proofs: [of('tools', ['reliability/release/release.test.ts']), of('tools', ['reliability/build-cache.test.ts'])]
  },
  {
    id: 'A29',
    name: 'layers',
    statement: 'Lint rejects import cycles, and imports from a higher or a sibling layer',
    proofs: [of('tools', ['reliability/boundaries.test.ts'])]
  },
  {
    id: 'A30',
    name: 'block images',
    statement:
      'In random lives of images, with librbd as a second writer and our process killed, librbd reads the right bytes',
    env: { CEPHWIRE_MODEL_LIVES: '10' },
    proofs: [of('rbd', ['test/model/model.test.ts', 'test/real/model.test.ts'])]
  },
  {
    id: 'A31',
    name: 'mutation tests of block images',
    statement: 'The model test of A30 detects each injected bug within 20 lives',
    proofs: [of('tools', ['reliability/image-mutants.test.ts'])]
  },
  {
    id: 'A32',
    name: 'files',
    statement:
      'Beside libcephfs, through failovers, exports, evictions and kills, no byte of a file or snapshot is wrong or lost',
    env: { CEPHWIRE_FS_ROUNDS: '60' },
    proofs: [of('fs', ['test/real/fs.test.ts'], 'equal the model')]
  },
  {
    id: 'A33',
    name: 'mutation tests of files',
    statement: 'The model test of A32 detects each injected bug within 30 rounds',
    proofs: [of('tools', ['reliability/fs-mutants.test.ts'])]
  },
  {
    id: 'A34',
    name: 'files as in node:fs',
    statement: 'Random calls have the same results and errors in CephFS as with node:fs/promises on a local disk',
    env: { CEPHWIRE_FS_CALLS: '20000', CEPHWIRE_FS_SEQUENCES: '1000' },
    proofs: [of('fs', ['test/real/fs.test.ts'], 'random calls have|random sequences on')]
  }
]
