import { BYTES_PER_WEIGHT, FULL_WEIGHT, LIGHT_WEIGHT, weightOfSize } from "../../engine/state/weight.ts";
import { isOneKey, type KeyRange, oneKey } from "../key-range.ts";
import { MAX_ANSWER_BYTES, sizeOf } from "../read-range.ts";
import type { KeyStore } from "../mvcc/key-store.ts";
import { countCompares, countOperations } from "./check.ts";
import { costOf } from "./cost.ts";
import type { Operation, Transaction } from "./transaction.ts";
import { DecodeError } from "../../base/codec/byte-reader.ts";
import { COMMANDS } from "../command-table.ts";
import { decodeCommand } from "../commands.ts";
import { commandStart, withoutEtcdPrincipal } from "../etcd-users/etcd-principal.ts";

/** The weight of one step or condition, in scanned keys. A transaction's first `FREE_PARTS` add no weight. */
const KEYS_PER_PART = 4;
const FREE_PARTS = 16;
/**
 * The weight of a put with a TTL, in scanned keys. Its lease takes many times more memory than bytes in the log, so a
 * flood of them could overshoot the quota. The first one in a transaction adds no weight.
 */
const KEYS_PER_GRANT = 16;
/** The size of a range is guessed from this many of its records. */
const SAMPLE = 4;

/** The weight of an encoded command. */
export function weightOfCommand(store: KeyStore, bytes: Uint8Array): number {
  const transaction = transactionIn(bytes);
  return weightOfSize(bytes.length) + (transaction === null ? 0 : weightOf(store, transaction));
}

/** The transaction of an encoded command. Null if it is another command, or cannot be decoded. */
export function transactionIn(bytes: Uint8Array): Transaction | null {
  if (bytes[commandStart(bytes)] !== COMMANDS.transaction.code) return null;
  try {
    const command = decodeCommand(withoutEtcdPrincipal(bytes));
    return command.type === "transaction" ? command.transaction : null;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/**
 * Estimates how much work a transaction causes beyond an ordinary write, from 0 to `FULL_WEIGHT`: its steps, its cost,
 * and the size of its answer. A leader uses it to pace what it proposes. It never decides a result, so members need not
 * agree on it.
 */
export function weightOf(store: KeyStore, transaction: Transaction): number {
  const { scannedKeys, copiedBytes } = costOf(store, transaction, "estimate");
  const parts = Math.max(0, countOperations(transaction) + countCompares(transaction) - FREE_PARTS);
  const weight =
    parts * KEYS_PER_PART +
    Math.max(0, countGrants(transaction) - 1) * KEYS_PER_GRANT +
    scannedKeys +
    Math.floor((copiedBytes + answerBytes(store, transaction)) / BYTES_PER_WEIGHT);
  return Math.min(FULL_WEIGHT, scansOrCopies(transaction) ? Math.max(weight, LIGHT_WEIGHT) : weight);
}

function countGrants({ success, failure }: Transaction): number {
  const add = (count: number, step: Operation): number =>
    count + (step.type === "transaction" ? countGrants(step) : Number(step.type === "put" && step.ttlMs !== undefined));
  return Math.max(success.reduce(add, 0), failure.reduce(add, 0));
}

function scansOrCopies({ compares, success, failure }: Transaction): boolean {
  return !compares.every(isOneKey) || success.some(stepScansOrCopies) || failure.some(stepScansOrCopies);
}

function stepScansOrCopies(step: Operation): boolean {
  if (step.type === "transaction") return scansOrCopies(step);
  if (step.type === "put") return step.value === null;
  return (step.type === "range" || step.dataOnly === true) && !isOneKey(step);
}

function answerBytes(store: KeyStore, { success, failure }: Transaction): number {
  const ofBranch = (steps: readonly Operation[]): number => steps.reduce((sum, step) => sum + ofStep(store, step), 0);
  return Math.min(2 * MAX_ANSWER_BYTES, Math.max(ofBranch(success), ofBranch(failure)));
}

function ofStep(store: KeyStore, step: Operation): number {
  if (step.type === "transaction") return answerBytes(store, step);
  if (step.type === "range") return step.only === "count" ? 0 : rangeBytes(store, step, step.limit);
  if (!step.returnPrevious) return 0;
  return rangeBytes(store, step.type === "put" ? oneKey(step.key) : step, 0);
}

/** Estimates the size of the first `limit` records of a range. A `limit` of 0 means no limit. */
function rangeBytes(store: KeyStore, range: KeyRange, limit: number): number {
  if (isOneKey(range)) return store.get(range.start)?.value.length ?? 0;
  const { items } = store.page({ start: range.start, end: range.end, revision: 0, limit: SAMPLE });
  if (items.length === 0) return 0;
  return (sizeOf(items) / items.length) * Math.min(store.count(range), limit || Infinity);
}
