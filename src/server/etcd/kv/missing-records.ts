import { compareKeys, includesKey, type KeyRange, oneKey } from "../../../state/key-range.ts";
import type { RangeItem } from "../../../state/records.ts";
import type { Steps } from "../../../state/steps.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../../state/transactions/transaction.ts";
import { etcdError } from "../errors.ts";
import type { CallContext } from "../call-context.ts";
import { isCutShort, readWholeRange } from "./whole-range.ts";

// The state returns at most 1 MiB of records for a transaction, and none for a retry. etcd's clients expect all of
// them, so the member reads the missing ones from the history.

interface Step {
  readonly operation: Operation;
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
  const changes = steps.map(changedBy);
  const before = changes.some((range) => range !== null) ? outcome.revision - 1 : outcome.revision;
  const results: OperationResult[] = [];
  for (const [index, step] of steps.entries())
    results.push(all || isIncomplete(step) ? await reread(context, step, { before, changes, index }) : step.result);
  return withResults(outcome, results);
}

/** The revision before the transaction, the keys that each of its steps changed, and the index of one step. */
interface Place {
  readonly before: number;
  readonly changes: readonly (KeyRange | null)[];
  readonly index: number;
}

async function reread(context: CallContext, { operation, result }: Step, place: Place): Promise<OperationResult> {
  if (operation.type === "put" && result.type === "put" && operation.returnPrevious)
    return { ...result, previous: (await previousItems(context, oneKey(operation.key), place))[0] ?? null };
  if (operation.type === "delete" && result.type === "delete" && operation.returnPrevious)
    return { ...result, previous: await previousItems(context, operation, place) };
  if (operation.type !== "range" || result.type !== "range") return result;
  const revision = operation.revision === 0 ? revisionSeenBy(operation, place) : operation.revision;
  return { ...result, ...(await readWholeRange(context, { ...operation, revision })) };
}

/** Only deletes may overlap in a transaction, so any key here that an earlier step changed is already deleted. */
async function previousItems(context: CallContext, { start, end }: KeyRange, place: Place): Promise<RangeItem[]> {
  const { items } = await readWholeRange(context, { start, end, revision: place.before, limit: 0 });
  return context.job.compute(without(items, place.changes.slice(0, place.index), { start, end }));
}

function* without(items: readonly RangeItem[], changes: Place["changes"], range: KeyRange): Steps<RangeItem[]> {
  const earlier = overlapping(changes, range);
  const kept: RangeItem[] = [];
  for (const item of items) {
    if (!earlier.some((changed) => includesKey(changed, item.key))) kept.push(item);
    if (earlier.length > 0) yield;
  }
  return kept;
}

/** Throws if the range changed both before and after the read, because no revision holds that state. */
function revisionSeenBy(range: KeyRange, { before, changes, index }: Place): number {
  if (overlapping(changes.slice(0, index), range).length === 0) return before;
  if (overlapping(changes.slice(index + 1), range).length === 0) return before + 1;
  throw etcdError("request timed out");
}

function overlapping(changes: Place["changes"], range: KeyRange): KeyRange[] {
  return changes.filter((changed): changed is KeyRange => changed !== null && overlap(changed, range));
}

function overlap(a: KeyRange, b: KeyRange): boolean {
  return compareKeys(a.start, b.start) <= 0 ? includesKey(a, b.start) : includesKey(b, a.start);
}

function changedBy({ operation, result }: Step): KeyRange | null {
  if (operation.type === "put") return oneKey(operation.key);
  return operation.type === "delete" && result.type === "delete" && result.deleted > 0 ? operation : null;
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
    if (operation.type === "transaction" && result.type === "transaction") stepsOf(operation, result, steps);
    else steps.push({ operation, result });
  });
  return steps;
}

/** The reverse of `stepsOf`. It empties `flat`. */
function withResults<T extends TransactionResult>(outcome: T, flat: OperationResult[]): T {
  const results = outcome.results.map((each) => (each.type === "transaction" ? withResults(each, flat) : flat.shift()));
  return { ...outcome, results };
}
