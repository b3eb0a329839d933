/**
 * Work that is done in steps. Each step takes well under a millisecond, so that a command that touches every key does
 * not hold up the event loop (rule 26, bounded work).
 */
export type Steps<T> = Generator<void, T, undefined>;

/** The number of keys that one step reads or writes. */
export const KEYS_PER_STEP = 256;

/** Runs all steps at once. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
