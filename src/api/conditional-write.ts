import { type Bytes, keyCheck } from "./bytes.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { type Check, integerFrom, matching, object } from "../base/input/checks.ts";
import { oneKey } from "../store/key-range.ts";
import { type LeaseId, NO_LEASE } from "../store/records.ts";
import type { Result } from "../store/results.ts";
import type { Compare, OperationResult, Transaction, TransactionResult } from "../store/transactions/transaction.ts";
import type { Write } from "./types.ts";

/**
 * Proves that a lock is held. A write with a guard happens only while the lock's key exists with this create revision,
 * so a holder that was paused for too long cannot do harm (rule 23, fencing tokens).
 */
export interface Guard {
  readonly key: Bytes;
  /** The fencing token. */
  readonly token: number;
}

/** A guard whose key is checked and encoded. */
export interface LockGuard extends Guard {
  readonly key: Uint8Array;
}

/**
 * Validates a fencing token. It refuses 0, which an unset variable can produce, because a write guarded by 0 would
 * succeed whenever nobody holds the lock.
 */
export const fencingToken = matching<number>(
  "the lock's fencing token, a positive integer",
  (token) => Number.isSafeInteger(token) && (token as number) >= 1,
  integerFrom(1).schema,
);

/** The check for a guard. The check `bytes` decodes its key. */
export function guardCheck(bytes: Check<Uint8Array>): Check<LockGuard> {
  return object<LockGuard>({ key: keyCheck(bytes), token: fencingToken }, ["key", "token"]);
}

/** Conditions of one write. Null means none. */
export interface WriteConditions {
  readonly guard: LockGuard | null;
  /** The key's mod revision; 0 for a key that does not exist. */
  readonly prevRevision: number | null;
}

/** A put or delete of one key. */
export type KeyWrite =
  | {
      readonly type: "put";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /** Null keeps the key's lease. The key must then exist. */
      readonly lease: LeaseId | null;
      readonly ttlMs?: number | undefined;
    }
  | { readonly type: "delete"; readonly key: Uint8Array };

/** The message for a put that has both `ttlMs` and `lease`. */
export const TTL_OR_LEASE = "ttlMs gives the key a lease of its own, so it does not go with lease.";

/**
 * Builds the command for a write. A write with a lease, a TTL or a guard becomes a transaction. Any other write becomes
 * a simple command, which is cheaper.
 */
export function commandOf(write: KeyWrite, { guard, prevRevision }: WriteConditions): Write {
  const { type, key } = write;
  if (guard === null && type === "delete") return { type, key, prevRevision };
  if (guard === null && type === "put" && write.lease === NO_LEASE && write.ttlMs === undefined)
    return { type, key, value: write.value, prevRevision };
  return { type: "transaction", transaction: guardTransaction(transactionOf(write, prevRevision), guard) };
}

/** Expresses a put or delete as a transaction. If `prevRevision` does not match, it reads the key's revision. */
export function transactionOf(write: KeyWrite, prevRevision: number | null): Transaction {
  const { type, key } = write;
  const range = oneKey(key);
  return {
    compares:
      prevRevision === null ? [] : [{ ...range, target: "modRevision", relation: "equal", operand: prevRevision }],
    success: [{ ...(type === "put" ? write : { type, ...range }), returnPrevious: false }],
    failure: [{ type: "range", ...range, revision: 0, limit: 1, only: "keys" }],
  };
}

/**
 * The new revision and, for a delete, the number of deleted keys. `result` is the result of the command built by
 * `commandOf`. Throws `SYNOD_ERR_LOCK_LOST` or `SYNOD_ERR_PRECONDITION` if a condition did not hold.
 */
export function resultOfWrite(
  { type }: KeyWrite,
  result: Result,
  conditions: WriteConditions,
): { readonly revision: number; readonly deleted?: number } {
  const answer = result.type === "transaction" ? resultOfConditional(result, conditions) : result;
  if (type === "put" && (answer.type === "written" || answer.type === "put")) return { revision: answer.revision };
  if (type === "delete" && (answer.type === "deleted" || answer.type === "delete"))
    return { revision: answer.revision, deleted: answer.deleted };
  throw new SynodError(
    "SYNOD_ERR_INTERNAL",
    `The member answered a ${type} with the wrong kind of result: ${answer.type}.`,
  );
}

/** A transaction that runs `transaction` only while the lock is held. Without a guard, it is `transaction` itself. */
export function guardTransaction(transaction: Transaction, guard: LockGuard | null): Transaction {
  if (guard === null) return transaction;
  const { key, token } = guard;
  const held: Compare = { ...oneKey(key), target: "fencingToken", relation: "equal", operand: token };
  return { compares: [held], success: [{ type: "transaction", ...transaction }], failure: [] };
}

/**
 * Extracts the result of the transaction wrapped by `guardTransaction`. Throws `SYNOD_ERR_LOCK_LOST` if it did not run.
 */
export function resultOfGuarded<T extends TransactionResult>(result: T, guard: LockGuard | null): T {
  if (guard === null) return result;
  const [inner] = result.results;
  if (!result.succeeded || inner?.type !== "transaction") throw new SynodError("SYNOD_ERR_LOCK_LOST");
  return { ...result, succeeded: inner.succeeded, results: inner.results };
}

/**
 * Extracts the put's or delete's result from a transaction built by `transactionOf`. If `prevRevision` did not match,
 * throws `SYNOD_ERR_PRECONDITION` with the key's revision. A retry gets no revision, because the result that is stored
 * for retries has no records.
 */
function resultOfConditional(result: TransactionResult, { guard }: WriteConditions): OperationResult {
  const { succeeded, results } = resultOfGuarded(result, guard);
  const [step] = results;
  if (succeeded && step !== undefined) return step;
  if (step?.type !== "range" || step.count > step.items.length) throw new SynodError("SYNOD_ERR_PRECONDITION");
  throw new SynodError("SYNOD_ERR_PRECONDITION", undefined, { revision: step.items[0]?.modRevision ?? 0 });
}
