import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { releases as releaseNames } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import { custom } from '@cephwire/commands'
import { matchBuiltinSignature } from '@cephwire/commands/internal'
import { CommandFlag, resolveCommand, parseDescriptions } from '@cephwire/commands/argparse'
import { commandToJson, validateCommand } from '@cephwire/commands/internal/cli'
import { validateBuiltin } from '../src/builtin-signatures.ts'
import { seeded, validValue } from './support/calls.ts'
import type { CommandFields } from '@cephwire/commands'
import type { ArgDesc, CommandDescription } from '@cephwire/commands/argparse'

const file = (path: string): Buffer => readFileSync(new URL(`../${path}`, import.meta.url))
const recorded = new Map(
  releaseNames.map(release => [release, gunzipSync(file(`descriptions/${release}.json.gz`)).toString()])
)
const releases = [...recorded].map(([release, text]) => [release, parseDescriptions(text)] as const)

/** Builds a command object from a signature, with all arguments or only the required ones. */
function fieldsOf(sig: readonly ArgDesc[], all: boolean, pick: (n: number) => number): CommandFields {
  const prefix = prefixOf(sig)
  const args = sig
    .filter(({ typeName, required }) => typeName !== 'CephPrefix' && (all || required))
    .map(desc => {
      const { value } = validValue(desc, pick)
      return [desc.name, desc.repeats ? [value] : value] as const
    })
  return { prefix, ...Object.fromEntries(args) }
}

const prefixOf = (sig: readonly ArgDesc[]): string =>
  sig.flatMap(({ typeName, type }) => (typeName === 'CephPrefix' ? [type.text] : [])).join(' ')

for (const [release, descriptions] of releases) {
  const used = descriptions.filter(({ flags }) => (flags & CommandFlag.Obsolete) === 0)

  describe(`built-in signatures against the descriptions of ${release}`, () => {
    it('every built-in command without required arguments is a complete command for ceph', () => {
      const whole = used
        .map(({ sig }) => prefixOf(sig))
        .filter(prefix => matchBuiltinSignature(prefix).kind === 'matched')
      expect(whole).to.include.members(['status', 'osd dump', 'osd pool ls']).and.not.include('osd pool create')
      for (const prefix of whole) {
        const { command } = validateCommand(descriptions, prefix.split(' '))
        expect(command, prefix).to.deep.equal(new Map([['prefix', prefix]]))
      }
    })

    it('no manager command matches a built-in signature', () => {
      const isMgrCommand = used.filter(({ flags }) => (flags & CommandFlag.Mgr) !== 0).map(({ sig }) => prefixOf(sig))
      expect(isMgrCommand).to.include.members(['osd purge', 'osd destroy', 'pg scrub', 'config show'])
      for (const prefix of isMgrCommand)
        expect(matchBuiltinSignature(custom({ prefix })).kind, prefix).to.equal('needs-descriptions')
    })

    it('resolveCommand() returns a complete command without arguments as its prefix or as equivalent JSON', () => {
      for (const { sig } of used) {
        const prefix = prefixOf(sig)
        const { command } = validateCommand(descriptions, prefix.split(' '))
        if (command?.size !== 1) continue
        expect(resolveCommand(prefix, descriptions).command, prefix).to.be.oneOf([prefix, commandToJson(command)])
      }
    })

    it('a command object that matches a built-in signature also passes the cluster descriptions unchanged', () => {
      const counts = { matched: 0, unmatched: 0 }
      const pick = seeded(7)
      const check = ({ sig }: CommandDescription, all: boolean): void => {
        const fields = fieldsOf(sig, all, pick)
        const described = resolveCommand(fields, descriptions).command
        const known = validateBuiltin(fields)
        if (known !== undefined) expect(known, JSON.stringify(fields.prefix)).to.deep.equal(described)
        counts[known === undefined ? 'unmatched' : 'matched']++
      }
      for (const description of used) {
        check(description, false)
        check(description, true)
      }
      expect(counts.matched).to.be.greaterThan(500)
    })
  })
}
