import type { Command } from '@cephwire/commands'

// Add the commands of a mgr module or a test monitor by module augmentation.
declare module '@cephwire/commands' {
  interface CommandArguments {
    'tea brew': { cups: number }
  }
}

const tea: Command<'tea brew'> = { prefix: 'tea brew', cups: 2 }
console.log(tea)
