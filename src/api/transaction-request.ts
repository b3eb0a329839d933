import {
  anyObject,
  badRequest,
  boolean,
  type Check,
  described,
  fieldPath,
  integer,
  isPlainObject,
  listOf,
  mapped,
  matching,
  object,
  optional,
  theOneField,
  unknownName,
  wrong,
} from "../base/input/checks.ts";
import { objectSchema, reference, type Schema } from "../base/input/schema.ts";
import { ALL_KEYS, compareKeys, isOneKey, isToTheEnd, type KeyRange, oneKey } from "../store/key-range.ts";
import { NO_LEASE } from "../store/records.ts";
import { checkTotals } from "../store/transactions/check.ts";
import type { Compare, Operation, Transaction } from "../store/transactions/transaction.ts";
import {
  type Bytes,
  bytesOf,
  keyCheck,
  keyOf,
  type RangeFields,
  rangeFields,
  type RangeName,
  rangeOfFields,
  rangeSchemas,
} from "./bytes.ts";
import { type Guard, guardCheck, guardTransaction, type LockGuard, TTL_OR_LEASE } from "./conditional-write.ts";
import { leaseId, ttl } from "./numbers.ts";
import { type CheckedSelection, type Selection, SELECTION } from "./selection.ts";
import type { LeaseId } from "./types.ts";

/** A comparison in a transaction's condition, such as `{ greater: 5 }`. A plain operand means "equal to". */
export type Test<T> = T | { readonly not: T } | { readonly greater: T } | { readonly less: T };

/**
 * One test of a key, or of every key of a range. For two tests, write two conditions. A key that does not exist has 0
 * as its revisions, version and lease, and every condition on its value is false. An empty range is treated like a
 * missing key.
 */
export type Condition<Value = string, Lease = string> = RangeName &
  (
    | { readonly exists: boolean }
    | { readonly value: Test<Value> }
    | { readonly modRevision: Test<number> }
    | { readonly createRevision: Test<number> }
    | { readonly version: Test<number> }
    | { readonly lease: Test<Lease> }
  );

/**
 * One step of a transaction. Steps run in order, and each sees the effects of those before it. Only `{ allKeys: true }`
 * deletes every key: an empty prefix is refused there. A `limit` of 0 means none. A put takes a `lease`, or `ttlMs`
 * from 1 second to 30 days, after which its key is deleted.
 */
export type Step<Value = string, Lease = string> =
  | {
      readonly put: Bytes;
      readonly value: Value;
      readonly lease?: Lease;
      readonly ttlMs?: number;
      readonly returnPrevious?: boolean;
    }
  | { readonly delete: Bytes | RangeName | { readonly allKeys: true }; readonly returnPrevious?: boolean }
  | { readonly get: Bytes; readonly revision?: number }
  | ({ readonly range: RangeName; readonly revision?: number; readonly limit?: number } & Selection)
  | { readonly transaction: Omit<TransactionRequest<Value, Lease>, "guard"> };

/** Conditions, and the steps for both outcomes. */
export interface TransactionRequest<Value = string, Lease = string> {
  /** Run the transaction only while this lock is held. Otherwise it fails with `SYNOD_ERR_LOCK_LOST`. */
  readonly guard?: Guard;
  readonly if?: readonly Condition<Value, Lease>[];
  readonly then?: readonly Step<Value, Lease>[];
  readonly else?: readonly Step<Value, Lease>[];
}

/** A transaction request whose values may be bytes, and whose lease ids are bigints. */
export type RawRequest = TransactionRequest<Bytes, LeaseId>;

/**
 * The parsers for bytes and lease ids in a transaction request. Only these differ between the client library and the
 * HTTP API.
 */
export interface Notation {
  readonly bytes: Check<Uint8Array>;
  readonly lease: Check<LeaseId>;
  /** The value of a put, and the value in a condition. Default: `bytes`. */
  readonly value?: Check<Uint8Array>;
  readonly operand?: Check<Uint8Array>;
  /** Whether a delete of a range leaves the keys of locks and scheduled jobs. */
  readonly sparesOwnKeys?: true;
}

/** A validated transaction and its lock guard. `guardTransaction` combines them into one transaction. */
export interface CheckedTransaction {
  readonly transaction: Transaction;
  readonly guard: LockGuard | null;
}

/** The deepest nesting of transactions, as deep as etcd's limits allow. More could exhaust the stack. */
const MAX_DEPTH = 128;
const TARGETS = ["exists", "value", "modRevision", "createRevision", "version", "lease"] as const;
const RELATIONS = { not: "notEqual", greater: "greater", less: "less" } as const;
const STEPS = ["put", "delete", "get", "range", "transaction"] as const;

/** Checks a `TransactionRequest` in a notation, and turns it into a transaction of the state machine. */
export function transactionCheck(notation: Notation): Check<CheckedTransaction> {
  const steps = stepChecks(notation);
  const conditions = listOf(conditionCheck(notation));
  const list = matching<unknown[]>("a list", Array.isArray);
  const branches = { if: list, then: list, else: list };
  const guard = guardCheck(notation.bytes);
  const outer = object<Partial<Branches & { guard: LockGuard }>>({ ...branches, guard });
  const inner = object<{ transaction: Partial<Branches> }>({ transaction: object<Partial<Branches>>(branches) });

  return described(transactionSchema(guard, conditions, Object.values(steps)), (value, path) => {
    const totals = { steps: 0, conditions: 0 };
    const operationOf = (step: unknown, path: string, depth: number): Operation => {
      const kind = kindOfStep(step, path);
      if (kind !== "transaction") return steps[kind](step, path);
      if (depth === MAX_DEPTH) throw wrong("The transaction", `has more than ${MAX_DEPTH} levels`);
      return { type: kind, ...transactionOf(inner(step, path).transaction, `${path}.${kind}`, depth + 1) };
    };
    const transactionOf = (given: Partial<Branches>, path: string, depth: number): Transaction => {
      const { if: tests = [], then = [], else: otherwise = [] } = given;
      // Count the steps before checking them, because checking 25,000 would block the event loop (rule 26, bounded
      // work).
      checkTotals((totals.steps += then.length + otherwise.length), (totals.conditions += tests.length));
      const branch = listOf((step, path) => operationOf(step, path, depth));
      return {
        compares: conditions(tests, fieldPath(path, "if")),
        success: branch(then, fieldPath(path, "then")),
        failure: branch(otherwise, fieldPath(path, "else")),
      };
    };
    const request = outer(value, path);
    return { transaction: transactionOf(request, path, 1), guard: request.guard ?? null };
  });
}

function transactionSchema(guard: Check<unknown>, conditions: Check<unknown>, steps: Check<unknown>[]): Schema {
  const branches = (items: Schema): object => ({
    if: conditions,
    then: { type: "array", items },
    else: { type: "array", items },
  });
  const nested = objectSchema({ transaction: objectSchema(branches(reference("Step")), []) });
  return objectSchema({ guard, ...branches({ title: "Step", oneOf: [...steps, nested] }) }, []);
}

/** Validates and converts a transaction that was passed to the client library. */
const transactionRequest = transactionCheck({ bytes: bytesOf, lease: leaseId });

/** Turns a request of the library into a transaction of the state machine. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function buildTransaction(request: RawRequest): Transaction {
  const { transaction, guard } = transactionRequest(request, "request");
  return guardTransaction(transaction, guard);
}

interface Branches {
  readonly if: readonly unknown[];
  readonly then: readonly unknown[];
  readonly else: readonly unknown[];
}

type Comparison = Pick<Compare, "relation" | "operand">;

function conditionCheck({ bytes, lease, operand: compared = bytes }: Notation): Check<Compare> {
  const number = comparisonCheck("NumberTest", integer);
  const tests = {
    exists: mapped(boolean, (exists): Comparison => ({ relation: exists ? "greater" : "equal", operand: 0 })),
    value: comparisonCheck("ValueTest", compared),
    modRevision: number,
    createRevision: number,
    version: number,
    lease: comparisonCheck("LeaseTest", lease),
  };
  const condition = object<RangeFields & Partial<Record<keyof typeof tests, Comparison>>>({
    ...rangeFields(bytes),
    ...tests,
  });
  const forms = TARGETS.flatMap((target) => rangeSchemas(bytes, { [target]: tests[target] }));
  return described({ title: "Condition", oneOf: forms }, (value, path) => {
    const fields = condition(value, path);
    const { start, end } = rangeOfFields(fields, path);
    const target = theOneField(fields, TARGETS, path);
    const { relation, operand } = fields[target] as Comparison;
    return { start, end, target: target === "exists" ? "version" : target, relation, operand } as Compare;
  });
}

function comparisonCheck(title: string, operand: Check<Compare["operand"]>): Check<Comparison> {
  const relations = object({ not: operand, greater: operand, less: operand });
  const forms = Object.keys(RELATIONS).map((name) => objectSchema({ [name]: operand }));
  return described({ title, oneOf: [operand, ...forms] }, (value, path) => {
    if (!hasFields(value)) return { relation: "equal", operand: operand(value, path) };
    const fields = relations(value, path);
    const name = theOneField(fields, ["not", "greater", "less"], path);
    return { relation: RELATIONS[name], operand: fields[name] };
  });
}

/** Whether a value is an object with named fields, as opposed to bytes: a string, a byte array or `{ base64 }`. */
function hasFields(value: unknown): value is object {
  return isPlainObject(value) && !Object.hasOwn(value, "base64");
}

function kindOfStep(value: unknown, path: string): (typeof STEPS)[number] {
  const step = anyObject(value, path);
  if (STEPS.some((kind) => Object.hasOwn(step, kind))) return theOneField(step, STEPS, path);
  const [first] = Object.keys(step);
  throw first === undefined ? wrong(path, `needs one of ${STEPS.join(", ")}`) : unknownName(path, "step", first, STEPS);
}

function stepChecks({
  bytes,
  lease,
  value: written = bytes,
  sparesOwnKeys,
}: Notation): Record<"put" | "delete" | "get" | "range", Check<Operation>> {
  const key = keyCheck(bytes);
  const rangeName = object(rangeFields(bytes));
  const range = described({ oneOf: rangeSchemas(bytes) }, mapped(rangeName, rangeOfFields));
  const returnPrevious = optional(boolean);
  const revision = optional(integer);
  const put = object<{ put: Uint8Array; value: Uint8Array; lease?: LeaseId; ttlMs?: number; returnPrevious?: boolean }>(
    { put: key, value: written, lease, ttlMs: ttl, returnPrevious },
    ["put", "value"],
  );
  const remove = object({ delete: deletedCheck(bytes), returnPrevious }, ["delete"]);
  const get = object({ get: key, revision }, ["get"]);
  const read = object<{ range: KeyRange; revision?: number; limit?: number } & CheckedSelection>(
    {
      range,
      revision,
      limit: optional(integer),
      ...SELECTION,
    },
    ["range"],
  );
  return {
    put: described(
      { ...put.schema, not: { required: ["lease", "ttlMs"] } },
      mapped(put, ({ put: key, value, lease, ttlMs, returnPrevious = false }) => {
        if (lease !== undefined && ttlMs !== undefined) throw badRequest(TTL_OR_LEASE);
        return { type: "put", key, value, lease: lease ?? NO_LEASE, ttlMs, returnPrevious };
      }),
    ),
    delete: mapped(remove, ({ delete: range, returnPrevious = false }) => {
      return { type: "delete", ...range, returnPrevious, ...(sparesOwnKeys && !isOneKey(range) && { dataOnly: true }) };
    }),
    get: mapped(get, ({ get: key, revision = 0 }) => {
      return { type: "range", ...oneKey(key), revision, limit: 1 };
    }),
    range: mapped(read, ({ range, revision = 0, limit = 0, ...selection }) => {
      return { type: "range", ...range, revision, limit, ...selection };
    }),
  };
}

/**
 * The check for the keys of a delete. Deleting every key needs `allKeys`, because an empty prefix may be an unset
 * variable.
 */
export function deletedCheck(bytes: Check<Uint8Array>): Check<KeyRange> {
  const deleted = object<RangeFields & { allKeys?: true }>({
    ...rangeFields(bytes),
    allKeys: matching("true", (value) => value === true),
  });
  const forms = [keyCheck(bytes), ...rangeSchemas(bytes), objectSchema({ allKeys: { const: true } })];
  return described({ oneOf: forms }, (value, path) => {
    if (!hasFields(value)) return oneKey(keyOf(bytes(value, path)));
    const fields = deleted(value, path);
    if (fields.allKeys === true) {
      theOneField(fields, ["allKeys", "key", "prefix", "start", "end"], path);
      return ALL_KEYS;
    }
    const range = rangeOfFields(fields, path);
    if (isToTheEnd(range) && compareKeys(range.start, ALL_KEYS.start) === 0)
      throw wrong(path, 'covers every key. If you mean that, write {"allKeys": true} instead');
    return range;
  });
}
