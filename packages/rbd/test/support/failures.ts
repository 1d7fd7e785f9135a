import { expect } from 'chai'
import type { TestCluster } from '@cephwire/test-monitor'

/** Returns the error of a call that must fail. */
export const rejectionOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => expect.fail('The call succeeded'),
    (error: unknown) => error
  )

/** Makes the next call of a class method, such as `rbd.set_size`, fail with EIO. */
export function failOnce({ objectClasses }: TestCluster, method: string): void {
  const original = objectClasses.get(method)!
  objectClasses.set(method, () => {
    objectClasses.set(method, original)
    throw new Error(`${method} is interrupted`)
  })
}
