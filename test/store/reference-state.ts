import type { ErrorCode } from "../../src/base/errors/table.ts";
import type { Command } from "../../src/store/commands.ts";
import { includesKey, isOneKey } from "../../src/store/key-range.ts";
import type { DataRange } from "../../src/store/own-keys.ts";
import { type LeaseId, NO_LEASE, type RangeItem, type RangeQuery, type RangeResult } from "../../src/store/records.ts";
import type { Result, StoreResult } from "../../src/store/results.ts";
import type {
  Compare,
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../src/store/transactions/transaction.ts";

type Items = readonly RangeItem[];

interface Lease {
  readonly id: LeaseId;
  readonly ttlMs: number;
  readonly endsAtMs: number;
}

interface Branch {
  readonly succeeded: boolean;
  readonly steps: readonly { readonly operation: Operation; readonly nested: Branch | null }[];
}

const NOTHING = new Uint8Array(0);

/**
 * The semantics of keys, history, transactions and leases, as simple as possible: sorted lists that are copied with
 * each change. Commands with retry tokens and sessions are not part of it.
 */
export class ReferenceState {
  revision = 1;
  compactRevision = 0;
  #logTimeMs = 0;
  /** The round of the ballot that set log time last. */
  #timeRound = 0;
  #leases: readonly Lease[] = [];
  /** All keys at each revision. */
  readonly #past = new Map<number, Items>([[1, []]]);

  apply(command: Command): Result {
    switch (command.type) {
      case "put":
      case "delete":
        return this.#write(command);
      case "transaction":
        return this.#transaction(command.transaction);
      case "grantLease": {
        const { id, ttlMs } = command;
        if (this.#lease(id) !== undefined) return refused("SYNOD_ERR_LEASE_EXISTS");
        this.#leases = [...this.#leases, { id, ttlMs, endsAtMs: this.#logTimeMs + ttlMs }];
        return { type: "leaseGranted", id, ttlMs, remainingMs: ttlMs };
      }
      case "renewLease":
        return this.#renew(command.id);
      case "renewLeases":
        return { type: "leasesRenewed", results: command.ids.map((id) => this.#renew(id)) };
      case "revokeLease": {
        if (this.#lease(command.id) === undefined) return refused("SYNOD_ERR_NO_SUCH_LEASE");
        const deleted = this.#end(command.id);
        return { type: "leaseRevoked", revision: this.revision, deleted };
      }
      case "advanceTime":
        this.#advanceTo(command.timeMs, command.ballot[0] ?? 0);
        return { type: "timeAdvanced" };
      case "compact": {
        const { revision } = command;
        if (revision <= this.compactRevision) return refused("SYNOD_ERR_COMPACTED", this.compactRevision);
        if (revision > this.revision) return refused("SYNOD_ERR_FUTURE_REVISION", this.compactRevision);
        this.compactRevision = revision;
        return { type: "compacted", revision };
      }
      default:
        throw new Error(`${command.type} is not part of the reference`);
    }
  }

  itemsAt(revision: number): Items {
    return this.#past.get(revision) as Items;
  }

  #lease(id: LeaseId): Lease | undefined {
    return this.#leases.find((lease) => lease.id === id);
  }

  #renew(id: LeaseId): StoreResult {
    const lease = this.#lease(id);
    if (lease === undefined) return refused("SYNOD_ERR_NO_SUCH_LEASE");
    const renewed = { ...lease, endsAtMs: this.#logTimeMs + lease.ttlMs };
    this.#leases = this.#leases.map((each) => (each === lease ? renewed : each));
    return { type: "leaseRenewed", id: lease.id, ttlMs: lease.ttlMs };
  }

  #advanceTo(timeMs: number, round: number): void {
    if (round < this.#timeRound) return;
    this.#timeRound = round;
    this.#logTimeMs = Math.max(this.#logTimeMs, timeMs);
    const ended = this.#leases.filter(({ endsAtMs }) => endsAtMs < this.#logTimeMs);
    for (const { id } of ended.toSorted((a, b) => a.endsAtMs - b.endsAtMs || (a.id < b.id ? -1 : 1))) this.#end(id);
  }

  #end(id: LeaseId): number {
    this.#leases = this.#leases.filter((lease) => lease.id !== id);
    const kept = this.itemsAt(this.revision).filter((item) => item.lease !== id);
    const deleted = this.itemsAt(this.revision).length - kept.length;
    if (deleted > 0) this.#past.set(++this.revision, kept);
    return deleted;
  }

  #write({ type, key, prevRevision, ...rest }: Command & { readonly type: "put" | "delete" }): Result {
    const current = find(this.itemsAt(this.revision), key)?.modRevision ?? 0;
    if (prevRevision !== null && prevRevision !== current) return refused("SYNOD_ERR_PRECONDITION", current);
    const operation: Operation =
      type === "put"
        ? { type, key, value: "value" in rest ? rest.value : NOTHING, lease: NO_LEASE, returnPrevious: false }
        : { type, start: key, end: NOTHING, returnPrevious: false };
    const result = this.#transaction({ compares: [], success: [operation], failure: [] }) as TransactionResult;
    const [step] = result.results as readonly [OperationResult];
    if (step.type === "delete")
      return { type: "deleted", revision: step.revision, deleted: step.deleted === 1 ? 1 : 0 };
    return { type: "written", revision: step.revision };
  }

  #transaction(transaction: Transaction): Result {
    const branch = this.#choose(transaction);
    const error = this.#errorOf(branch);
    if (error !== null) return refused(error, error === "SYNOD_ERR_COMPACTED" ? this.compactRevision : 0);
    const run = new Run(this, this.itemsAt(this.revision));
    const results = run.branch(branch);
    if (run.wrote) this.#past.set(++this.revision, run.items);
    return { type: "transaction", repeated: false, revision: this.revision, succeeded: branch.succeeded, results };
  }

  #choose(transaction: Transaction): Branch {
    const succeeded = transaction.compares.every((compare) => holds(this.itemsAt(this.revision), compare));
    const steps = transaction[succeeded ? "success" : "failure"].map((operation) => {
      return { operation, nested: operation.type === "transaction" ? this.#choose(operation) : null };
    });
    return { succeeded, steps };
  }

  #errorOf({ steps }: Branch): ErrorCode | null {
    for (const { operation, nested } of steps) {
      const error = nested === null ? this.#errorOfStep(operation) : this.#errorOf(nested);
      if (error !== null) return error;
    }
    return null;
  }

  #errorOfStep(operation: Operation): ErrorCode | null {
    if (operation.type === "range" && operation.revision !== 0) {
      if (operation.revision > this.revision) return "SYNOD_ERR_FUTURE_REVISION";
      return operation.revision < this.compactRevision ? "SYNOD_ERR_COMPACTED" : null;
    }
    if (operation.type !== "put") return null;
    const { key, value, lease } = operation;
    if (lease !== null && lease !== NO_LEASE && this.#lease(lease) === undefined) return "SYNOD_ERR_NO_SUCH_LEASE";
    const keeps = value === null || lease === null;
    return keeps && find(this.itemsAt(this.revision), key) === undefined ? "SYNOD_ERR_NOT_FOUND" : null;
  }
}

/** The steps of one transaction. */
class Run {
  readonly #state: ReferenceState;
  items: Items;
  wrote = false;

  constructor(state: ReferenceState, items: Items) {
    this.#state = state;
    this.items = items;
  }

  get #revision(): number {
    return this.#state.revision + (this.wrote ? 1 : 0);
  }

  branch({ steps }: Branch): OperationResult[] {
    return steps.map(({ operation, nested }) => {
      if (nested === null) return this.#step(operation as Exclude<Operation, { type: "transaction" }>);
      const results = this.branch(nested);
      return { type: "transaction", revision: this.#revision, succeeded: nested.succeeded, results };
    });
  }

  #step(operation: Exclude<Operation, { readonly type: "transaction" }>): OperationResult {
    if (operation.type === "range") {
      const items = operation.revision === 0 ? this.items : this.#state.itemsAt(operation.revision);
      return { type: "range", revision: this.#revision, ...readRange(items, operation) };
    }
    if (operation.type === "delete") {
      const previous = this.items.filter(({ key }) => covers(operation, key));
      this.items = this.items.filter(({ key }) => !covers(operation, key));
      this.wrote ||= previous.length > 0;
      const returned = operation.returnPrevious ? previous : [];
      return { type: "delete", revision: this.#revision, deleted: previous.length, previous: returned };
    }
    const { key, value, lease, returnPrevious } = operation;
    const before = find(this.items, key);
    this.wrote = true;
    const item: RangeItem = {
      key,
      value: value ?? before?.value ?? NOTHING,
      lease: lease ?? before?.lease ?? NO_LEASE,
      createRevision: before?.createRevision ?? this.#revision,
      modRevision: this.#revision,
      version: (before?.version ?? 0) + 1,
    };
    this.items = [...this.items.filter((each) => each !== before), item].toSorted(byKey);
    return { type: "put", revision: this.#revision, previous: returnPrevious ? recordOf(before) : null };
  }
}

function refused(code: ErrorCode, revision = 0): StoreResult {
  return { type: "refused", code, revision };
}

function find(items: Items, key: Uint8Array): RangeItem | undefined {
  return items.find((item) => Buffer.compare(item.key, key) === 0);
}

function recordOf(item: RangeItem | undefined): Omit<RangeItem, "key"> | null {
  if (item === undefined) return null;
  const { key: _, ...record } = item;
  return record;
}

const byKey = (a: RangeItem, b: RangeItem): number => Buffer.compare(a.key, b.key);

function covers(range: DataRange, key: Uint8Array): boolean {
  const isLeftOut = range.dataOnly && !isOneKey(range) && Buffer.from(key).includes("~synod");
  return includesKey(range, key) && !isLeftOut;
}

function holds(items: Items, compare: Compare): boolean {
  const inRange = items.filter(({ key }) => covers(compare, key));
  if (inRange.length > 0) return inRange.every((item) => holdsFor(item, compare));
  if (compare.target === "value") return false;
  const none = { version: 0, createRevision: 0, modRevision: 0, lease: NO_LEASE };
  return relates(Number(none[fieldOf(compare.target)]) - Number(compare.operand), compare);
}

function holdsFor(item: RangeItem, compare: Compare): boolean {
  if (compare.target === "value") return relates(Buffer.compare(item.value, compare.operand), compare);
  return relates(Number(item[fieldOf(compare.target)]) - Number(compare.operand), compare);
}

function fieldOf(target: Exclude<Compare["target"], "value">) {
  return target === "fencingToken" ? "createRevision" : target;
}

function relates(difference: number, { relation }: Compare): boolean {
  const holding = {
    equal: difference === 0,
    notEqual: difference !== 0,
    greater: difference > 0,
    less: difference < 0,
  };
  return holding[relation];
}

/** The answer to a range query when the store holds `items`. */
export function readRange(items: Items, query: RangeQuery): Omit<RangeResult, "revision"> {
  const { filter, order, limit, only } = query;
  const inRange = items.filter(({ key }) => covers(query, key));
  if (only === "count") return { items: [], more: false, count: inRange.length };
  const passing = inRange.filter(({ modRevision, createRevision }) => {
    if (filter === undefined) return true;
    const within = (revision: number, low: number, high: number): boolean =>
      revision >= low && (high === 0 || revision <= high);
    return (
      within(modRevision, filter.minModRevision, filter.maxModRevision) &&
      within(createRevision, filter.minCreateRevision, filter.maxCreateRevision)
    );
  });
  const { by = "key", descending = false } = order ?? {};
  const sorted = passing.toSorted((a, b) => {
    const difference = by === "key" || by === "value" ? Buffer.compare(a[by], b[by]) : a[by] - b[by];
    return descending ? -difference : difference;
  });
  const cut = sorted.slice(0, limit === 0 ? Infinity : limit);
  return {
    items: only === "keys" ? cut.map((item) => ({ ...item, value: NOTHING })) : cut,
    more: cut.length < sorted.length,
    count: inRange.length,
  };
}
