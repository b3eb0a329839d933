import type { DataRange } from "../own-keys.ts";
import type { KeyRecord, LeaseId, RangeItem, RangeQuery, RangeResult } from "../records.ts";

/** The comparison operator between the key's value and the operand. */
export type Relation = "equal" | "notEqual" | "greater" | "less";

/**
 * A condition on the state before the transaction. It must hold for every key of its range. A range without keys counts
 * as one key that does not exist: it has 0 as its revisions, version and lease, and a condition on its value never
 * holds.
 */
export type Compare = DataRange & { readonly relation: Relation } & (
    | { readonly target: "version" | "createRevision" | "modRevision"; readonly operand: number }
    /** Compares the create revision, but never holds if the key's lease was inherited through a restore or recovery. */
    | { readonly target: "fencingToken"; readonly operand: number }
    | { readonly target: "lease"; readonly operand: LeaseId }
    | { readonly target: "value"; readonly operand: Uint8Array }
  );

/** One step of a transaction. Steps run in order, and each sees the effects of those before it. */
export type Operation =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      /** Null keeps the key's value; the key must then exist. */
      readonly value: Uint8Array | null;
      /** `NO_LEASE` detaches the key from its lease. Null keeps the lease; the key must then exist. */
      readonly lease: LeaseId | null;
      /**
       * Grants the key a new lease with this TTL (rule 25, leases). With `NO_LEASE`, the lease is implicit: the state
       * picks its id, and ends it when no key has it. Otherwise `lease` is the unused id of an ordinary lease.
       */
      readonly ttlMs?: number | undefined;
      /** Return the key's record as it was before. */
      readonly returnPrevious: boolean;
    }
  | ({ readonly type: "delete"; readonly returnPrevious: boolean } & DataRange)
  | ({ readonly type: "range" } & RangeQuery)
  | ({ readonly type: "transaction" } & Transaction);

/**
 * Runs `success` if all compares hold, otherwise `failure`. All changes share one revision. The compares of all nested
 * transactions are evaluated before any step runs.
 */
export interface Transaction {
  readonly compares: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

/** Changes nothing. A client sends it in its session only to acknowledge earlier writes. */
export const EMPTY_TRANSACTION: Transaction = { compares: [], success: [], failure: [] };

/** The result of one step. `revision` is the store's revision as that step saw it. */
export type OperationResult =
  | { readonly type: "put"; readonly revision: number; readonly previous: KeyRecord | null }
  | {
      readonly type: "delete";
      readonly revision: number;
      readonly deleted: number;
      /**
       * The records of the deleted keys, sorted by key, if requested. The list is truncated when the response reaches
       * `MAX_ANSWER_BYTES`.
       */
      readonly previous: readonly RangeItem[];
    }
  | ({ readonly type: "range" } & RangeResult)
  | ({ readonly type: "transaction" } & TransactionResult);

export interface TransactionResult {
  /** The store's revision after the transaction. It is unchanged if nothing was written. */
  readonly revision: number;
  /** Whether all compares held, so that `success` ran. */
  readonly succeeded: boolean;
  /** One result for each step of the branch that ran. */
  readonly results: readonly OperationResult[];
}

/** The step that gave the result at `index`. */
export function stepAt(
  { success, failure }: Transaction,
  { succeeded }: Pick<TransactionResult, "succeeded">,
  index: number,
): Operation {
  return (succeeded ? success : failure)[index] as Operation;
}
