/** After this many calls the event loop gets a turn, so that signals and messages from other threads are handled. */
const CALLS_PER_TURN = 4_096;
let calls = 0;

const AT_ONCE = Promise.resolve();

/**
 * Resolves when all settled promises have run their continuations. `nextTick` callbacks run only when no promise
 * continuation is left. The first `then` makes sure that this also holds if Node called the caller directly, outside
 * any continuation.
 */
export function drainPromises(): Promise<void> {
  return new Promise(
    (resolve) =>
      void AT_ONCE.then(() => {
        calls += 1;
        if (calls % CALLS_PER_TURN === 0) setImmediate(resolve);
        else process.nextTick(resolve);
      }),
  );
}
