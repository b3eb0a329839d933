import { LIMITS } from "../../base/limits.ts";
import { isOneKey, type KeyRange } from "../key-range.ts";
import { type DataRange, isOwnKey } from "../own-keys.ts";
import { sizeOf } from "../read-range.ts";
import type { RangeQuery, ReadRange } from "../records.ts";
import { weightOfKey } from "../steps.ts";
import type { KeyStore } from "../mvcc/key-store.ts";
import { countOperations } from "./check.ts";
import type { Compare, Operation, Transaction } from "./transaction.ts";

/** Comparing this many bytes of values takes about as long as scanning one key. */
const COMPARED_BYTES_PER_KEY = 256;
/** Skipping this many changes in the history takes about as long as scanning one key. */
const CHANGES_PER_KEY = 8;

/**
 * The most that a transaction can cost beyond its own size, whichever branches run. It counts keys and bytes of the
 * replicated state, so it is the same on every member (rule 26, bounded work).
 *
 * Deletes and counts cost nothing here. A count takes no scan, and each key can be deleted only once. But a delete or a
 * read pays for each of synod's own keys that it skips.
 */
export interface Cost {
  /** The keys that conditions, sorts, filters and reads of the past must visit. */
  readonly scannedKeys: number;
  /** The bytes of the values that puts keep. Each of those puts stores another copy. */
  readonly copiedBytes: number;
}

/** A sort compares each value about this many times. */
const COMPARISONS_PER_VALUE = 8;
/** The most keys whose values one transaction may sort, because their sizes must be added up first. */
const MAX_SORTED_VALUES = LIMITS.scannedKeys.value / COMPARISONS_PER_VALUE;

const FREE: Cost = Object.freeze({ scannedKeys: 0, copiedBytes: 0 });

/**
 * The cost of a transaction in the latest committed state. An estimate takes a few lookups for each condition and step,
 * and assumes the worst of a sort by value. The exact cost adds up the sizes of those values.
 */
export function costOf(store: KeyStore, transaction: Transaction, precision: "exact" | "estimate"): Cost {
  let steps = 0;
  let sortedValues = 0;
  let ownKeysPut = 0;
  const visited = ({ start, end, leasedOnly }: ReadRange): number => store.count({ start, end, leasedOnly });
  // Count one extra key for each step of the transaction, because earlier steps may put keys into the range.
  const keysIn = (range: ReadRange): number => visited(range) + (steps ||= countOperations(transaction));

  const ofSkipped = (range: DataRange): number =>
    range.dataOnly ? (store.countLeftOut(range) + ownKeysPut) * weightOfBounds(range) : 0;
  const ofCompare = (compare: Compare): number => {
    if (isOneKey(compare)) return 0;
    const comparedBytes = compare.target === "value" ? compare.operand.length : 0;
    return visited(compare) * (weightOfBounds(compare) + Math.floor(comparedBytes / COMPARED_BYTES_PER_KEY));
  };
  const ofRange = (query: RangeQuery): number => {
    const { start, end, revision, order, filter, only } = query;
    // A read of the past, a sort or a filter may visit the whole range. Any other read ends when the answer is full.
    const readsAll = revision !== 0 || (only !== "count" && (order !== undefined || filter !== undefined));
    if (isOneKey(query) || !readsAll) return only === "count" ? 0 : ofSkipped(query);
    // A read of a past revision or a sort by value is charged for the whole range, even with `leasedOnly`: any key may
    // have had a lease in the past, and a put can give a lease to a large value just before the sort.
    const range = revision === 0 && order?.by !== "value" ? query : { start, end };
    const keys =
      keysIn(range) + (revision === 0 ? 0 : Math.floor(store.history.changesToPass(revision) / CHANGES_PER_KEY));
    return keys * weightOfBounds(query) + (order?.by === "value" ? ofSortByValue(query, keys) : 0);
  };
  const ofSortByValue = (query: RangeQuery, keys: number): number => {
    sortedValues += keys;
    if (precision === "estimate" || sortedValues > MAX_SORTED_VALUES) return Infinity;
    // For a compacted or future revision, which is refused later, measure the current one instead. Members differ in
    // how much compacted history they hold, but must compute the same cost.
    const revision = query.revision < store.compactRevision || query.revision > store.revision ? 0 : query.revision;
    const { items } = store.page({ start: query.start, end: query.end, revision, limit: 0 });
    return Math.floor((sizeOf(items) * COMPARISONS_PER_VALUE) / COMPARED_BYTES_PER_KEY);
  };
  const ofStep = (step: Operation): Cost => {
    if (step.type === "transaction") return ofTransaction(step);
    if (step.type === "range") return { scannedKeys: ofRange(step), copiedBytes: 0 };
    if (step.type === "delete" && step.dataOnly) return { scannedKeys: ofSkipped(step), copiedBytes: 0 };
    if (step.type === "put" && isOwnKey(step.key)) ownKeysPut += 1;
    if (step.type === "delete" || step.value !== null) return FREE;
    return { scannedKeys: 0, copiedBytes: store.get(step.key)?.value.length ?? 0 };
  };
  const ofTransaction = ({ compares, success, failure }: Transaction): Cost => {
    const [one, other] = [sum(success, ofStep), sum(failure, ofStep)];
    let scannedKeys = Math.max(one.scannedKeys, other.scannedKeys);
    for (const compare of compares) scannedKeys += ofCompare(compare);
    return { scannedKeys, copiedBytes: Math.max(one.copiedBytes, other.copiedBytes) };
  };
  return ofTransaction(transaction);
}

export function exceededLimit(cost: Cost): "scannedKeys" | "copiedBytes" | null {
  if (cost.scannedKeys > LIMITS.scannedKeys.value) return "scannedKeys";
  return cost.copiedBytes > LIMITS.copiedBytes.value ? "copiedBytes" : null;
}

/**
 * The cost of scanning one key of this range. It grows with the length of the bounds, because each key is compared with
 * them.
 */
function weightOfBounds({ start, end }: KeyRange): number {
  return weightOfKey(Math.max(start.length, end.length));
}

function sum(steps: readonly Operation[], costOfStep: (step: Operation) => Cost): Cost {
  let scannedKeys = 0;
  let copiedBytes = 0;
  for (const step of steps) {
    const cost = costOfStep(step);
    scannedKeys += cost.scannedKeys;
    copiedBytes += cost.copiedBytes;
  }
  return { scannedKeys, copiedBytes };
}
