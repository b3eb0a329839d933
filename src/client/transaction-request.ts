import { oneKey, type KeyRange } from "../state/key-range.ts";
import { NO_LEASE, type RangeQuery } from "../state/records.ts";
import { invalid } from "../state/transactions/check.ts";
import type { Compare, Operation, Relation, Transaction } from "../state/transactions/transaction.ts";
import { type Bytes, bytesOf, keyOf, type RangeName, rangeOf } from "./bytes.ts";
import { checkInteger, checkLease } from "./numbers.ts";
import type { LeaseId } from "./types.ts";

/** A plain operand means "equal to". */
export type Test<T> = T | { readonly not: T } | { readonly greater: T } | { readonly less: T };

/**
 * A condition on a key, or on every key of a range. A key that does not exist has 0 as its revisions, version and
 * lease, and every condition on its value is false. An empty range is treated like a missing key.
 */
export type Condition = RangeName &
  (
    | { readonly exists: boolean }
    | { readonly value: Test<Bytes> }
    | { readonly modRevision: Test<number> }
    | { readonly createRevision: Test<number> }
    | { readonly version: Test<number> }
    | { readonly lease: Test<LeaseId> }
  );

/** One step of a transaction. Steps run in order, and each sees the effects of those before it. */
export type Step =
  | { readonly put: Bytes; readonly value: Bytes; readonly lease?: LeaseId; readonly returnPrevious?: boolean }
  | { readonly delete: Bytes | RangeName; readonly returnPrevious?: boolean }
  | { readonly get: Bytes; readonly revision?: number }
  | ({ readonly range: RangeName } & Partial<Omit<RangeQuery, "start" | "end">>)
  | { readonly transaction: TransactionRequest };

export interface TransactionRequest {
  readonly if?: readonly Condition[];
  readonly then?: readonly Step[];
  readonly else?: readonly Step[];
}

/**
 * Turns a request into a state machine transaction. Throws `SYNOD_ERR_TRANSACTION` for an unrecognized condition or
 * step.
 */
export function buildTransaction(request: TransactionRequest): Transaction {
  return {
    compares: (request.if ?? []).map(compareOf),
    success: (request.then ?? []).map(operationOf),
    failure: (request.else ?? []).map(operationOf),
  };
}

function compareOf(condition: Condition): Compare {
  const range = rangeOf(condition);
  if ("exists" in condition)
    return { ...range, target: "version", relation: condition.exists ? "greater" : "equal", operand: 0 };
  if ("value" in condition) {
    const { relation, operand } = relate(
      condition.value,
      (test) => typeof test !== "string" && !(test instanceof Uint8Array),
    );
    return { ...range, target: "value", relation, operand: bytesOf(operand) };
  }
  if ("lease" in condition) {
    const { relation, operand } = relate(condition.lease);
    return { ...range, target: "lease", relation, operand: checkLease(operand) };
  }
  for (const target of ["modRevision", "createRevision", "version"] as const) {
    const test = (condition as Partial<Record<typeof target, Test<number>>>)[target];
    if (test === undefined) continue;
    const { relation, operand } = relate(test);
    return { ...range, target, relation, operand: checkInteger(operand, target) };
  }
  throw invalid("A condition needs one of exists, value, modRevision, createRevision, version or lease.");
}

function relate<T>(
  test: Test<T>,
  isRelation: (test: Test<T>) => boolean = (each) => typeof each === "object",
): { readonly relation: Relation; readonly operand: T } {
  if (!isRelation(test)) return { relation: "equal", operand: test as T };
  const { not, greater, less } = test as { readonly not?: T; readonly greater?: T; readonly less?: T };
  if (not !== undefined) return { relation: "notEqual", operand: not };
  if (greater !== undefined) return { relation: "greater", operand: greater };
  if (less !== undefined) return { relation: "less", operand: less };
  throw invalid("A comparison must be a plain value, or an object with `not`, `greater` or `less`.");
}

function operationOf(step: Step): Operation {
  if ("put" in step) {
    const { put, value, lease = NO_LEASE, returnPrevious = false } = step;
    return { type: "put", key: keyOf(put), value: bytesOf(value), lease: checkLease(lease), returnPrevious };
  }
  if ("delete" in step)
    return { type: "delete", ...oneOrRange(step.delete), returnPrevious: step.returnPrevious ?? false };
  if ("get" in step) {
    const revision = checkInteger(step.revision ?? 0, "revision");
    return { type: "range", ...oneKey(keyOf(step.get)), revision, limit: 1 };
  }
  if ("range" in step) {
    const { range, revision = 0, limit = 0, ...fields } = step;
    for (const [name, number] of Object.entries({ revision, limit, ...fields.filter })) checkInteger(number, name);
    return { type: "range", ...rangeOf(range), revision, limit, ...fields };
  }
  if ("transaction" in step) return { type: "transaction", ...buildTransaction(step.transaction) };
  throw invalid("A step needs one of put, delete, get, range or transaction.");
}

function oneOrRange(name: Bytes | RangeName): KeyRange {
  return typeof name === "string" || name instanceof Uint8Array ? oneKey(keyOf(name)) : rangeOf(name);
}
