/*
  Changes of the rules in a CRUSH map          src/crush/CrushWrapper.cc
*/
import { CrushRuleOp, CrushRuleType } from '@cephwire/maps'
import type { CrushMap, CrushRule, CrushRuleStep } from '@cephwire/maps'

/** Returns the id that a name has in one of the name maps of a CRUSH map. */
export const idOf = (names: ReadonlyMap<number, string>, name: string): number | undefined =>
  [...names].find(([, known]) => known === name)?.[0]

/** A rule that chooses OSDs in distinct failure domains below one bucket. */
export interface SimpleRule {
  readonly root: number
  /** Bucket type of the failure domain. 0 is the OSD. */
  readonly domain: number
  readonly mode: string
  /** Number of shards, if the rule is for erasure-coded pools. */
  readonly shards?: number
}

const step = (op: number, arg1 = 0, arg2 = 0): CrushRuleStep => ({ op, arg1, arg2 })

function ruleOf(id: number, { root, domain, mode, shards }: SimpleRule): CrushRule {
  const { Take, Emit, ChooseFirstn, ChooseIndep, ChooseleafFirstn, ChooseleafIndep } = CrushRuleOp
  const isIndep = mode === 'indep'
  const tries = isIndep ? [step(CrushRuleOp.SetChooseleafTries, 5), step(CrushRuleOp.SetChooseTries, 100)] : []
  const [choose, chooseleaf] = isIndep ? [ChooseIndep, ChooseleafIndep] : [ChooseFirstn, ChooseleafFirstn]
  return {
    ruleset: id,
    type: shards === undefined ? CrushRuleType.Replicated : CrushRuleType.Erasure,
    minSize: isIndep ? 3 : 1,
    maxSize: shards ?? (isIndep ? 20 : 10),
    steps: [...tries, step(Take, root), step(domain === 0 ? choose : chooseleaf, 0, domain), step(Emit)]
  }
}

/** Returns a copy of a CRUSH map with a new rule, which gets the lowest free id. */
export function withRule(crush: CrushMap, name: string, rule: SimpleRule): CrushMap {
  const id = [...crush.rules, undefined].indexOf(undefined)
  const rules = [...crush.rules]
  rules[id] = ruleOf(id, rule)
  const ruleNameMap = new Map([...crush.ruleNameMap, [id, name] as const].sort(([a], [b]) => a - b))
  return { ...crush, rules, ruleNameMap, encoding: undefined }
}

export function withoutRule(crush: CrushMap, id: number): CrushMap {
  const ruleNameMap = new Map([...crush.ruleNameMap].filter(([other]) => other !== id))
  return { ...crush, rules: crush.rules.with(id, undefined), ruleNameMap, encoding: undefined }
}
