import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { WatchHub } from "../../../../src/store/member/watches/watch-hub.ts";
import { ALL_KEYS, type KeyRange, keysWithPrefix, oneKey } from "../../../../src/store/key-range.ts";
import { KeyStore } from "../../../../src/store/mvcc/key-store.ts";
import { FakeHistory } from "./fake-history.ts";
import { FakeReader } from "./fake-reader.ts";

/** A hub whose clock advances by `stepMs` whenever it is read, so that every budget runs out at some time. */
class Bench {
  readonly history = new FakeHistory();
  readonly hub: WatchHub;
  readonly #tasks: (() => void)[] = [];
  readonly ended: string[] = [];
  nowMs = 0;

  constructor(stepMs = 0) {
    let seed = 1;
    this.hub = new WatchHub({
      nowMs: () => (this.nowMs += stepMs),
      random: () => (seed = (seed * 16_807) % 2_147_483_647) / 2_147_483_647,
      defer: (task) => void this.#tasks.push(task),
      source: () => this.history,
      ended: ({ code }) => void this.ended.push(code),
    });
  }

  /** Without `from`, the watch begins with the next change. `only` leaves out the others. */
  watch(range: KeyRange, from: number | null = null, skip = 0, only?: "puts" | "deletes"): FakeReader {
    const position = from === null ? null : { revision: from, skip };
    return new FakeReader(this.hub, this.history, {
      ...range,
      from: position,
      ...(only === undefined ? {} : { only }),
    });
  }

  step(): boolean {
    const task = this.#tasks.shift();
    task?.();
    return task !== undefined;
  }

  /** Runs everything that the hub has planned, and then lets quiet watches hear of progress. */
  settle(): void {
    this.hub.changed();
    this.#rest();
    this.nowMs += 10_000;
    this.hub.tick();
    this.#rest();
  }

  #rest(): void {
    for (let steps = 0; this.step(); steps++) if (steps > 10_000) throw new Error("the hub does not come to rest");
  }
}

const prefix = (text: string): KeyRange => keysWithPrefix(Buffer.from(text));
const keysOf = (reader: FakeReader): string[] => reader.received.map(({ key }) => Buffer.from(key).toString());
const many = (count: number): string[] => Array.from({ length: count }, (_, index) => `a/${index}`);

describe("a watch", () => {
  test("gets the history from its revision on, and then each change", () => {
    const bench = new Bench();
    for (const key of ["a/1", "b", "a/2", "a/3"]) bench.history.write([key]);
    const reader = bench.watch(prefix("a/"), 4);
    bench.settle();
    bench.history.write(["a/4"]);
    bench.hub.changed();
    expect(keysOf(reader)).toEqual(["a/2", "a/3", "a/4"]);
  });

  test("gets the changes of one revision together", () => {
    const bench = new Bench();
    const reader = bench.watch(prefix("a"));
    bench.history.write(["a/1", "b", "a/2"]);
    bench.hub.changed();
    expect(reader.batches).toMatchObject([{ next: { revision: 3, skip: 0 }, changes: [{}, {}] }]);
  });

  test("of a future revision is silent until then", () => {
    const bench = new Bench();
    const reader = bench.watch(ALL_KEYS, 4);
    bench.history.write(["a"]);
    bench.history.write(["b"]);
    bench.settle();
    expect(reader.batches).toEqual([]);
    bench.history.write(["c"]);
    bench.settle();
    expect(keysOf(reader)).toEqual(["c"]);
  });

  test("of a future revision gets nothing that others of its range are still waiting for", () => {
    const bench = new Bench();
    const readers = [bench.watch(ALL_KEYS), bench.watch(ALL_KEYS, 3)];
    for (const key of ["a", "b"]) bench.history.write([key]);
    bench.hub.changed();
    expect(readers.map(keysOf)).toEqual([["a", "b"], ["b"]]);
  });

  test("gets progress notifications while its own keys do not change", () => {
    const bench = new Bench();
    const reader = bench.watch(prefix("a"));
    bench.history.write(["b"]);
    bench.settle();
    expect(reader.batches).toEqual([{ next: { revision: 3, skip: 0 }, changes: [] }]);
    bench.settle();
    expect(reader.batches).toHaveLength(1);
  });

  test("gets a huge revision in parts, and can continue after any of them", () => {
    const bench = new Bench(1);
    const reader = bench.watch(prefix("a/"));
    bench.history.write(["b", ...many(9000)]);
    bench.settle();
    expect(reader.batches.length).toBeGreaterThan(2);
    const { revision, skip } = reader.batches[1]?.next ?? { revision: 0, skip: 0 };
    expect(skip).toBeGreaterThan(0);
    const other = bench.watch(prefix("a/"), revision, skip);
    bench.settle();
    expect(other.received).toHaveLength(9001 - skip);
  });

  test.each([
    ["is split by its size", "v".repeat(100_000), 0],
    ["began before the watch", "v", 1],
  ])("gets the end of a revision that %s without a later revision", (_why, value, skip) => {
    const bench = new Bench();
    bench.history.write(many(2), value);
    bench.history.write(many(10), value);
    bench.history.write(["a/later"]);
    const reader = bench.watch(prefix("a/"), 3, skip);
    bench.settle();
    const revisions = reader.batches.map(({ changes }) => [...new Set(changes.map(({ revision }) => revision))]);
    expect(revisions.slice(-2)).toEqual([[3], [4]]);
  });

  test("gets small revisions in one batch, even if each begins with a key outside its range", () => {
    const bench = new Bench();
    bench.history.write(["a/full"], "v".repeat(300_000));
    for (const key of many(3)) bench.history.write(["b", key]);
    const reader = bench.watch(prefix("a/"), 2);
    bench.settle();
    expect(reader.batches.map(({ changes }) => changes.length)).toEqual([1, 3]);
  });

  test("can leave out puts or deletes", () => {
    const bench = new Bench();
    const puts = bench.watch(ALL_KEYS, 2, 0, "puts");
    const deletes = bench.watch(ALL_KEYS, 2, 0, "deletes");
    bench.history.write(["a"]);
    bench.history.write(["a"], "");
    bench.settle();
    expect([puts, deletes].map((reader) => reader.received.map(({ revision }) => revision))).toEqual([[2], [3]]);
  });

  test("shares its batches with the other watches of its range, so that they are encoded once", () => {
    const bench = new Bench();
    const readers = [bench.watch(prefix("a")), bench.watch(prefix("a"))];
    bench.history.write(["a"]);
    bench.hub.changed();
    expect(readers[0]?.batches[0]).toBe(readers[1]?.batches[0]);
  });
});

describe("a slow reader", () => {
  test("delays nobody, and continues where it was", () => {
    const bench = new Bench();
    const [slow, fast] = [bench.watch(ALL_KEYS), bench.watch(ALL_KEYS)];
    slow.isSlow = true;
    for (const key of ["a", "b"]) {
      bench.history.write([key]);
      bench.settle();
    }
    expect([keysOf(slow), keysOf(fast), bench.hub.lag]).toEqual([[], ["a", "b"], 2]);
    slow.isSlow = false;
    slow.watch.resume();
    bench.settle();
    expect([keysOf(slow), bench.hub.lag]).toEqual([["a", "b"], 0]);
  });

  test("lags by the age of the first change that it has not been sent", () => {
    const bench = new Bench();
    const slow = bench.watch(ALL_KEYS);
    expect(bench.hub.lagMs).toBe(0);
    slow.isSlow = true;
    for (const key of ["a", "b"]) {
      bench.history.write([key]);
      // It records the time before the clock advances by ten seconds.
      bench.settle();
    }
    expect(bench.hub.lagMs).toBe(10_000);
    slow.isSlow = false;
    slow.watch.resume();
    bench.settle();
    expect(bench.hub.lagMs).toBe(0);
  });

  test("is told when the history that it needs was compacted", () => {
    const bench = new Bench();
    const slow = bench.watch(ALL_KEYS);
    slow.isSlow = true;
    for (const key of ["a", "b", "c"]) bench.history.write([key]);
    bench.settle();
    bench.history.compact(3);
    slow.watch.resume();
    expect(slow.end).toMatchObject({ code: "SYNOD_ERR_COMPACTED", details: { compactRevision: 3 } });
    expect(bench.hub.size).toBe(0);
  });
});

test("a watch can begin at the compacted revision, but not before it", () => {
  const bench = new Bench();
  for (const key of ["a", "b", "c"]) bench.history.write([key]);
  bench.history.compact(3);
  expect(() => bench.watch(ALL_KEYS, 2)).toThrow(SynodError);
  const reader = bench.watch(ALL_KEYS, 3);
  bench.settle();
  expect(keysOf(reader)).toEqual(["b", "c"]);
});

test("watchers far behind do not keep others waiting", () => {
  const bench = new Bench(1);
  for (let count = 0; count < 4000; count++) bench.history.write(["a"]);
  bench.hub.changed();
  const far = bench.watch(ALL_KEYS, 2000);
  bench.step();
  const further = bench.watch(ALL_KEYS, 2);
  while (further.batches.length === 0) expect(bench.step()).toBe(true);
  expect(far.next.revision).toBeLessThan(4000);
  bench.settle();
  expect([far, further].map(({ next }) => next.revision)).toEqual([4002, 4002]);
});

test("all watches can be ended with a reason", () => {
  const bench = new Bench();
  const readers = [bench.watch(ALL_KEYS), bench.watch(ALL_KEYS, 9)];
  bench.hub.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
  expect(readers.map(({ end }) => end?.code)).toEqual(["SYNOD_ERR_NO_LEADER", "SYNOD_ERR_NO_LEADER"]);
  expect([bench.hub.size, bench.ended]).toEqual([0, ["SYNOD_ERR_NO_LEADER", "SYNOD_ERR_NO_LEADER"]]);
});

type Step =
  | { readonly do: "write"; readonly keys: readonly string[]; readonly value: string }
  | { readonly do: "watch"; readonly range: KeyRange; readonly back: number; readonly skip: number }
  | { readonly do: "slow" | "ready" | "close"; readonly reader: number }
  | { readonly do: "compact"; readonly back: number }
  | { readonly do: "changed" | "step" | "tick" };

const someKey = fc.constantFrom("a", "a/1", "a/2", "b", "b/1", "c");
const someKeys = fc.oneof(
  { weight: 9, arbitrary: fc.uniqueArray(someKey, { minLength: 1 }) },
  { weight: 1, arbitrary: fc.constant(many(2500)) },
);
const someRange = fc.oneof(
  fc.constant(ALL_KEYS),
  someKey.map(prefix),
  someKey.map((key) => oneKey(Buffer.from(key))),
);
const someSteps = fc.array(
  fc.oneof(
    { weight: 9, arbitrary: fc.record({ do: fc.constant("write"), keys: someKeys, value: fc.constantFrom("", "v") }) },
    {
      weight: 4,
      arbitrary: fc.record({
        do: fc.constant("watch"),
        range: someRange,
        back: fc.integer({ min: -3, max: 12 }),
        skip: fc.nat(3),
      }),
    },
    { weight: 4, arbitrary: fc.record({ do: fc.constantFrom("slow", "ready", "close"), reader: fc.nat(9) }) },
    { weight: 1, arbitrary: fc.record({ do: fc.constant("compact"), back: fc.nat(8) }) },
    { weight: 12, arbitrary: fc.record({ do: fc.constantFrom("changed", "step", "tick") }) },
  ) as fc.Arbitrary<Step>,
  { maxLength: 80 },
);

class RandomRun {
  readonly bench: Bench;
  readonly readers: FakeReader[] = [];
  readonly closed = new Set<FakeReader>();

  constructor(stepMs: number) {
    this.bench = new Bench(stepMs);
  }

  perform(step: Step): void {
    const { history, hub } = this.bench;
    const reader = "reader" in step ? this.readers[step.reader] : undefined;
    switch (step.do) {
      case "write":
        return history.write(step.keys, step.value);
      case "watch": {
        const from = Math.max(history.compactRevision, history.revision + 1 - step.back);
        return void this.readers.push(this.bench.watch(step.range, from, step.skip));
      }
      case "slow":
        if (reader !== undefined) reader.isSlow = true;
        return;
      case "ready":
        if (reader !== undefined) reader.isSlow = false;
        return reader?.watch.resume();
      case "close":
        if (reader !== undefined) this.closed.add(reader);
        return reader?.watch.close();
      case "compact":
        return history.compact(history.revision - step.back);
      case "changed":
        return hub.changed();
      case "step":
        return void this.bench.step();
      case "tick":
        return hub.tick();
    }
  }

  /**
   * In the end, each watch has received all changes or was told that they were compacted. `FakeReader` compares the
   * changes.
   */
  finish(): void {
    for (const reader of this.readers) {
      reader.isSlow = false;
      reader.watch.resume();
    }
    this.bench.settle();
    const { revision, compactRevision } = this.bench.history;
    for (const { next, end, watch } of this.readers.filter((reader) => !this.closed.has(reader))) {
      if (end === null) expect(next.revision).toBe(Math.max(revision + 1, watch.from.revision));
      else expect([end.code, next.revision < compactRevision]).toEqual(["SYNOD_ERR_COMPACTED", true]);
    }
    expect(this.bench.hub.lag).toBe(0);
  }
}

test("whatever happens, every watch gets each of its changes once and in order (rule 24, watches without gaps)", async () => {
  await fc.assert(
    fc.property(someSteps, fc.constantFrom(0, 0.3, 1, 5), (steps, stepMs) => {
      const run = new RandomRun(stepMs);
      for (const step of steps) run.perform(step);
      run.finish();
    }),
    { numRuns: 500 },
  );
});

test("a watch of leased keys gets each change that gives or takes a lease, and no other", () => {
  const bench = new Bench();
  const store = new KeyStore();
  for (const lease of [0n, 7n, 7n, 0n, 0n]) {
    store.put(Buffer.from("k"), Buffer.from("v"), lease);
    bench.history.revision = store.commit();
  }
  bench.history.all.push(...store.changes(1));
  const revisions: number[] = [];
  bench.hub.watch(
    { ...ALL_KEYS, from: { revision: 1, skip: 0 }, only: "leased" },
    { take: ({ changes }) => revisions.push(...changes.map(({ revision }) => revision)) >= 0, ended: () => {} },
  );
  bench.settle();
  expect(revisions).toEqual([3, 4, 5]);
});

test("a watch that is up to date ends if history is freed before the hub has read it", () => {
  const bench = new Bench();
  const reader = bench.watch(ALL_KEYS);
  bench.settle();
  for (const key of ["a", "b"]) bench.history.write([key]);
  bench.history.compact(3);
  bench.settle();
  expect([keysOf(reader), bench.ended]).toEqual([[], ["SYNOD_ERR_COMPACTED"]]);
});
