import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../workspace.mjs'

/** Returns the exported names of an API report, and the members of those names as `Name.member`. */
export function namesOf(report) {
  const names = new Set()
  let owner
  for (const line of report.split('\n')) {
    const exported = /^export (?:abstract )?(?:\w+|\{) (?:\w+ as )?([\w$]+)/.exec(line)?.[1]
    const member = /^ {4}(?:(?:static|readonly|abstract|protected|get|set) )*([\w$]+)\??[(:<]/.exec(line)?.[1]
    if (exported !== undefined) names.add((owner = exported))
    else if (/^(class|interface|type|const|function|abstract) /.test(line)) owner = undefined
    else if (member !== undefined && owner !== undefined) names.add(`${owner}.${member}`)
  }
  return names
}

/**
 * Returns the smallest bump that covers the change of a package's API reports since a tag: major for a removed name or member,
 * minor for any other change. Whether a changed signature breaks its callers is for the reviewer to say.
 */
export function apiChange(git, tag, { name, directory, exports }) {
  const before = JSON.parse(git('show', `${tag}:${directory}/package.json`)).exports
  let change = { needed: 'patch' }
  for (const path of Object.keys({ ...before, ...exports }).filter(path => path !== './package.json')) {
    const file = `api/${join(name.replace('@cephwire/', ''), path).replaceAll('/', '-')}.api.md`
    const old = path in before ? git('show', `${tag}:${file}`) : ''
    const current = existsSync(join(root, file)) ? readFileSync(join(root, file), 'utf8') : ''
    const kept = namesOf(current)
    const removed = [...namesOf(old)].filter(each => !kept.has(each))
    if (removed.length > 0) return { needed: 'major', reason: `no longer has ${removed.slice(0, 5).join(', ')}` }
    if (current !== old) change = { needed: 'minor', reason: `has changed ${file}` }
  }
  return change
}
