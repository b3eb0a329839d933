/**
 * Starts `attempt` now and again every `everyMs`, and settles with the outcome of the first to finish. Attempts must
 * have a timeout, which bounds their number.
 */
export function hedge<T>(attempt: () => Promise<T>, everyMs: number): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const start = (): void => void Promise.resolve().then(attempt).then(resolve, reject);
  const timer = setInterval(start, everyMs);
  start();
  return promise.finally(() => clearInterval(timer));
}
