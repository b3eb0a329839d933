import * as fc from "fast-check";
import type { Command } from "../../src/store/commands.ts";
import { ONE_KEY, TO_THE_END } from "../../src/store/key-range.ts";
import type { RangeQuery } from "../../src/store/records.ts";
import { checkTransaction } from "../../src/store/transactions/check.ts";
import type { Compare, Operation, Transaction } from "../../src/store/transactions/transaction.ts";

/** Commands about a few keys, leases and revisions, so that they often interact. */

const small = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max });
const type = <T extends string>(name: T): fc.Arbitrary<T> => fc.constant(name);
const dataKey = small(0, 7).map((at) => Uint8Array.of(97 + (at >> 1), ...(at % 2 === 0 ? [] : [0])));
const ownKey = fc.constantFrom("a/1", "a/2", "b/1").map((name) => new TextEncoder().encode(`${name}~synod`));
const key = fc.oneof({ weight: 2, arbitrary: dataKey }, ownKey);
const value = fc.uint8Array({ maxLength: 2, max: 3 });
const lease = small(1, 4).map(BigInt);
const end = fc.oneof({ weight: 4, arbitrary: fc.constant(ONE_KEY) }, fc.constant(TO_THE_END), key);
const range = { start: key, end };
const revision = fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, small(1, 20));
const maybeDataOnly = <T extends object>(ranged: fc.Arbitrary<T>): fc.Arbitrary<T> =>
  fc.oneof(
    ranged,
    ranged.map((fields) => ({ ...fields, dataOnly: true })),
  );

export const rangeQuery = fc.record(
  {
    ...range,
    revision,
    limit: small(0, 4),
    dataOnly: fc.constant(true),
    only: fc.constantFrom("keys", "count"),
    filter: fc.record({
      minModRevision: small(0, 6),
      maxModRevision: small(0, 12),
      minCreateRevision: small(0, 6),
      maxCreateRevision: small(0, 12),
    }),
    order: fc.record({
      by: fc.constantFrom("key", "version", "createRevision", "modRevision", "value"),
      descending: fc.boolean(),
    }),
  },
  { requiredKeys: ["start", "end", "revision", "limit"] },
) as fc.Arbitrary<RangeQuery>;

const relation = fc.constantFrom("equal", "notEqual", "greater", "less");
const compare = fc.oneof(
  fc.record({ ...range, relation, target: type("version"), operand: small(0, 3) }),
  fc.record({ ...range, relation, target: fc.constantFrom("createRevision", "modRevision"), operand: small(0, 12) }),
  fc.record({ ...range, relation, target: type("lease"), operand: small(0, 4).map(BigInt) }),
  fc.record({ ...range, relation, target: type("value"), operand: value }),
) as fc.Arbitrary<Compare>;

const { transaction } = fc.letrec<{ transaction: Transaction; operation: Operation }>((tie) => ({
  transaction: fc.record({
    compares: fc.array(maybeDataOnly(compare), { maxLength: 2 }),
    success: fc.array(tie("operation"), { maxLength: 4 }),
    failure: fc.array(tie("operation"), { maxLength: 3 }),
  }),
  operation: fc.oneof(
    { maxDepth: 2 },
    fc.record({
      type: type("put"),
      key,
      value: fc.option(value, { freq: 6 }),
      lease: fc.option(fc.oneof(fc.constant(0n), lease), { freq: 6 }),
      returnPrevious: fc.boolean(),
    }),
    maybeDataOnly(fc.record({ type: type("delete"), ...range, returnPrevious: fc.boolean() })),
    rangeQuery.map((fields) => ({ type: "range" as const, ...fields })),
    tie("transaction").map((fields) => ({ type: "transaction" as const, ...fields })),
  ),
}));

function isValid(candidate: Transaction): boolean {
  try {
    checkTransaction(candidate);
    return true;
  } catch {
    return false;
  }
}

const retry = fc.constant({ kind: "none" } as const);
const ballot = fc.constantFrom(1, 1, 1, 2).map((round) => new Uint8Array(23).fill(round));

/** All commands that `ReferenceState` knows. Transactions are valid, like those that a member proposes. */
export const smallCommand: fc.Arbitrary<Command> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ type: type("transaction"), transaction: transaction.filter(isValid), retry }) },
  { weight: 2, arbitrary: fc.record({ type: type("put"), key, value, prevRevision: fc.constant(null), retry }) },
  { weight: 1, arbitrary: fc.record({ type: type("delete"), key, prevRevision: fc.constant(null), retry }) },
  {
    weight: 4,
    arbitrary: fc.record({ type: type("grantLease"), id: lease, ttlMs: small(5, 40), nonce: small(1, 2), retry }),
  },
  {
    weight: 1,
    arbitrary: fc.oneof(
      fc.record({ type: type("renewLease"), id: lease }),
      fc.record({ type: type("revokeLease"), id: lease, retry }),
    ),
  },
  { weight: 1, arbitrary: fc.record({ type: type("renewLeases"), ids: fc.array(lease, { maxLength: 4 }) }) },
  { weight: 2, arbitrary: fc.record({ type: type("advanceTime"), timeMs: small(0, 100), ballot }) },
  { weight: 1, arbitrary: fc.record({ type: type("compact"), revision: small(0, 20), retry }) },
);
