import { SeededRandom } from "../../simulation/scenario/seeded-random.ts";

/** The clock and the random numbers that one call of the user's code sees. */
export interface Surroundings {
  readonly nowMs: number;
  readonly seed: number;
}

/**
 * Replaces the global sources of time and randomness while `run` runs, and notes in `used` which ones it calls. So even
 * a mistake that depends on them follows from the seed. `run` is synchronous, so no other code sees the replacements.
 */
export function within<T>({ nowMs, seed }: Surroundings, run: () => T, used = new Set<string>()): T {
  const random = new SeededRandom(seed);
  const use = <V>(name: string, value: V): V => (used.add(name), value);
  const uuid = (): string => "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replace(/x/g, () => random.below(16).toString(16));
  const date = new Proxy(Date, {
    get: (Real, name) => (name === "now" ? () => use("Date.now()", nowMs) : Reflect.get(Real, name)),
    apply: (Real) => String(new Real(use("Date()", nowMs))),
    construct: (Real, given, Made): object =>
      Reflect.construct(Real, given.length > 0 ? given : [use("new Date()", nowMs)], Made === date ? Real : Made),
  });
  const undo = [
    replace(globalThis, "Date", date),
    replace(Math, "random", () => use("Math.random()", random.next())),
    replace(performance, "now", () => use("performance.now()", nowMs)),
    replace(crypto, "randomUUID", () => use("crypto.randomUUID()", uuid())),
  ];
  try {
    return run();
  } finally {
    for (const each of undo) each();
  }
}

function replace(owner: object, name: string, value: unknown): () => void {
  const before = Reflect.getOwnPropertyDescriptor(owner, name);
  Reflect.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => (before ? Reflect.defineProperty(owner, name, before) : Reflect.deleteProperty(owner, name));
}
