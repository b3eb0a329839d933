import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS, MAX_TTL_MS, MIN_TTL_MS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import { isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../key-range.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../limits.ts";
import type { Operation, Transaction } from "./transaction.ts";

/** Limits on a transaction's size, so that checking it cannot hold up the event loop (rule 26, bounded work). */
export interface TransactionLimits {
  /** The most compares, and the most steps in a branch. A nested transaction gets only what its parents left unused. */
  readonly branchSteps: number;
  /** The most steps and conditions in all branches together, including those of nested transactions. */
  readonly totalSteps: number;
  readonly totalConditions: number;
}

export const TRANSACTION_LIMITS: TransactionLimits = {
  branchSteps: LIMITS.branchSteps.value,
  totalSteps: LIMITS.totalSteps.value,
  totalConditions: LIMITS.totalConditions.value,
};

/**
 * Checks a transaction before it is proposed, with etcd's rules. Throws `SYNOD_ERR_TRANSACTION`,
 * `SYNOD_ERR_KEY_LENGTH`, `SYNOD_ERR_TTL` or `SYNOD_ERR_VALUE_TOO_LARGE`.
 */
export function checkTransaction(transaction: Transaction, limits = TRANSACTION_LIMITS): void {
  checkSizes(transaction, 0, limits.branchSteps);
  checkTotals(countOperations(transaction), countCompares(transaction), limits);
  for (const branch of [transaction.success, transaction.failure])
    if (canConflict(branch)) changesOf(branch, [...new Set(putKeys(branch))].sort());
}

/** Throws `SYNOD_ERR_TRANSACTION` if all branches together cannot have this many steps or conditions. */
export function checkTotals(steps: number, conditions: number, limits = TRANSACTION_LIMITS): void {
  if (steps > limits.totalSteps)
    throw atLimit(
      "totalSteps",
      invalid(`It has more than ${limits.totalSteps} steps in all branches together. Split it.`),
    );
  if (conditions > limits.totalConditions)
    throw atLimit(
      "totalConditions",
      invalid(`It has more than ${limits.totalConditions} conditions in all branches together. Split it.`),
    );
}

/** Whether a branch could write one key twice. Most have a single write, and so can skip the full check. */
function canConflict(branch: readonly Operation[]): boolean {
  const writes = branch.filter(({ type }) => type !== "range");
  return writes.length > 1 || writes[0]?.type === "transaction";
}

function checkSizes({ compares, success, failure }: Transaction, used: number, limit: number): void {
  const largest = Math.max(compares.length, success.length, failure.length);
  if (used + largest > limit) {
    throw atLimit(
      "branchSteps",
      invalid(`It has more than ${limit} conditions or steps, counting those of enclosing transactions. Split it.`),
    );
  }
  for (const { start, end } of compares) checkRange({ start, end });
  for (const operation of [...success, ...failure]) checkOperation(operation, used + largest, limit);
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

function checkOperation(operation: Operation, used: number, limit: number): void {
  switch (operation.type) {
    case "put":
      checkKey(operation.key);
      if (operation.ttlMs !== undefined) checkTtl(operation.ttlMs);
      if ((operation.value?.length ?? 0) > MAX_VALUE_BYTES)
        throw atLimit("valueBytes", new SynodError("SYNOD_ERR_VALUE_TOO_LARGE"));
      return;
    case "delete":
    case "range":
      return checkRange(operation);
    case "transaction":
      return checkSizes(operation, used, limit);
  }
}

/** Throws `SYNOD_ERR_KEY_LENGTH` if a bound is too long, or the start is empty. */
export function checkRange(range: KeyRange): void {
  if (isOneKey(range)) return checkKey(range.start);
  // Allow a bound to exceed the longest key by one zero byte, because that is how a range says "just after this key".
  for (const bound of [range.start, range.end]) checkKey(bound[MAX_KEY_BYTES] === 0 ? bound.subarray(0, -1) : bound);
}

/** Throws `SYNOD_ERR_TTL` unless a client of synod's own API may ask for this TTL. */
export function checkTtl(ttlMs: number): void {
  if (ttlMs < MIN_TTL_MS || ttlMs > MAX_TTL_MS) throw atLimit("ttlMs", new SynodError("SYNOD_ERR_TTL"));
}

function checkKey(key: Uint8Array): void {
  if (key.length < 1 || key.length > MAX_KEY_BYTES) throw atLimit("keyBytes", new SynodError("SYNOD_ERR_KEY_LENGTH"));
}

/**
 * The keys that a step or a branch can change, as bits: bit N stands for the Nth of the sorted keys that are put.
 * Comparing each put with each delete instead would take half a second if the keys are long.
 */
interface Changes {
  readonly puts: bigint;
  readonly deletes: bigint;
}

function putKeys(operations: readonly Operation[], keys: ByteString[] = []): ByteString[] {
  for (const operation of operations) {
    if (operation.type === "put") keys.push(sortable(operation.key));
    else if (operation.type === "transaction") putKeys([...operation.success, ...operation.failure], keys);
  }
  return keys;
}

/**
 * The changes that a branch can make. Throws if two of its steps could write the same key and one of them is a put, as
 * the order of their events would then depend on implementation details. The two branches of a nested transaction are
 * exempt, because only one of them runs.
 */
function changesOf(operations: readonly Operation[], keys: readonly ByteString[]): Changes {
  const oneOf = (bits: bigint): string => quote(keys[bits.toString(2).length - 1] as ByteString);
  let [puts, deletes] = [0n, 0n];
  for (const operation of operations) {
    const step = changesOfStep(operation, keys);
    const [twice, both] = [step.puts & puts, (step.puts & deletes) | (step.deletes & puts)];
    if (twice !== 0n) throw invalid(`It puts the key ${oneOf(twice)} twice. Keep one of the two.`);
    if (both !== 0n) throw invalid(`It both puts and deletes the key ${oneOf(both)}. Do one of the two.`);
    puts |= step.puts;
    deletes |= step.deletes;
  }
  return { puts, deletes };
}

function changesOfStep(operation: Operation, keys: readonly ByteString[]): Changes {
  switch (operation.type) {
    case "put":
      return { puts: 1n << countBefore(keys, operation.key), deletes: 0n };
    case "delete": {
      const end = isOneKey(operation) ? keyAfter(operation.start) : operation.end;
      const beforeEnd = isToTheEnd(operation) ? -1n : (1n << countBefore(keys, end)) - 1n;
      return { puts: 0n, deletes: beforeEnd & (-1n << countBefore(keys, operation.start)) };
    }
    case "range":
      return { puts: 0n, deletes: 0n };
    case "transaction": {
      const [success, failure] = [changesOf(operation.success, keys), changesOf(operation.failure, keys)];
      return { puts: success.puts | failure.puts, deletes: success.deletes | failure.deletes };
    }
  }
}

/** How many of the sorted `keys` come before `key`. */
function countBefore(keys: readonly ByteString[], key: Uint8Array): bigint {
  const sought = sortable(key);
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as ByteString) < sought) low = middle + 1;
    else high = middle;
  }
  return BigInt(low);
}

const wideDecoder = new TextDecoder("utf-16le");

/** A faster `byteStringOf` for long keys. That function would take 25 ms for the keys of the largest transaction. */
function sortable(key: Uint8Array): ByteString {
  return key.length < 64 ? byteStringOf(key) : wideDecoder.decode(new Uint16Array(key));
}

/** The key as text; bytes that are not UTF-8 become replacement characters. */
function quote(key: ByteString): string {
  return JSON.stringify(new TextDecoder().decode(bytesOf(key)));
}

export function invalid(why: string): SynodError {
  return new SynodError("SYNOD_ERR_TRANSACTION", `The transaction is not valid, and nothing was changed. ${why}`);
}
