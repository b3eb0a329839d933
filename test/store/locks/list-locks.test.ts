import * as fc from "fast-check";
import { expect, it } from "vitest";
import { withBounds } from "../../../src/base/codec/bound.ts";
import { answerQuery } from "../../../src/store/answer-query.ts";
import { keyFromText, keyToText } from "../../../src/store/key.ts";
import { Keyspace } from "../../../src/store/keyspace.ts";
import { LeaseTable } from "../../../src/store/leases/lease-table.ts";
import { LeasedKeys } from "../../../src/store/leases/leased-keys.ts";
import { KeyStore } from "../../../src/store/mvcc/key-store.ts";
import type { LocksPage, LocksQuery } from "../../../src/store/queries.ts";
import { finish } from "../../../src/store/steps.ts";

/** These segments make names whose keys lie between the keys of other locks. */
const name = fc.array(fc.constantFrom("1", "5", "a", "z"), { minLength: 1, maxLength: 3 }).map((all) => all.join("/"));
const write = fc.record({ name, id: fc.integer({ min: 1, max: 9 }), isData: fc.nat(3).map((number) => number === 0) });
const writes = fc.uniqueArray(write, { selector: ({ name, id }) => `${name}/${id}`, maxLength: 200, size: "max" });

it.for([1, 3])("with %i keys in a step, the pages have each covered queue once, in order, at one revision", (step) => {
  const prefixes = fc.constantFrom("", "1", "5/", "5/a", "a/1/");
  const property = fc.property(writes, prefixes, fc.integer({ min: 1, max: 60 }), (all, prefix, limit) => {
    const keys = new Keyspace(new KeyStore(), new LeaseTable(), new LeasedKeys());
    const put = (key: string, lease: number): void => {
      keys.store.put(keyFromText(key), keyFromText(key), BigInt(lease));
      keys.store.commit();
    };
    for (const { name, id, isData } of all) put(`${name}/${id}`, isData ? 77 : id);
    const listed = [];
    let query: LocksQuery = { type: "locks", prefix: keyFromText(prefix), revision: 0, limit, brief: false };
    for (let pages = 1; ; pages++) {
      const { revision, contenders, next } = finish(answerQuery(keys, query, 0)) as LocksPage;
      expect(contenders.length).toBeLessThanOrEqual(limit);
      // A queue is split only if it has a page to itself.
      if (next?.skip) expect(new Set(contenders.map(({ place }, index) => place - index)).size).toBe(1);
      listed.push(...contenders.map(({ value, place, count }) => `${keyToText(value)} is ${place} of ${count}`));
      if (next === null) break;
      query = { ...query, revision, from: next };
      put(`${all[pages % all.length]?.name}/${pages % 10}`, pages % 2 ? 0 : pages % 10);
    }
    const covered = all.filter(({ name, isData }) => !isData && `${name}/`.startsWith(prefix));
    const queues = [...Map.groupBy(covered, ({ name }) => name).values()];
    const firstKey = (queue: typeof all): string => queue.map(({ name, id }) => `${name}/${id}`).sort()[0] ?? "";
    queues.sort((left, right) => (firstKey(left) < firstKey(right) ? -1 : 1));
    expect(listed).toEqual(
      queues.flatMap((queue) => queue.map(({ name, id }, place) => `${name}/${id} is ${place} of ${queue.length}`)),
    );
  });
  return withBounds(
    (bound, usual) => (bound === "keysPerStep" ? step : usual),
    async () => await fc.assert(property, { numRuns: 60 }),
  );
});
