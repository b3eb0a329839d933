import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ALL_KEYS, type KeyRange, ONE_KEY, TO_THE_END } from "../../../src/store/key-range.ts";
import { keyFromText } from "../../../src/store/key.ts";
import type { FrozenStore } from "../../../src/store/mvcc/frozen-store.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import { bytesOf, contents, itemsOf, plain, restore, SMALL } from "./helpers.ts";
import { ModelStore } from "./model-store.ts";

const key = fc.oneof(
  fc.integer({ min: 0, max: 40 }).map((number) => keyFromText(`common/${number}`)),
  fc.uint8Array({ minLength: 1, maxLength: 3 }).map((bytes) => bytes.map((byte) => byte & 0x81)),
  fc.uint8Array({ minLength: 1, maxLength: 9 }),
);
const value = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.constant(new Uint8Array(300).fill(7)));
const lease = fc.oneof(
  { weight: 3, arbitrary: fc.constant(0n) },
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
);
const range: fc.Arbitrary<KeyRange> = fc.record({
  start: key,
  end: fc.oneof(fc.constant(ONE_KEY), fc.constant(TO_THE_END), key),
});

type Step =
  | { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array; readonly lease: bigint }
  | { readonly type: "delete"; readonly key: Uint8Array }
  | { readonly type: "deleteRange"; readonly range: KeyRange }
  | { readonly type: "commit" | "freeze" | "restore" }
  | { readonly type: "release"; readonly which: number }
  | { readonly type: "compact"; readonly back: number }
  | { readonly type: "reclaim"; readonly steps: number }
  | { readonly type: "read"; readonly range: KeyRange; readonly limit: number; readonly back: number };

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: fc.record({ type: fc.constant("put" as const), key, value, lease }) },
  { weight: 4, arbitrary: fc.record({ type: fc.constant("delete" as const), key }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("deleteRange" as const), range }) },
  { weight: 8, arbitrary: fc.constant({ type: "commit" as const }) },
  { weight: 1, arbitrary: fc.constant({ type: "freeze" as const }) },
  { weight: 1, arbitrary: fc.constant({ type: "restore" as const }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("release" as const), which: fc.nat(9) }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant("compact" as const), back: fc.nat(5) }) },
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant("reclaim" as const), steps: fc.integer({ min: 1, max: 40 }) }),
  },
  { weight: 4, arbitrary: fc.record({ type: fc.constant("read" as const), range, limit: fc.nat(5), back: fc.nat(8) }) },
);

/** A store and its model, which take the same steps. */
class Pair {
  store = new KeyStore(SMALL);
  readonly model = new ModelStore();
  #frozen: { readonly frozen: FrozenStore; readonly bytes: Buffer }[] = [];

  run(step: Step): void {
    const { store, model } = this;
    switch (step.type) {
      case "put":
        expect(store.put(step.key, step.value, step.lease)).toEqual(model.put(step.key, step.value, step.lease));
        break;
      case "delete":
        expect(store.delete(step.key)).toBe(model.delete(step.key));
        break;
      case "deleteRange":
        this.#deleteRange(step.range);
        break;
      case "commit":
        expect(store.commit()).toBe(model.commit());
        break;
      case "freeze":
        this.#freeze();
        break;
      case "restore":
        this.#restore();
        break;
      case "release":
        for (const { frozen } of this.#frozen.splice(step.which, 1)) frozen.release();
        break;
      case "compact":
        this.#compact(model.revision - step.back);
        break;
      case "reclaim":
        store.reclaim(step.steps);
        break;
      case "read":
        this.#read(step.range, step.limit, model.revision + 1 - step.back);
    }
  }

  /** Compares all that can be read, and writes the frozen stores while the other steps run. */
  check(meanwhile: readonly Step[]): void {
    const steps = meanwhile.filter(({ type }) => type !== "release").values();
    for (const { frozen, bytes } of this.#frozen) {
      const written = bytesOf(frozen, () => {
        const { value, done } = steps.next();
        if (done !== true) this.run(value);
      });
      expect(written.equals(bytes)).toBe(true);
    }
    const read = contents(this.store, (revision) => itemsOf(this.store, ALL_KEYS, revision));
    expect(read).toEqual(contents(this.model, (revision) => this.model.items(ALL_KEYS, revision)));
  }

  /** Deletes one key after the other, while memory moves. */
  #deleteRange(range: KeyRange): void {
    const expected = this.model.items(range).map(({ key }) => key);
    const keys: Uint8Array[] = [];
    for (const key of this.store.keys(range)) {
      keys.push(key);
      expect(this.store.delete(key)).toBe(this.model.delete(key));
      this.store.reclaim(3);
    }
    expect(plain(keys)).toEqual(plain(expected));
  }

  #freeze(): void {
    const frozen = this.store.freeze();
    this.#frozen.push({ frozen, bytes: bytesOf(frozen) });
  }

  /** Continues with a restored store. It writes the same bytes as the old one. */
  #restore(): void {
    expect(this.store.commit()).toBe(this.model.commit());
    const bytes = bytesOf(this.store.freeze());
    this.store = restore(bytes);
    expect(bytesOf(this.store.freeze()).equals(bytes)).toBe(true);
  }

  #compact(revision: number): void {
    if (revision < 1) return;
    this.store.compact(revision);
    this.model.compact(revision);
    expect(this.store.compactRevision).toBe(this.model.compactRevision);
  }

  #read(range: KeyRange, limit: number, revision: number): void {
    if (revision < Math.max(1, this.model.compactRevision)) return;
    const { store, model } = this;
    const all = model.items(range, revision);
    const items = limit === 0 ? all : all.slice(0, limit);
    const page = { items, more: items.length < all.length };
    expect(plain(store.page({ ...range, revision, limit }))).toEqual(plain(page));
    expect(store.count(range, revision)).toBe(all.length);
    const [leased, query] = [all.filter(({ lease }) => lease !== 0n), { ...range, leasedOnly: true } as const];
    expect(plain(store.page({ ...query, revision, limit: 0 }).items)).toEqual(plain(leased));
    expect(store.count(query, revision)).toBe(leased.length);
    expect(plain(store.get(range.start, revision))).toEqual(plain(model.get(range.start, revision)));
  }
}

test("any sequence of writes, compactions, snapshots and reads gives the answers of the plain model", async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 300, size: "max" }),
      fc.array(step, { maxLength: 60, size: "max" }),
      (steps, meanwhile) => {
        const pair = new Pair();
        for (const each of steps) pair.run(each);
        pair.check(meanwhile);
      },
    ),
    { numRuns: 100 },
  );
});
