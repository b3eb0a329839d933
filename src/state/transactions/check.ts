import { LIMITS } from "../../errors/limits.ts";
import { SynodError } from "../../errors/synod-error.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import { includesKey, type KeyRange } from "../key-range.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../limits.ts";
import type { Operation, Transaction } from "./transaction.ts";

/**
 * The maximum number of compares, and of steps in a branch. A nested transaction may use only the part of this limit
 * that its parents have not used.
 */
export const MAX_OPERATIONS = LIMITS.branchSteps.value;

/**
 * The maximum number of steps in all branches together, including those of nested transactions. Each put is compared
 * with each delete, which must not hold up the event loop (rule 26, bounded work).
 */
export const MAX_TOTAL_OPERATIONS = LIMITS.totalSteps.value;

/**
 * Checks a transaction before it is proposed, with etcd's rules. Throws `SYNOD_ERR_TRANSACTION`, `SYNOD_ERR_KEY_LENGTH`
 * or `SYNOD_ERR_VALUE_TOO_LARGE`.
 */
export function checkTransaction(transaction: Transaction): void {
  checkSizes(transaction, MAX_OPERATIONS);
  if (countOperations(transaction) > MAX_TOTAL_OPERATIONS)
    throw invalid(`It has more than ${MAX_TOTAL_OPERATIONS} steps in all branches together. Split it.`);
  if (countCompares(transaction) > LIMITS.totalConditions.value)
    throw invalid(`It has more than ${LIMITS.totalConditions.value} conditions in all branches together. Split it.`);
  for (const branch of [transaction.success, transaction.failure]) if (canConflict(branch)) changesOf(branch);
}

/** Most branches have a single write, which cannot conflict with another. */
function canConflict(branch: readonly Operation[]): boolean {
  const writes = branch.filter(({ type }) => type !== "range");
  return writes.length > 1 || writes[0]?.type === "transaction";
}

function checkSizes({ compares, success, failure }: Transaction, allowed: number): void {
  const largest = Math.max(compares.length, success.length, failure.length);
  if (largest > allowed) {
    throw invalid(
      `It has more than ${MAX_OPERATIONS} conditions or steps, counting those of enclosing transactions. Split it.`,
    );
  }
  for (const { start, end } of compares) checkRange({ start, end });
  for (const operation of [...success, ...failure]) checkOperation(operation, allowed - largest);
}

/** The number of steps in all branches, including those of nested transactions. */
export function countOperations({ success, failure }: Transaction): number {
  let count = success.length + failure.length;
  for (const branch of [success, failure])
    for (const operation of branch) if (operation.type === "transaction") count += countOperations(operation);
  return count;
}

/** The number of compares, including those of nested transactions in all branches. */
export function countCompares({ compares, success, failure }: Transaction): number {
  let count = compares.length;
  for (const branch of [success, failure])
    for (const operation of branch) if (operation.type === "transaction") count += countCompares(operation);
  return count;
}

function checkOperation(operation: Operation, allowed: number): void {
  switch (operation.type) {
    case "put":
      checkKey(operation.key);
      if ((operation.value?.length ?? 0) > MAX_VALUE_BYTES) throw new SynodError("SYNOD_ERR_VALUE_TOO_LARGE");
      return;
    case "delete":
    case "range":
      return checkRange(operation);
    case "transaction":
      return checkSizes(operation, allowed);
  }
}

/** Throws `SYNOD_ERR_KEY_LENGTH` if a bound is too long, or the start is empty. */
export function checkRange({ start, end }: KeyRange): void {
  checkKey(start);
  if (end.length > MAX_KEY_BYTES) throw new SynodError("SYNOD_ERR_KEY_LENGTH");
}

function checkKey(key: Uint8Array): void {
  if (key.length < 1 || key.length > MAX_KEY_BYTES) throw new SynodError("SYNOD_ERR_KEY_LENGTH");
}

/** The keys that a step or a branch can change. */
interface Changes {
  readonly puts: ReadonlySet<ByteString>;
  readonly deletes: readonly KeyRange[];
}

/**
 * The changes that a branch can make. Throws if two of its steps could write the same key and one of them is a put, as
 * the order of their events would then depend on implementation details. The two branches of a nested transaction are
 * exempt, because only one of them runs.
 */
function changesOf(operations: readonly Operation[]): Changes {
  const steps = operations.map(changesOfStep);
  const puts = new Set<ByteString>();
  for (const step of steps) {
    const others = steps.filter((each) => each !== step && each.deletes.length > 0);
    for (const key of step.puts) {
      if (puts.has(key)) throw invalid(`It puts the key ${quote(key)} twice. Keep one of the two.`);
      puts.add(key);
      const bytes = bytesOf(key);
      if (others.some(({ deletes }) => deletes.some((range) => includesKey(range, bytes))))
        throw invalid(`It both puts and deletes the key ${quote(key)}. Do one of the two.`);
    }
  }
  return { puts, deletes: steps.flatMap(({ deletes }) => deletes) };
}

function changesOfStep(operation: Operation): Changes {
  switch (operation.type) {
    case "put":
      return { puts: new Set([byteStringOf(operation.key)]), deletes: [] };
    case "delete":
      return { puts: new Set(), deletes: [operation] };
    case "range":
      return { puts: new Set(), deletes: [] };
    case "transaction": {
      const [success, failure] = [changesOf(operation.success), changesOf(operation.failure)];
      return { puts: new Set([...success.puts, ...failure.puts]), deletes: [...success.deletes, ...failure.deletes] };
    }
  }
}

/** The key as text; bytes that are not UTF-8 become replacement characters. */
function quote(key: ByteString): string {
  return JSON.stringify(new TextDecoder().decode(bytesOf(key)));
}

export function invalid(why: string): SynodError {
  return new SynodError("SYNOD_ERR_TRANSACTION", `The transaction is not valid, and nothing was changed. ${why}`);
}
