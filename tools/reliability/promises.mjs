/**
 * What the project promises about reliability, and the tests that prove it. `npm run reliability` runs them in full.
 * `npm test` runs those of the packages too, shorter ones where `env` says so. Those of tools take long, and are left to
 * the gate.
 */

/** Files of a package, by default with all their tests. `words` selects tests by their titles, like mocha's `--grep`. */
const of = (name, files, words) => ({ package: name, files, words })

/** `env` makes the tests run in full: docs/testing.md explains the variables. */
export const promises = [
  {
    id: 'A01',
    name: 'hostile input',
    promised: 'Each known attack on a client ends in one clear error, without memory for sizes that are only declared',
    proofs: [
      of('messenger', ['test/hostile/*.test.ts']),
      of('auth', ['test/cephx/client-hostile.test.ts']),
      of('maps', ['test/*mutations.test.ts', 'test/*/mutations.test.ts'])
    ]
  },
  {
    id: 'A02',
    name: 'simulated faults',
    promised: '10,000 random schedules of faults, and no rule broken; setting the clock changes nothing',
    env: { CEPHWIRE_SIM_SEEDS: '10000' },
    proofs: [of('mon-client', ['test/sim/sim.test.ts', 'test/wall-clock.test.ts'])]
  },
  {
    id: 'A03',
    name: 'failing connections',
    promised: 'Socket operations fail at both ends: all of 3,000 commands are answered, each within 10 s',
    env: { CEPHWIRE_REPEATS: '1000' },
    proofs: [of('mon-client', ['test/real/repeats.test.ts'], 'resend: true')]
  },
  {
    id: 'A04',
    name: 'executed once',
    promised: 'The same with resend: false: none of 3,000 commands is executed twice, all that are answered once',
    env: { CEPHWIRE_REPEATS: '1000' },
    proofs: [of('mon-client', ['test/real/repeats.test.ts'], 'resend: false')]
  },
  {
    id: 'A05',
    name: 'break at every byte',
    promised: 'The connection breaks after any byte, in any mode: the command is answered within 4 s, nothing is left',
    env: { CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [of('mon-client', ['test/breaks.test.ts'])]
  },
  {
    id: 'A06',
    name: 'any split',
    promised: 'Recorded sessions mean the same byte by byte and in 2,000 random splits',
    env: { CEPHWIRE_SPLITS: '2000', CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [of('messenger', ['test/transcripts.test.ts'])]
  },
  {
    id: 'A07',
    name: 'changed bytes',
    promised: 'Whatever the bytes, a decoder gives a value or a CodecError; maps take at most 50 ms and 64 MiB',
    env: { CEPHWIRE_MUTATIONS: '10000' },
    proofs: [
      of('codec', ['test/properties.test.ts']),
      of('auth', ['test/properties.test.ts']),
      of('messages', ['test/properties.test.ts']),
      of('maps', ['test/*.test.ts', 'test/**/*.test.ts'], 'throws nothing but CodecError|refuses it cut anywhere')
    ]
  },
  {
    id: 'A08',
    name: 'memory before authentication',
    promised: '200 hostile servers at the same time cost less than 64 MiB, and each is given up within 10 s',
    proofs: [of('mon-client', ['test/hostile-servers.test.ts'])]
  },
  {
    id: 'A09',
    name: 'changed bits',
    promised: 'No changed bit gets past authentication, nor past the checks of secure mode',
    env: { CEPHWIRE_EVERY_BYTE: '1' },
    proofs: [of('messenger', ['test/hostile/authentication.test.ts', 'test/hostile/secure.test.ts'], 'AU-1[78]|GC-')]
  },
  {
    id: 'A10',
    name: 'no downgrade',
    promised: 'A server cannot choose a method, a mode or a revision that was not offered',
    proofs: [
      of('messenger', ['test/hostile/*.test.ts'], 'AU-0[34]|AU-16|BN-08|GC-11'),
      of('mon-client', ['test/session/mon-session.test.ts', 'test/session/mon-connection.test.ts']),
      of('mon-client', ['test/real/refusals.test.ts'], 'clusters of other habits .pacific')
    ]
  },
  {
    id: 'A11',
    name: 'renewed tickets',
    promised: 'Tickets that last for seconds are renewed ten times on one session, and no command fails',
    proofs: [of('mon-client', ['test/real/tickets.test.ts'], 'are renewed')]
  },
  {
    id: 'A12',
    name: 'long sleep',
    promised: 'A process that slept for longer than its tickets last gets a new session by itself',
    proofs: [of('mon-client', ['test/real/tickets.test.ts'], 'was asleep')]
  },
  {
    id: 'A13',
    name: 'stopped monitor',
    promised: 'The monitor in use is stopped, its connection stays: another one answers within 3 s',
    proofs: [of('mon-client', ['test/real/stops.test.ts'], 'another monitor answer|by keepalives')]
  },
  {
    id: 'A14',
    name: 'killed monitors',
    promised: '99 restarts and 2 kills under load: no command fails, no update is missed or comes twice',
    env: { CEPHWIRE_ROLLS: '33' },
    proofs: [of('mon-client', ['test/real/rolls.test.ts', 'test/real/kills.test.ts'])]
  },
  {
    id: 'A15',
    name: 'lost quorum',
    promised: 'Without a quorum commands end at their deadline; 5 s after it is back they are answered',
    proofs: [
      of('mon-client', ['test/real/stops.test.ts'], 'want of a quorum'),
      of('mon-client', ['test/real/faults.test.ts'], 'was away for a while')
    ]
  },
  {
    id: 'A16',
    name: 'deaf monitors',
    promised: 'Monitors that keep the connection and lose questions are asked again; a timeout says why',
    proofs: [
      of('mon-client', ['test/real/faults.test.ts'], 'has lost a question'),
      of('mon-client', ['test/real/silence.test.ts'], 'answers nothing at all')
    ]
  },
  {
    id: 'A17',
    name: 'flat memory',
    promised: '100,000 commands and 1,000 lost sessions leave less than 2 MiB on the heap and 1 MiB beside it',
    env: { CEPHWIRE_LEAKS: '1' },
    proofs: [of('mon-client', ['test/leaks.test.ts'], 'What a client leaves behind')]
  },
  {
    id: 'A18',
    name: 'continuous updates',
    promised: 'Watchers see no version twice or out of order, and reach the newest, whatever happens to the session',
    proofs: [
      of('mon-client', ['test/watch/*.test.ts', 'test/seed/subscriptions.test.ts', 'test/real/watch-model.test.ts'])
    ]
  },
  {
    id: 'A19',
    name: 'no secret in output',
    promised: 'No key, session key or ticket of a run is in any output, nor the text of the key anywhere in memory',
    proofs: ['cli', 'auth', 'mon-client'].map(name => of(name, ['test/secrets.test.ts']))
  },
  {
    id: 'A20',
    name: 'test monitor under attack',
    promised:
      'Each known attack on a monitor costs only the attacker: 99 of 100 answers to others take less than 50 ms',
    env: { CEPHWIRE_SIEGE: '1000' },
    proofs: [
      of('test-monitor', ['test/attacks.test.ts', 'test/siege.test.ts']),
      of('messenger', ['test/accept/hostile-frames.test.ts'])
    ]
  },
  {
    id: 'A21',
    name: 'rules of authentication',
    promised: 'A monitor says the same to a wrong key and to an unknown name; replays prove nothing',
    proofs: [of('auth', ['test/auth-server.test.ts'])]
  },
  {
    id: 'A22',
    name: 'bad configuration',
    promised: 'Errors in ceph.conf, keyrings, options and command lines name their place and show no key',
    proofs: [
      of('mon-client', ['test/config/*.test.ts']),
      of('auth', ['test/keyring.test.ts']),
      of('cli', ['test/bad-input.test.ts'])
    ]
  },
  {
    id: 'A23',
    name: 'clean end',
    promised:
      'A client that is destroyed at any step is closed within 0.5 s and leaves nothing; its process ends within 1 s',
    env: { CEPHWIRE_EVERY_TURN: '1' },
    proofs: [
      of('mon-client', ['test/closes.test.ts']),
      of('mon-client', ['test/leaks.test.ts'], 'A process whose clients')
    ]
  },
  {
    id: 'A24',
    name: 'names and routes',
    promised: 'A good monitor is found within 4 s among bad addresses and names that do not resolve',
    proofs: [
      of('mon-client', ['test/config/mon-host.test.ts', 'test/config/resolve-monitors.test.ts']),
      of('mon-client', ['test/session/hunt.test.ts', 'test/session/targets.test.ts']),
      of('mon-client', ['test/real/hunting.test.ts'], 'connects')
    ]
  },
  {
    id: 'A25',
    name: 'supply chain',
    promised: 'npm ci needs no scripts; packages are the same each time and need only what docs/dependencies.md lists',
    proofs: [of('tools', ['reliability/supply.test.ts'])]
  },
  {
    id: 'A26',
    name: 'checks have tests',
    promised: 'Security checks are taken out one at a time, and a test misses each of them',
    proofs: [of('tools', ['reliability/mutants.test.ts'])]
  },
  {
    id: 'A27',
    name: 'planted bugs',
    promised: 'Bugs are planted one at a time, and the simulation of A02 finds each of them within 1,000 schedules',
    proofs: [of('tools', ['reliability/planted-bugs.test.ts'])]
  },
  {
    id: 'A28',
    name: 'release',
    promised: 'Each package can be released and installed alone, and does what its README says first',
    proofs: [of('tools', ['reliability/release/release.test.ts']), of('tools', ['reliability/build-cache.test.ts'])]
  },
  {
    id: 'A29',
    name: 'layers',
    promised: 'Lint refuses imports between packages that point up or sideways',
    proofs: [of('tools', ['reliability/boundaries.test.ts'])]
  }
]
