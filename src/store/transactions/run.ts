import { atLimit } from "../../base/limit-reached.ts";
import { assert } from "../../base/codec/assert.ts";
import { LIMITS } from "../../base/limits.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import { isOneKey, keyAfter } from "../key-range.ts";
import type { Keyspace } from "../keyspace.ts";
import type { Grant } from "../leases/lease-table.ts";
import { MAX_KEY_BYTES, MAX_VALUE_BYTES } from "../limits.ts";
import { keptBy } from "../own-keys.ts";
import type { Owner } from "../owners/owner.ts";
import type { SizeChange } from "../owners/prefix-sizes.ts";
import { cut, MAX_ANSWER_BYTES, readRange, sizeOf } from "../read-range.ts";
import { type LeaseId, NO_LEASE, type RangeItem, type RangeQuery } from "../records.ts";
import { refused, refusedAtLimit, type StoreResult } from "../results.ts";
import { KEYS_PER_STEP, type Steps } from "../steps.ts";
import { allHold } from "./compare.ts";
import type { Operation, OperationResult, Transaction } from "./transaction.ts";

/** The selected branch of a transaction, including the selected branches of its nested transactions. */
interface Branch {
  readonly succeeded: boolean;
  readonly steps: readonly { readonly operation: Operation; readonly nested: Branch | null }[];
}

const NO_VALUE = new Uint8Array(0);

/**
 * Runs a transaction and commits it, or returns a refusal without changing anything.
 *
 * Every compare, including those of nested transactions, is evaluated before the first step runs. So is everything that
 * could fail, because a transaction that stopped halfway would have to be undone.
 */
export function* runTransaction(
  keys: Keyspace,
  transaction: Transaction,
  owner: Owner,
  logTimeMs: number,
): Steps<StoreResult> {
  const branch = yield* choose(keys, transaction);
  const error = findError(keys, branch, owner);
  if (error !== null) return refused(error, error === "SYNOD_ERR_COMPACTED" ? keys.store.compactRevision : 0);
  if (previousBytes(keys, branch) > LIMITS.previousBytes.value)
    return atLimit("previousBytes", refused("SYNOD_ERR_ANSWER_TOO_LARGE"));
  if (owner.quotas.length > 0 && (yield* keys.prefixSizes.exceeds(owner.quotas, changesOf(branch))))
    return refusedAtLimit("SYNOD_ERR_QUOTA", "ruleBytes");
  const grants = grantsOf(branch);
  const refusal = grants.length === 0 ? null : refusalOfGrants(keys, grants, owner);
  if (refusal !== null) return refusal;
  // Grant the leases whose ids the client chose before running the steps, so that no generated lease id collides with
  // them.
  for (const { id, ttlMs } of grants)
    if (id !== NO_LEASE) keys.leases.grant({ id, ttlMs, owner: owner.name }, logTimeMs);
  const run = new TransactionRun(keys, owner.name, logTimeMs);
  const results = yield* run.branch(branch);
  return { type: "transaction", repeated: false, revision: keys.store.commit(), succeeded: branch.succeeded, results };
}

function* choose(keys: Keyspace, transaction: Transaction): Steps<Branch> {
  const succeeded = yield* allHold(keys, transaction.compares);
  const steps: Branch["steps"][number][] = [];
  for (const operation of succeeded ? transaction.success : transaction.failure)
    steps.push({ operation, nested: operation.type === "transaction" ? yield* choose(keys, operation) : null });
  return { succeeded, steps };
}

function findError(keys: Keyspace, { steps }: Branch, owner: Owner): ErrorCode | null {
  for (const { operation, nested } of steps) {
    const error = nested === null ? errorOf(keys, operation, owner) : findError(keys, nested, owner);
    if (error !== null) return error;
  }
  return null;
}

function errorOf(keys: Keyspace, operation: Operation, owner: Owner): ErrorCode | null {
  if (operation.type === "range") return revisionError(keys.store, operation.revision);
  if (operation.type !== "put") return null;
  const { key, value, lease, ttlMs } = operation;
  if (key.length < 1 || key.length > MAX_KEY_BYTES) return "SYNOD_ERR_KEY_LENGTH";
  if (value !== null && value.length > MAX_VALUE_BYTES) return "SYNOD_ERR_VALUE_TOO_LARGE";
  const found = lease === null || lease === NO_LEASE || ttlMs !== undefined ? null : keys.leases.usableBy(owner, lease);
  if (typeof found === "string") return found;
  return (value === null || lease === null) && keys.store.get(key) === null ? "SYNOD_ERR_NOT_FOUND" : null;
}

/** The leases that the puts would grant. An implicit one has the id `NO_LEASE` here. */
function grantsOf({ steps }: Branch, grants: Grant[] = []): Grant[] {
  for (const { operation, nested } of steps) {
    if (nested !== null) grantsOf(nested, grants);
    else if (operation.type === "put" && operation.ttlMs !== undefined)
      grants.push({ id: operation.lease ?? NO_LEASE, ttlMs: operation.ttlMs });
  }
  return grants;
}

function refusalOfGrants({ leases }: Keyspace, grants: readonly Grant[], owner: Owner): StoreResult | null {
  const ids = grants.map(({ id }) => id).filter((id) => id !== NO_LEASE);
  if (new Set(ids).size < ids.length || ids.some((id) => leases.has(id))) return refused("SYNOD_ERR_LEASE_EXISTS");
  const limit =
    leases.exceededLimit(owner, ids.length, "explicit") ??
    leases.exceededLimit(owner, grants.length - ids.length, "implicit");
  return limit === null ? null : refusedAtLimit("SYNOD_ERR_QUOTA", limit);
}

/**
 * The branch's writes that count for byte quotas: puts with a value, and deletes of single keys. Space that a range
 * delete frees is not credited to the same transaction.
 */
function changesOf({ steps }: Branch): SizeChange[] {
  return steps.flatMap(({ operation, nested }) => {
    if (nested !== null) return changesOf(nested);
    if (operation.type === "delete" && isOneKey(operation)) return [{ key: operation.start, valueBytes: null }];
    const brings = operation.type === "put" && operation.value !== null;
    return brings ? [{ key: operation.key, valueBytes: operation.value.length }] : [];
  });
}

/**
 * The size of the previous records that the puts would return. These cannot be omitted to fit the response, because
 * null means that the key did not exist.
 */
function previousBytes(keys: Keyspace, { steps }: Branch): number {
  return steps.reduce((bytes, { operation, nested }) => {
    if (nested !== null) return bytes + previousBytes(keys, nested);
    if (operation.type !== "put" || !operation.returnPrevious) return bytes;
    return bytes + (keys.store.get(operation.key)?.value.length ?? 0);
  }, 0);
}

/** The error for a read at `revision`, or null if the revision is readable. 0 means the latest revision. */
export function revisionError(
  { revision: newest, compactRevision }: Keyspace["store"],
  revision: number,
): "SYNOD_ERR_COMPACTED" | "SYNOD_ERR_FUTURE_REVISION" | null {
  if (revision === 0) return null;
  if (revision > newest) return "SYNOD_ERR_FUTURE_REVISION";
  return revision < compactRevision ? "SYNOD_ERR_COMPACTED" : null;
}

/** Runs the steps of one transaction. Each step sees the changes of those before it. */
class TransactionRun {
  readonly #keys: Keyspace;
  readonly #owner: string;
  readonly #logTimeMs: number;
  #wrote = false;
  /** How many bytes of records the remaining steps may return. */
  #room = MAX_ANSWER_BYTES;

  constructor(keys: Keyspace, owner: string, logTimeMs: number) {
    this.#keys = keys;
    this.#owner = owner;
    this.#logTimeMs = logTimeMs;
  }

  /** The store's revision as the next step sees it. */
  get #revision(): number {
    return this.#wrote ? this.#keys.writing : this.#keys.store.revision;
  }

  /**
   * Runs the steps of a branch. Puts and simple deletes are plain calls, because a generator for each would cost as
   * much as the step itself.
   */
  *branch({ steps }: Branch): Steps<OperationResult[]> {
    const results: OperationResult[] = [];
    for (const { operation, nested } of steps) {
      if (operation.type === "put") results.push(this.#put(operation));
      else if (operation.type === "range") results.push(yield* this.#range(operation));
      else if (operation.type === "transaction") results.push(yield* this.#nested(nested));
      else if (isOneKey(operation) && !operation.returnPrevious) results.push(this.#deleteKey(operation.start));
      else results.push(yield* this.#delete(operation));
      if (results.length % KEYS_PER_STEP.value === 0) yield;
    }
    return results;
  }

  *#nested(branch: Branch | null): Steps<OperationResult> {
    assert(branch !== null, "a nested transaction has a branch of its own");
    const results = yield* this.branch(branch);
    return { type: "transaction", revision: this.#revision, succeeded: branch.succeeded, results };
  }

  #deleteKey(key: Uint8Array): OperationResult {
    const existed = this.#keys.delete(key);
    this.#wrote ||= existed;
    return { type: "delete", revision: this.#revision, deleted: existed ? 1 : 0, previous: [] };
  }

  #put({ key, value, lease: given, ttlMs, returnPrevious }: Operation & { type: "put" }): OperationResult {
    const lease = ttlMs !== undefined && given === NO_LEASE ? this.#grantImplicit(ttlMs) : given;
    const before = returnPrevious || value === null || lease === null ? this.#keys.current(key) : null;
    this.#keys.put(key, value ?? before?.value ?? NO_VALUE, lease ?? before?.lease ?? NO_LEASE);
    this.#wrote = true;
    return { type: "put", revision: this.#revision, previous: returnPrevious ? before : null };
  }

  #grantImplicit(ttlMs: number): LeaseId {
    const { leases } = this.#keys;
    return leases.grant({ id: leases.nextId(), ttlMs, owner: this.#owner, implicit: true }, this.#logTimeMs).id;
  }

  *#delete(operation: Operation & { type: "delete" }): Steps<OperationResult> {
    const { end, returnPrevious } = operation;
    const only = returnPrevious ? {} : ({ only: "keys" } as const);
    const previous: RangeItem[] = [];
    let deleted = 0;
    let { start } = operation;
    for (;;) {
      const range = { start, end, revision: this.#keys.writing, limit: this.#keys.store.keysPerStep, ...only };
      const page = this.#keys.store.page(range).items;
      const items = keptBy(operation, page);
      for (const { key } of items) this.#keys.delete(key);
      deleted += items.length;
      if (returnPrevious) previous.push(...this.#take(items));
      const last = page.at(-1);
      if (page.length < range.limit || last === undefined || isOneKey(range)) break;
      start = keyAfter(last.key);
      yield;
    }
    if (deleted > 0) this.#wrote = true;
    return { type: "delete", revision: this.#revision, deleted, previous };
  }

  *#range(query: RangeQuery): Steps<OperationResult> {
    const revision = query.revision === 0 ? this.#revision : query.revision;
    const { items, more, count } = yield* readRange(this.#keys.store, query, revision, Math.max(0, this.#room));
    this.#room -= sizeOf(items);
    if (!isOneKey(query)) yield;
    return { type: "range", revision: this.#revision, items, more, count };
  }

  /** Returns as many of the items as fit in the response. */
  #take(items: readonly RangeItem[]): readonly RangeItem[] {
    const taken = cut(items, Infinity, this.#room);
    // Once a record does not fit, leave no room for later ones, so that the returned records have no gap.
    this.#room = taken.length < items.length ? 0 : this.#room - sizeOf(taken);
    return taken;
  }
}
