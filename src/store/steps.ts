import { bound } from "../base/codec/bound.ts";
import type { Steps } from "../engine/state-machine.ts";

export type { Steps };

/** The number of keys that one step reads or writes. */
export const KEYS_PER_STEP = bound("keysPerStep", 256);

/** The cost of comparing or copying a key of this length, where an ordinary key costs 1. */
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
