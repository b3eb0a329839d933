import * as fc from "fast-check";
import { ALL_KEYS, keysWithPrefix, type KeyRange, oneKey, TO_THE_END } from "../../src/store/key-range.ts";
import { NO_LEASE, type RangeQuery } from "../../src/store/records.ts";
import type { Compare, Operation, Relation, Transaction } from "../../src/store/transactions/transaction.ts";
import type { Request } from "./requests.ts";

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, "latin1"));

/**
 * Few keys, so that requests collide. They include a key that follows another one directly, and keys at the end of the
 * order, which have no prefix after them. etcd sorts stably only up to 12 items.
 */
const KEYS = ["\0", "a", "a\0", "ab", "b", "c", "c\xff", "\xff", "\xff\xff"].map(bytes);
/** Some of the ids do not fit into a JavaScript number. */
const LEASES = [1n, 7n, -5n, 2n ** 62n + 1n];
/** Much longer than the test: a lease that ended by itself would make the two systems differ. */
const TTL_SECONDS = { min: 1_000, max: 1_000_000 };

const key = fc.constantFrom(...KEYS);
const value = fc.constantFrom("", "1", "2", "21").map(bytes);
const lease = fc.constantFrom(...LEASES);
/** The first revisions of the store. The requests before it may not have reached it, or may have compacted it. */
const revision = fc.integer({ min: 1, max: 20 });
const written = fc.integer({ min: 2, max: 12 });
const revisionOrNone = fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: revision });

const range: fc.Arbitrary<KeyRange> = fc.oneof(
  { weight: 3, arbitrary: key.map(oneKey) },
  { weight: 1, arbitrary: fc.constant(ALL_KEYS) },
  { weight: 1, arbitrary: key.map(keysWithPrefix) },
  { weight: 1, arbitrary: key.map((start) => ({ start, end: TO_THE_END })) },
  // An end before its start is a range without keys.
  { weight: 1, arbitrary: fc.record({ start: key, end: key }) },
);

const filter = fc.record({
  minModRevision: revisionOrNone,
  maxModRevision: revisionOrNone,
  minCreateRevision: revisionOrNone,
  maxCreateRevision: revisionOrNone,
});
const order = fc.record({
  by: fc.constantFrom("key", "version", "createRevision", "modRevision", "value"),
  descending: fc.boolean(),
});
const rangeQuery: fc.Arbitrary<RangeQuery> = fc
  .tuple(
    range,
    fc.record({ revision: revisionOrNone, limit: fc.nat(4) }),
    fc.record({ only: fc.constantFrom("keys", "count"), filter, order }, { requiredKeys: [] }),
  )
  .map(([keys, bounds, options]) => ({ ...keys, ...bounds, ...options }));

const relation = fc.constantFrom<Relation>("equal", "notEqual", "greater", "less");
const comparison = fc.oneof(
  fc.record({ target: fc.constant("version"), operand: fc.nat(3) }),
  fc.record({ target: fc.constantFrom("createRevision", "modRevision"), operand: revisionOrNone }),
  fc.record({ target: fc.constant("lease"), operand: fc.oneof(fc.constant(NO_LEASE), lease) }),
  fc.record({ target: fc.constant("value"), operand: value }),
);
const compare: fc.Arbitrary<Compare> = fc
  .tuple(range, relation, comparison)
  .map(([keys, relation, comparison]) => ({ ...keys, relation, ...comparison }) as Compare);

const put = fc.record({
  type: fc.constant("put"),
  key,
  value: fc.oneof({ weight: 5, arbitrary: value }, { weight: 1, arbitrary: fc.constant(null) }),
  lease: fc.oneof(
    { weight: 4, arbitrary: fc.constant(NO_LEASE) },
    { weight: 2, arbitrary: lease },
    { weight: 1, arbitrary: fc.constant(null) },
  ),
  returnPrevious: fc.boolean(),
});
const del = fc
  .tuple(range, fc.boolean())
  .map(([keys, returnPrevious]) => ({ type: "delete" as const, ...keys, returnPrevious }));
const read = rangeQuery.map((query) => ({ type: "range" as const, ...query }));

function transactions(depth: number): fc.Arbitrary<Transaction> {
  const step: fc.Arbitrary<Operation> = fc.oneof(
    { weight: 6, arbitrary: put },
    { weight: 2, arbitrary: del },
    { weight: 2, arbitrary: read },
    ...(depth === 0
      ? []
      : [
          {
            weight: 2,
            arbitrary: transactions(depth - 1).map((nested) => ({ type: "transaction" as const, ...nested })),
          },
        ]),
  );
  const branch = fc.array(step, { maxLength: 3 });
  return fc.record({ compares: fc.array(compare, { maxLength: 2 }), success: branch, failure: branch });
}

const request: fc.Arbitrary<Request> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant("put"), key, value }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant("delete"), key }) },
  { weight: 10, arbitrary: transactions(2).map((all) => ({ type: "transaction" as const, ...all })) },
  { weight: 6, arbitrary: read },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant("grantLease"),
      id: lease,
      ttlMs: fc.integer(TTL_SECONDS).map((seconds) => seconds * 1_000),
    }),
  },
  { weight: 3, arbitrary: fc.record({ type: fc.constantFrom("renewLease", "revokeLease", "lease"), id: lease }) },
  { weight: 1, arbitrary: fc.constant({ type: "leases" }) },
  { weight: 2, arbitrary: written.map((at) => ({ type: "compact" as const, revision: at })) },
  // etcd serves watches that start at a past revision only every 100 ms.
  { weight: 1, arbitrary: written.map((at) => ({ type: "watch" as const, from: at })) },
);

/** Lists of requests to an empty store. With fast-check's bias they would be short, and most revisions too new. */
export const requests: fc.Arbitrary<Request[]> = fc.noBias(
  fc.array(request, { minLength: 1, maxLength: 60, size: "max" }),
);
