import * as fc from "fast-check";
import { ERRORS, type ErrorCode } from "../../src/base/errors/table.ts";
import type { Command, RetryToken } from "../../src/store/commands.ts";
import type { Query, QueryResult } from "../../src/store/queries.ts";
import type { KeyRecord, RangeItem, RangeQuery, RangeResult } from "../../src/store/records.ts";
import type { Result, StoreResult } from "../../src/store/results.ts";
import type { Compare, Operation, OperationResult, Transaction } from "../../src/store/transactions/transaction.ts";

/** Any valid command, result, query and answer. They need not make sense together. */

const integer = fc.maxSafeNat();
const bytes = fc.uint8Array({ maxLength: 20 });
const lease = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const type = <T extends string>(name: T): fc.Arbitrary<T> => fc.constant(name);

export const errorCode = fc.constantFrom(...(Object.keys(ERRORS) as ErrorCode[]));

export const retryToken: fc.Arbitrary<RetryToken> = fc.oneof(
  fc.constant({ kind: "none" } as const),
  fc.record({ kind: type("key"), key: fc.string({ unit: "grapheme", minLength: 1, maxLength: 40 }) }),
  fc.record({ session: integer, sequence: fc.integer({ min: 1 }) }).map((numbers): RetryToken => {
    return { kind: "session", acknowledged: numbers.sequence - 1, ...numbers };
  }),
);

const keyRange = { start: bytes, end: bytes };
const dataRange = { ...keyRange, dataOnly: fc.constant(true as const) };

const rangeQuery = fc.record(
  {
    ...keyRange,
    revision: integer,
    limit: integer,
    dataOnly: fc.constant(true),
    only: fc.constantFrom("keys", "count"),
    filter: fc.record({
      minModRevision: integer,
      maxModRevision: integer,
      minCreateRevision: integer,
      maxCreateRevision: integer,
    }),
    order: fc.record({
      by: fc.constantFrom("key", "version", "createRevision", "modRevision", "value"),
      descending: fc.boolean(),
    }),
  },
  { requiredKeys: ["start", "end", "revision", "limit"] },
) as fc.Arbitrary<RangeQuery>;

const lockPosition = fc.record({ start: bytes, skip: integer });

export const query: fc.Arbitrary<Query> = fc.oneof(
  rangeQuery.map((fields) => ({ type: "range" as const, ...fields })),
  fc.record({ type: type("lease"), id: lease, keys: fc.boolean() }),
  fc.record({ type: type("leases"), after: lease }, { requiredKeys: ["type"] }),
  fc.record({ type: type("ttls"), keys: fc.array(bytes) }),
  fc.record(
    { type: type("locks"), prefix: bytes, revision: integer, limit: integer, brief: fc.boolean(), from: lockPosition },
    { requiredKeys: ["type", "prefix", "revision", "limit", "brief"] },
  ),
);

const recordFields = { value: bytes, createRevision: integer, modRevision: integer, version: integer, lease };
const record: fc.Arbitrary<KeyRecord> = fc.record(recordFields);
const items: fc.Arbitrary<RangeItem[]> = fc.array(fc.record({ key: bytes, ...recordFields }), { maxLength: 4 });
const rangeResult: fc.Arbitrary<RangeResult> = fc.record({
  revision: integer,
  items,
  more: fc.boolean(),
  count: integer,
});
const leaseStatus = fc.record({ id: lease, ttlMs: integer, remainingMs: integer });

export const queryResult: fc.Arbitrary<QueryResult> = fc.oneof(
  rangeResult.map((fields) => ({ type: "range" as const, ...fields })),
  fc.record({
    type: type("lease"),
    revision: integer,
    lease: fc.option(leaseStatus),
    keys: fc.array(bytes),
    more: fc.boolean(),
  }),
  fc.record({ type: type("leases"), revision: integer, leases: fc.array(leaseStatus), more: fc.boolean() }),
  fc.record({ type: type("ttls"), revision: integer, remainingMs: fc.array(fc.option(integer)) }),
  fc.record({
    type: type("locks"),
    revision: integer,
    next: fc.option(lockPosition),
    contenders: fc.array(
      fc.record({
        key: bytes,
        value: bytes,
        lease,
        token: integer,
        place: integer,
        count: integer,
        remainingMs: integer,
      }),
      { maxLength: 4 },
    ),
  }),
);

const relation = fc.constantFrom("equal", "notEqual", "greater", "less");
const compare = fc.oneof(
  fc.record({
    ...keyRange,
    relation,
    target: fc.constantFrom("version", "createRevision", "modRevision"),
    operand: integer,
  }),
  fc.record({ ...keyRange, relation, target: type("lease"), operand: lease }),
  fc.record({ ...keyRange, relation, target: type("value"), operand: bytes }),
  fc.record({ ...dataRange, relation, target: type("value"), operand: bytes }),
) as fc.Arbitrary<Compare>;

export const { transaction } = fc.letrec<{ transaction: Transaction; operation: Operation }>((tie) => ({
  transaction: fc.record({
    compares: fc.array(compare, { maxLength: 3 }),
    success: fc.array(tie("operation"), { maxLength: 3 }),
    failure: fc.array(tie("operation"), { maxLength: 3 }),
  }),
  operation: fc.oneof(
    { maxDepth: 2 },
    fc.record({
      type: type("put"),
      key: bytes,
      value: fc.option(bytes),
      lease: fc.option(lease),
      returnPrevious: fc.boolean(),
    }),
    fc.record({ type: type("put"), key: bytes, value: bytes, lease, ttlMs: integer, returnPrevious: fc.boolean() }),
    fc.record({ type: type("delete"), ...keyRange, returnPrevious: fc.boolean() }),
    fc.record({ type: type("delete"), ...dataRange, returnPrevious: fc.boolean() }),
    rangeQuery.map((fields) => ({ type: "range" as const, ...fields })),
    tie("transaction").map((fields) => ({ type: "transaction" as const, ...fields })),
  ),
}));

const write = {
  key: fc.uint8Array({ minLength: 1, maxLength: 30 }),
  prevRevision: fc.option(integer),
  retry: retryToken,
};

export const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ type: type("put"), value: fc.uint8Array(), ...write }),
  fc.record({ type: type("delete"), ...write }),
  fc.constant({ type: "openSession" } as const),
  fc.record({ type: type("closeSession"), session: integer }),
  fc.record({ type: type("timestamp"), wallMs: fc.integer({ min: 0, max: Date.UTC(9999) }) }),
  fc.record({ type: type("advanceTime"), timeMs: integer, ballot: fc.uint8Array({ minLength: 23, maxLength: 23 }) }),
  fc.record({ type: type("transaction"), transaction, retry: retryToken }),
  fc.record({ type: type("grantLease"), id: lease, ttlMs: integer, nonce: integer, retry: retryToken }),
  fc.record({ type: type("renewLease"), id: lease }),
  fc.record({ type: type("revokeLease"), id: lease, retry: retryToken }),
  fc.record({ type: type("renewLeases"), ids: fc.array(lease) }),
  fc.record({ type: type("compact"), revision: integer, retry: retryToken }),
  fc.record({
    type: type("setAlarm"),
    alarm: fc.record({ kind: fc.constantFrom("NOSPACE", "CORRUPT"), member: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) }),
    raised: fc.boolean(),
  }),
  fc.record({
    type: type("setForkAlarm"),
    fork: fc.record({ id: fc.string(), name: fc.string() }),
    raised: fc.boolean(),
  }),
  fc.record({ type: type("upgradeStateVersion"), version: integer }),
);

const { results } = fc.letrec<{ results: OperationResult[]; result: OperationResult }>((tie) => ({
  results: fc.array(tie("result"), { maxLength: 3 }),
  result: fc.oneof(
    { maxDepth: 2 },
    fc.record({ type: type("put"), revision: integer, previous: fc.option(record) }),
    fc.record({ type: type("delete"), revision: integer, deleted: integer, previous: items }),
    rangeResult.map((fields) => ({ type: "range" as const, ...fields })),
    fc.record({ type: type("transaction"), revision: integer, succeeded: fc.boolean(), results: tie("results") }),
  ),
}));

const renewal: fc.Arbitrary<StoreResult> = fc.oneof(
  fc.record({ type: type("leaseRenewed"), id: lease, ttlMs: integer }),
  fc.record({ type: type("refused"), code: errorCode, revision: integer }),
);

export const result: fc.Arbitrary<Result> = fc.oneof(
  fc.record({ type: type("written"), revision: integer }),
  fc.record({ type: type("deleted"), revision: integer, deleted: fc.constantFrom(0 as const, 1 as const) }),
  fc.record({ type: type("sessionOpened"), session: integer }),
  fc.constant({ type: "sessionClosed" } as const),
  fc.constant({ type: "timestamped" } as const),
  fc.constant({ type: "timeAdvanced" } as const),
  fc.record({
    type: type("transaction"),
    revision: integer,
    succeeded: fc.boolean(),
    repeated: fc.boolean(),
    results,
  }),
  leaseStatus.map((fields) => ({ type: "leaseGranted" as const, ...fields })),
  renewal,
  fc.record({ type: type("leasesRenewed"), results: fc.array(renewal) }),
  fc.record({ type: type("leaseRevoked"), revision: integer, deleted: integer }),
  fc.record({ type: type("compacted"), revision: integer }),
  fc.record({ type: type("alarmSet"), changed: fc.boolean() }),
  fc.record({ type: type("forkAlarmSet"), changed: fc.boolean() }),
  fc.record({ type: type("stateVersionUpgraded"), version: fc.nat() }),
);
