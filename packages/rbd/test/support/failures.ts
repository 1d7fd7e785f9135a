import type { TestCluster } from '@cephwire/test-monitor'

/** Makes the next call of a class method, such as `rbd.set_size`, fail with EIO. */
export function failOnce({ objectClasses }: TestCluster, method: string): void {
  const original = objectClasses.get(method)!
  objectClasses.set(method, () => {
    objectClasses.set(method, original)
    throw new Error(`${method} is interrupted`)
  })
}
