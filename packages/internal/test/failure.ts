/** Resolves to the reason of a rejection. Rejects if the promise is fulfilled. */
export const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => Promise.reject(new Error('Expected a rejection')),
    (error: unknown) => error
  )
