import { bound } from "../base/codec/bound.ts";
import type { Steps } from "../engine/state-machine.ts";

export type { Steps };

/** The number of keys that one step reads or writes. */
export const KEYS_PER_STEP = bound("keysPerStep", 256);

/** Comparing or copying a long key takes as long as this many ordinary keys. */
export function weightOfKey(bytes: number): number {
  return 1 + (bytes >> 10);
}

/** Runs all steps at once. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
