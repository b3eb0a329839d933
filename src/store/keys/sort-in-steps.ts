import { KEYS_PER_STEP, type Steps } from "../steps.ts";

const DIGITS = 4096;

/** Sorts ids in place by their rank, an integer from 0 to `maxRank`. It is a radix sort, so ties keep their order. */
export function* sortInSteps(ids: Uint32Array, rankOf: (id: number) => number, maxRank: number): Steps<void> {
  const sorted = new Uint32Array(ids.length);
  for (let unit = 1; unit <= maxRank; unit *= DIGITS) {
    const digitOf = (id: number): number => Math.floor(rankOf(id) / unit) % DIGITS;
    const starts = new Uint32Array(DIGITS + 1);
    yield* eachInSteps(ids, (id) => void (starts[digitOf(id) + 1] as number)++);
    for (let digit = 1; digit < DIGITS; digit++) (starts[digit] as number) += starts[digit - 1] as number;
    yield* eachInSteps(ids, (id) => void (sorted[(starts[digitOf(id)] as number)++] = id));
    ids.set(sorted);
  }
}

function* eachInSteps(ids: Uint32Array, visit: (id: number) => void): Steps<void> {
  for (let start = 0; start < ids.length; start += KEYS_PER_STEP.value) {
    for (const id of ids.subarray(start, start + KEYS_PER_STEP.value)) visit(id);
    yield;
  }
}
