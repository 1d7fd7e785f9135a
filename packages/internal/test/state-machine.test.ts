import { expect } from 'chai'
import { createStateMachine } from '@cephwire/internal'
import { IllegalTransitionError } from '../src/state-machine.js'

const doors = { open: ['shut'], shut: ['open', 'locked'], locked: ['shut'] } as const
type Door = keyof typeof doors

describe('createStateMachine()', () => {
  it('a state machine follows the transitions in its table', () => {
    const door = createStateMachine<Door>(doors, 'open')
    door.move('shut')
    door.move('locked')
    expect(door.state).to.equal('locked')
  })

  it('a state machine throws IllegalTransitionError for any other transition and keeps its state', () => {
    const states = Object.keys(doors) as Door[]
    for (const from of states) {
      for (const to of states) {
        if ((doors[from] as readonly Door[]).includes(to)) continue
        const door = createStateMachine<Door>(doors, from)
        expect(() => door.move(to)).to.throw(IllegalTransitionError, `Illegal transition from ${from} to ${to}`)
        expect(door.state).to.equal(from)
      }
    }
  })
})
