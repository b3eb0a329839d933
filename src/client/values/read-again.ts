import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { includesKey, isOneKey, oneKey } from "../../store/key-range.ts";
import { type DataRange, isOwnKey } from "../../store/own-keys.ts";
import { best, cut, MAX_ANSWER_BYTES, withoutValue } from "../../store/read-range.ts";
import type { RangeQuery, RangeResult } from "../../store/records.ts";
import { finish } from "../../store/steps.ts";
import { type SeenPart, seenParts } from "../../store/transactions/seen-parts.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../store/transactions/transaction.ts";

type Read = (query: RangeQuery & { readonly type: "range" }) => Promise<RangeResult>;
type Page = Pick<RangeResult, "items" | "more">;

/** A step of a transaction that the cluster has executed, with its result. */
interface Executed {
  readonly step: Exclude<Operation, { type: "transaction" }>;
  readonly result: OperationResult;
  readonly range: DataRange;
  readonly wrote: boolean;
}

/**
 * Completes the result of a transaction that was sent twice. The cluster remembers its branch and its revision, but not
 * the records that it read. To the caller they would look like missing keys, so this reads them from the history.
 */
export async function readAgain(
  transaction: Transaction,
  repeated: TransactionResult,
  read: Read,
): Promise<TransactionResult> {
  const whole = structuredClone(repeated);
  const executed = stepsOf(transaction, whole);
  for (const [index, { step, result, range }] of executed.entries()) {
    const parts = (): SeenPart[] => partsOf(executed, index, whole.revision);
    if (step.type === "range") {
      const limit = Math.min(step.limit || Infinity, MAX_RANGE_LIMIT);
      Object.assign(result, await readParts({ ...step, limit }, step.revision === 0 ? parts() : [step], read));
    } else if (step.returnPrevious) {
      const { items } = await readParts({ ...range, limit: MAX_RANGE_LIMIT, revision: 0 }, parts(), read);
      Object.assign(result, { previous: step.type === "put" ? (items[0] ?? null) : items });
    }
  }
  return whole;
}

function stepsOf({ success, failure }: Transaction, { succeeded, results }: TransactionResult): Executed[] {
  return (succeeded ? success : failure).flatMap((step, index) => {
    const result = results[index] as OperationResult;
    if (step.type === "transaction") return stepsOf(step, result as TransactionResult);
    const wrote = result.type === "put" || (result.type === "delete" && result.deleted > 0);
    return { step, result, wrote, range: step.type === "put" ? oneKey(step.key) : step };
  });
}

function partsOf(executed: readonly Executed[], index: number, after: number): SeenPart[] {
  const { range } = executed[index] as Executed;
  const changesIn = (steps: readonly Executed[]): DataRange[] =>
    steps.filter((other) => other.wrote && overlap(range, other.range)).map((other) => other.range);
  const [earlier, later] = [changesIn(executed.slice(0, index)), changesIn(executed.slice(index))];
  const skippedEarlier = (other: DataRange): boolean => earlier.some((each) => each.dataOnly && overlap(each, other));
  if (coversOwnKeys(range) && later.filter(coversOwnKeys).some(skippedEarlier))
    throw new Error("Its first answer was lost, and it deleted a range both with and without the keys of locks.");
  return finish(seenParts(range, { earlier, later: later.length > 0 }, after));
}

function overlap(a: DataRange, b: DataRange): boolean {
  return includesKey(a, b.start) || includesKey(b, a.start);
}

function coversOwnKeys(range: DataRange): boolean {
  return isOneKey(range) ? isOwnKey(range.start) : range.dataOnly !== true;
}

/** Answers a range query by reading each sub-range in `parts` at its own revision, and merging the pages. */
async function readParts({ only, ...query }: RangeQuery, parts: readonly SeenPart[], read: Read): Promise<Page> {
  const { order, limit } = query;
  const isByKey = order === undefined || order.by === "key";
  const fields = only === undefined || (only === "keys" && order?.by === "value") ? {} : { only };
  let found: Page = { items: [], more: false };
  for (const { start, end, revision } of isByKey && order?.descending ? parts.toReversed() : parts) {
    const pages = [found, await read({ ...query, ...fields, type: "range", start, end, revision })];
    const all = pages.flatMap((page) => page.items);
    const sorted = isByKey ? all : finish(best(all, order, Infinity));
    // Cut the merged list after the last item of a truncated page, because items beyond that one may be missing.
    const gap = sorted.findIndex((item) => pages.some((page) => page.more && page.items.at(-1) === item));
    const items = cut(gap === -1 ? sorted : sorted.slice(0, gap + 1), limit, MAX_ANSWER_BYTES);
    found = { items, more: gap !== -1 || items.length < sorted.length };
    if (isByKey && found.more) break;
  }
  return only === "keys" ? { ...found, items: found.items.map(withoutValue) } : found;
}
