import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { RangeResult } from "../../../src/store/records.ts";
import { finish } from "../../../src/store/steps.ts";
import { addRecords } from "../../../src/store/transactions/missing-records.ts";
import { withoutRecords } from "../../../src/store/transactions/result-codec.ts";
import type { Operation } from "../../../src/store/transactions/transaction.ts";
import { between, del, from, get, key, put, run } from "../../etcd/builders.ts";
import { SynodStore } from "../../etcd/synod-store.ts";

const NAMES = ["\0", "a", "a\0", "b", "c", "d", "e", "f"];
const name = fc.constantFrom(...NAMES);
const range = fc.oneof(
  name.map(key),
  name.map(from),
  fc.tuple(name, name).map((ends) => between(...ends)),
);
const order = fc.record({ by: fc.constantFrom("key", "value", "version", "modRevision"), descending: fc.boolean() });
const options = fc.record({ limit: fc.nat(4), order, only: fc.constantFrom("keys", "count") }, { requiredKeys: [] });
const step: fc.Arbitrary<Operation> = fc.oneof(
  fc.tuple(name, name).map((pair) => put(...pair)),
  range.map(del),
  fc.tuple(range, options).map((pair) => get(...pair)),
);

/** Without the keys that previous records have when they are read again. */
const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (field, item) => {
      if (field === "previous" && item?.key !== undefined) return { ...item, key: undefined };
      return typeof item === "bigint" ? String(item) : item;
    }),
  );

it("the history has all that a transaction read, also between two of its writes", async () =>
  await fc.assert(
    fc.property(fc.shuffledSubarray(NAMES), fc.array(step, { minLength: 3, maxLength: 6 }), async (keys, steps) => {
      const store = new SynodStore();
      for (const each of keys) store.answer(run(put(each, each)));
      const first = store.answer(run(...steps));
      if (first.type !== "transaction") return;
      const again = await addRecords(
        {
          async *chunks(query, convert) {
            const { items, more } = store.state.answer({ ...query, type: "range" }) as RangeResult;
            yield { parts: [convert(items)], count: items.length, more };
          },
          compute: async (work) => finish(work),
          reserve: () => {},
        },
        run(...steps),
        { ...withoutRecords(first), repeated: true },
      );
      expect(plain(again.results)).toEqual(plain(first.results));
    }),
    { numRuns: 1_500 },
  ));
