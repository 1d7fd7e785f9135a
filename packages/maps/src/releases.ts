/** Ceph release names, indexed by release number, as in `ceph_release_name()` (src/common/ceph_strings.cc). */
const names: readonly string[] = [
  'unknown',
  'argonaut',
  'bobtail',
  'cuttlefish',
  'dumpling',
  'emperor',
  'firefly',
  'giant',
  'hammer',
  'infernalis',
  'jewel',
  'kraken',
  'luminous',
  'mimic',
  'nautilus',
  'octopus',
  'pacific',
  'quincy',
  'reef',
  'squid',
  'tentacle',
  'umbrella',
  'vampire'
]

/** Numbers of the releases that changed an encoding or an output. */
export const Release = {
  Argonaut: 1,
  Dumpling: 4,
  Firefly: 6,
  Hammer: 8,
  Jewel: 10,
  Kraken: 11,
  Luminous: 12,
  Mimic: 13,
  Nautilus: 14,
  Octopus: 15,
  Pacific: 16,
  Reef: 18,
  Squid: 19,
  Tentacle: 20,
  Umbrella: 21
} as const

/** Returns the name of a Ceph release, such as `pacific` for 16, or `unknown`. */
export function cephReleaseName(release: number): string {
  return names[release] ?? 'unknown'
}

/** Returns the number of a Ceph release, such as 16 for `pacific`, or undefined if the name is unknown. */
export function parseCephRelease(name: string): number | undefined {
  const release = names.indexOf(name)
  return release > 0 ? release : undefined
}
