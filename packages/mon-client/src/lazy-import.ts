/**
 * Marks a namespace import that most commands do not need, and returns it.
 *
 * In a library, `import()` fails for good after a moment without file descriptors, or when a deploy has replaced node_modules. So
 * the library imports everything at once. Only the bundler of the command line turns these calls into `import()` (ADR 8).
 */
export const lazyImport = <Module>(namespace: Module): Promise<Module> => Promise.resolve(namespace)
