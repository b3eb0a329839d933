import { keysWithPrefix, type KeyRange, oneKey, TO_THE_END } from "../../src/store/key-range.ts";
import { type LeaseId, NO_LEASE, type RangeQuery, type RevisionFilter } from "../../src/store/records.ts";
import type { Compare, Operation, Relation } from "../../src/store/transactions/transaction.ts";
import type { Request } from "./requests.ts";

/** The bytes of a text in which each character is one byte. */
export const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, "latin1"));
export const key = (name: string): KeyRange => oneKey(bytes(name));
export const between = (start: string, end: string): KeyRange => ({ start: bytes(start), end: bytes(end) });
export const from = (start: string): KeyRange => ({ start: bytes(start), end: TO_THE_END });
export const prefix = (start: string): KeyRange => keysWithPrefix(bytes(start));
export const NO_FILTER: RevisionFilter = {
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

type Step<Type> = Extract<Operation, { type: Type }>;

export function put(name: string, value: string | null = "v", lease: LeaseId | null = NO_LEASE): Step<"put"> {
  return { type: "put", key: bytes(name), value: value === null ? null : bytes(value), lease, returnPrevious: true };
}

export function del(keys: KeyRange): Step<"delete"> {
  return { type: "delete", ...keys, returnPrevious: true };
}

export function get(keys: KeyRange, options: Partial<RangeQuery> = {}): Step<"range"> {
  return { type: "range", ...keys, revision: 0, limit: 0, ...options };
}

export function run(...success: Operation[]): Step<"transaction"> {
  return { type: "transaction", compares: [], success, failure: [] };
}

export function when(compares: Compare[], success: Operation[] = [], failure: Operation[] = []): Step<"transaction"> {
  return { type: "transaction", compares, success, failure };
}

export function compareNumber(
  keys: KeyRange,
  target: "version" | "createRevision" | "modRevision",
  relation: Relation,
  operand: number,
): Compare {
  return { ...keys, target, relation, operand };
}

export function compareValue(keys: KeyRange, relation: Relation, value: string): Compare {
  return { ...keys, target: "value", relation, operand: bytes(value) };
}

export function compareLease(keys: KeyRange, relation: Relation, operand: LeaseId): Compare {
  return { ...keys, target: "lease", relation, operand };
}

export const grant = (id: LeaseId, ttlMs = 1_000_000): Request => ({ type: "grantLease", id, ttlMs });
export const revoke = (id: LeaseId): Request => ({ type: "revokeLease", id });
export const compact = (revision: number): Request => ({ type: "compact", revision });
export const watch = (revision: number): Request => ({ type: "watch", from: revision });
export const puts = (count: number, first = 0): Operation[] =>
  Array.from({ length: count }, (_, at) => put(`k${first + at}`));
