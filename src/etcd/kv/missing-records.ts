import { includesKey, type KeyRange, oneKey } from "../../store/key-range.ts";
import type { RangeItem } from "../../store/records.ts";
import type { Steps } from "../../store/steps.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../store/transactions/transaction.ts";
import { etcdError } from "../errors.ts";
import type { CallContext } from "../call-context.ts";
import { overlap, type Span, spansOf } from "./overlaps.ts";
import { isCutShort, readWholeRange } from "./whole-range.ts";

// The state returns at most 1 MiB of records for a transaction, and none for a retry. etcd's clients expect all of
// them, so the member reads the missing ones from the history.

interface Step {
  readonly operation: Exclude<Operation, { type: "transaction" }>;
  readonly result: OperationResult;
}

/** Whether the state left out records because of their size. */
export function lacksRecords(transaction: Transaction, outcome: TransactionResult): boolean {
  return stepsOf(transaction, outcome).some(isIncomplete);
}

/** Adds the missing records to a result. With `all`, reads every record again. */
export async function addRecords(
  context: CallContext,
  transaction: Transaction,
  outcome: TransactionResult,
  all: boolean,
): Promise<TransactionResult> {
  const steps = stepsOf(transaction, outcome);
  const spans = await context.job.compute(spansOf(steps.map(rangeOf)));
  const changes = steps.flatMap((step, index) =>
    hasChanged(step) ? { index, range: rangeOf(step), span: spans[index] as Span } : [],
  );
  const before = changes.length > 0 ? outcome.revision - 1 : outcome.revision;
  const placeOf = (index: number): Place => {
    const near = changes.filter(({ span }) => overlap(span, spans[index] as Span));
    const earlier = near.filter((change) => change.index < index).map(({ range }) => range);
    return { before, earlier, changesLater: near.some((change) => change.index > index) };
  };
  const results: OperationResult[] = [];
  for (const [index, step] of steps.entries()) {
    const lacks = all ? wantsRecords(step) : isIncomplete(step);
    results.push(lacks ? await reread(context, step, placeOf(index)) : step.result);
  }
  return withResults(outcome, results);
}

/** The revision before the transaction, and the changes of other steps that touch the keys of one step. */
interface Place {
  readonly before: number;
  readonly earlier: readonly KeyRange[];
  readonly changesLater: boolean;
}

async function reread(context: CallContext, { operation, result }: Step, place: Place): Promise<OperationResult> {
  if (operation.type === "put" && result.type === "put")
    return { ...result, previous: (await previousItems(context, oneKey(operation.key), place))[0] ?? null };
  if (operation.type === "delete" && result.type === "delete")
    return { ...result, previous: await previousItems(context, operation, place) };
  if (operation.type !== "range" || result.type !== "range") return result;
  const revision = operation.revision === 0 ? revisionSeenBy(place) : operation.revision;
  return { ...result, ...(await readWholeRange(context, { ...operation, revision })) };
}

/** Only deletes may overlap in a transaction, so any key here that an earlier step changed is already deleted. */
async function previousItems(context: CallContext, { start, end }: KeyRange, place: Place): Promise<RangeItem[]> {
  const { items } = await readWholeRange(context, { start, end, revision: place.before, limit: 0 });
  return context.job.compute(without(items, place.earlier));
}

function* without(items: readonly RangeItem[], earlier: readonly KeyRange[]): Steps<RangeItem[]> {
  const kept: RangeItem[] = [];
  for (const item of items) {
    if (!earlier.some((changed) => includesKey(changed, item.key))) kept.push(item);
    if (earlier.length > 0) yield;
  }
  return kept;
}

/** Throws if the range changed both before and after the read, because no revision holds that state. */
function revisionSeenBy({ before, earlier, changesLater }: Place): number {
  if (earlier.length === 0) return before;
  if (!changesLater) return before + 1;
  throw etcdError("request timed out");
}

function rangeOf({ operation }: Step): KeyRange {
  return operation.type === "put" ? oneKey(operation.key) : operation;
}

function hasChanged({ result }: Step): boolean {
  return result.type === "put" || (result.type === "delete" && result.deleted > 0);
}

function wantsRecords({ operation }: Step): boolean {
  return operation.type === "range" || operation.returnPrevious;
}

function isIncomplete({ operation, result }: Step): boolean {
  if (operation.type === "range" && result.type === "range") return isCutShort(operation, result);
  if (operation.type !== "delete" || result.type !== "delete") return false;
  return operation.returnPrevious && result.previous.length < result.deleted;
}

/** The steps that ran, in order, with nested transactions flattened. */
function stepsOf(transaction: Transaction, { succeeded, results }: TransactionResult, steps: Step[] = []): Step[] {
  const branch = succeeded ? transaction.success : transaction.failure;
  results.forEach((result, index) => {
    const operation = branch[index] as Operation;
    if (operation.type === "transaction") stepsOf(operation, result as TransactionResult, steps);
    else steps.push({ operation, result });
  });
  return steps;
}

/** The reverse of `stepsOf`. It empties `flat`. */
function withResults<T extends TransactionResult>(outcome: T, flat: OperationResult[]): T {
  const results = outcome.results.map((each) => (each.type === "transaction" ? withResults(each, flat) : flat.shift()));
  return { ...outcome, results };
}
