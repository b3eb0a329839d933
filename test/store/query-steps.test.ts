import { expect, test, vi } from "vitest";
import { compareKeys, keysWithPrefix } from "../../src/store/key-range.ts";
import { readRange } from "../../src/store/read-range.ts";
import { NO_LEASE, type RangeItem, type RangeQuery } from "../../src/store/records.ts";
import { KeyStore } from "../../src/store/mvcc/key-store.ts";
import { Versions } from "../../src/store/mvcc/versions.ts";

const KEYS = 20_000;
const RANGE = keysWithPrefix(Buffer.from("m/"));
const keyOf = (index: number): Buffer => Buffer.from(`m/${String(index).padStart(5, "0")}`);

/** Few keys, then many, then half of them deleted, then a quarter written again. */
const store = new KeyStore();
const revisions = [
  (index: number) => index % 5_000 === 4_999 && store.put(keyOf(index), keyOf(index), NO_LEASE),
  (index: number) => store.put(keyOf(index), keyOf((index * 7_919) % KEYS), NO_LEASE),
  (index: number) => index < KEYS / 2 && store.delete(keyOf(index)),
  (index: number) => index < KEYS / 4 && store.put(keyOf(index), keyOf(index), NO_LEASE),
].map((change) => {
  for (let index = 0; index < KEYS; index++) change(index);
  return store.commit();
});

const NONE = { minModRevision: 99, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
const SHAPES: Record<string, [Partial<RangeQuery>, (all: readonly RangeItem[]) => readonly RangeItem[]]> = {
  "a page": [{}, (all) => all],
  "a count": [{ only: "count" }, () => []],
  "a filter": [{ filter: NONE }, () => []],
  "a sort": [
    { order: { by: "value", descending: true } },
    (all) => all.toSorted((a, b) => compareKeys(b.value, a.value)),
  ],
};

test.each(revisions.flatMap((revision) => Object.keys(SHAPES).map((shape) => [shape, revision] as const)))(
  "each step of %s at revision %d looks at few versions",
  (shape, revision) => {
    const [options, select] = SHAPES[shape] as (typeof SHAPES)[string];
    const all = store.page({ ...RANGE, revision, limit: 0 }).items;
    const looks = [vi.spyOn(Versions.prototype, "compareKey"), vi.spyOn(Versions.prototype, "key")];
    const steps = readRange(store, { ...RANGE, revision, limit: 3, ...options }, revision);
    let [step, most]: [IteratorResult<void, unknown>, number] = [{ done: false, value: undefined }, 0];
    while (step.done !== true) {
      step = steps.next();
      for (const look of looks) most = Math.max(most, look.mock.calls.length);
      for (const look of looks) look.mockClear();
    }
    for (const look of looks) look.mockRestore();
    expect(most).toBeLessThan(7_000);
    expect(step.value).toMatchObject({ count: all.length, items: select(all).slice(0, 3) });
  },
);
