/** Removes the lines in which cephwire explains an error. In their place, Ceph's `rbd` has the log of librbd. */
export const withoutExplanations = (stderr: string): string => stderr.replace(/^cephwire: .*\n/gm, '')
