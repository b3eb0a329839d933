/// <reference lib="esnext.temporal" />
import nodeCrypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { SeededRandom } from "../../simulation/scenario/seeded-random.ts";

/** The clock and the random numbers that one call of the user's code sees. */
export interface Surroundings {
  readonly nowMs: number;
  readonly seed: number;
}

/**
 * Records that the user's code called a source of time or randomness, such as `Date.now`, and returns the simulated
 * clock and generator to answer from. Null while the user's code is not running.
 */
let use: ((source: string) => { readonly nowMs: number; readonly random: SeededRandom }) | null = null;

/**
 * Computes the simulated result of a function such as `Math.random`. The real one runs first, to check the arguments.
 */
type Fake = (from: ReturnType<NonNullable<typeof use>>, result: never, ...given: never[]) => unknown;

const uuid: Fake = ({ random }, real: string) =>
  `xxxxxxxx-xxxx-${real[14]}xxx-8xxx-xxxxxxxxxxxx`.replace(/x/g, () => random.below(16).toString(16));
const fill: Fake = ({ random }, target: Uint8Array, _, offset: number = 0, size: number = Infinity) => {
  const { buffer = target as never, byteOffset, byteLength, BYTES_PER_ELEMENT: unit = 1 } = target;
  const bytes = new Uint8Array(buffer, byteOffset, byteLength).subarray(offset * unit, (offset + size) * unit);
  return (bytes.set(random.bytes(bytes.length)), target);
};
const integer: Fake = ({ random }, _, first: number, end?: number) =>
  end === undefined ? random.below(first) : random.integer(first, end - 1);
const uptime: Fake = ({ nowMs }) => nowMs / 1_000;
const hrtime: Fake = ({ nowMs }, _, [seconds, nanos]: [number, number] = [0, 0]) => {
  const ms = nowMs - seconds * 1_000 - Math.floor(nanos / 1e6);
  return [Math.floor(ms / 1_000), (ms % 1_000) * 1e6];
};
const zoned = (nowMs: number, zone = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime =>
  Temporal.Instant.fromEpochMilliseconds(nowMs).toZonedDateTimeISO(zone);

/**
 * The sources of time and randomness that are replaced; docs/how-to/simulate.md lists them. Each owner is looked up at
 * each use, because fake timers replace some.
 */
const SOURCES: readonly (readonly [name: string, owner: () => object | undefined, Record<string, Fake>])[] = [
  ["Date", () => Date, { now: ({ nowMs }) => nowMs }],
  ["Math", () => Math, { random: ({ random }) => random.next() }],
  ["performance", () => performance, { now: ({ nowMs }) => nowMs }],
  ["process.hrtime", () => process.hrtime, { bigint: ({ nowMs }) => BigInt(nowMs) * 1_000_000n }],
  ["process", () => process, { hrtime, uptime }],
  ["os", () => os, { uptime }],
  ["crypto", () => crypto, { randomUUID: uuid, getRandomValues: fill }],
  ["crypto", () => nodeCrypto, { randomUUID: uuid, randomUUIDv7: uuid, randomInt: integer }],
  ["crypto", () => nodeCrypto, { randomBytes: fill, randomFillSync: fill }],
  [
    "Temporal.Now",
    () => globalThis.Temporal?.Now,
    {
      instant: ({ nowMs }) => zoned(nowMs).toInstant(),
      zonedDateTimeISO: ({ nowMs }, _, zone) => zoned(nowMs, zone),
      plainDateTimeISO: ({ nowMs }, _, zone) => zoned(nowMs, zone).toPlainDateTime(),
      plainDateISO: ({ nowMs }, _, zone) => zoned(nowMs, zone).toPlainDate(),
      plainTimeISO: ({ nowMs }, _, zone) => zoned(nowMs, zone).toPlainTime(),
    },
  ],
];

/**
 * Replaces the sources of time and chance while `run` runs, and notes in `used` which ones it calls. So even a mistake
 * that depends on them follows from the seed. `run` is synchronous, so no other code sees the replacements.
 */
export function within<T>({ nowMs, seed }: Surroundings, run: () => T, used = new Set<string>()): T {
  const from = { nowMs, random: new SeededRandom(seed) };
  const undo = [...trapSources(), ...trapDefaultDates()];
  use = (source) => (used.add(`${source}()`), from);
  try {
    return run();
  } finally {
    use = null;
    for (const each of undo) each();
  }
}

function* trapSources(): Generator<() => void> {
  for (const [title, find, fakes] of SOURCES) {
    const owner = (find() ?? {}) as Record<string, () => never>;
    for (const [name, fake] of Object.entries(fakes)) {
      const apply = (real: () => never, self: unknown, given: never[]): unknown => {
        const result = Reflect.apply(real, self, given) as never;
        // Pass the real result on outside the user's code, and for a call with a callback, which returns nothing to
        // fake.
        return use === null || result === undefined ? result : fake(use(`${title}.${name}`), result, ...given);
      };
      if (owner[name]) yield replace(owner, name, { value: new Proxy(owner[name], { apply }), writable: true });
    }
  }
}

/** Replaces `Date` and `Intl.DateTimeFormat`'s methods, which read the clock when they are called without a date. */
function* trapDefaultDates(): Generator<() => void> {
  const now = (source: string): number => use?.(source).nowMs ?? Date.now();
  const date = new Proxy(Date, {
    apply: (Real) => String(new Real(now("Date"))),
    construct: (Real, given, Made): object =>
      Reflect.construct(Real, given.length > 0 ? given : [now("new Date")], Made === date ? Real : Made),
  });
  yield replace(globalThis, "Date", { value: date, writable: true });
  yield replace(Date.prototype, "constructor", { value: date, writable: true });
  const { prototype } = Intl.DateTimeFormat;
  for (const name of ["format", "formatToParts"]) {
    const real = Reflect.getOwnPropertyDescriptor(prototype, name) as PropertyDescriptor;
    function get(this: object): unknown {
      return (at = now(`Intl.DateTimeFormat().${name}`)) => (real.get?.call(this) ?? real.value).call(this, at);
    }
    if (real) yield replace(prototype, name, { get });
  }
}

function replace(owner: object, name: string, property: PropertyDescriptor): () => void {
  const before = Reflect.getOwnPropertyDescriptor(owner, name);
  Reflect.defineProperty(owner, name, { ...property, configurable: true });
  return () => (before ? Reflect.defineProperty(owner, name, before) : Reflect.deleteProperty(owner, name));
}

// Install the traps in the named exports of Node's modules once. Outside `within`, they pass calls through. Updating
// the exports for each call would be slow, and would leave a test's mocked timers in them.
within({ nowMs: 0, seed: 0 }, () => ((use = null), syncBuiltinESMExports()));
