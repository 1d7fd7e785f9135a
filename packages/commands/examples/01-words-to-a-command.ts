import { InvalidCommandError } from '@cephwire/commands'
import { resolveCommand, parseDescriptions } from '@cephwire/commands/argparse'

// Output of get_command_descriptions. A real cluster describes hundreds of commands.
const sig = ['coffee', 'brew', { name: 'cups', type: 'CephInt', range: '1|9' }]
const cluster = parseDescriptions(JSON.stringify({ cmd1: { sig, help: 'make coffee', flags: 8 } }))

console.log(resolveCommand('coffee brew 2', cluster))

try {
  resolveCommand({ prefix: 'coffee brew', cups: 10 }, cluster)
} catch (error) {
  if (error instanceof InvalidCommandError) console.log(error.argument, error.allowed)
}
