import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { includesKey, type KeyRange, oneKey } from "../../store/key-range.ts";
import type { RangeQuery, RangeResult } from "../../store/records.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../store/transactions/transaction.ts";

type Read = (query: RangeQuery & { readonly type: "range" }) => Promise<RangeResult>;

/** A step that ran. */
interface Executed {
  readonly step: Exclude<Operation, { type: "transaction" }>;
  readonly result: OperationResult;
  readonly range: KeyRange;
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
    const revision = (): number => revisionSeen(executed, index, whole.revision);
    if (step.type === "range") {
      const limit = Math.min(step.limit || Infinity, MAX_RANGE_LIMIT);
      const { items, more } = await read({ ...step, limit, revision: step.revision || revision() });
      Object.assign(result, { items, more });
    } else if (step.returnPrevious) {
      const { items } = await read({ ...range, type: "range", limit: MAX_RANGE_LIMIT, revision: revision() });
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

/** The revision at which the range of a step was as the step found it. */
function revisionSeen(executed: readonly Executed[], index: number, after: number): number {
  const { range } = executed[index] as Executed;
  const changesRange = (other: Executed): boolean =>
    other.wrote && (includesKey(range, other.range.start) || includesKey(other.range, range.start));
  if (!executed.slice(index).some(changesRange)) return after;
  if (!executed.slice(0, index).some(changesRange)) return after - 1;
  throw new Error("Its first answer was lost, and the history has no state between two of its writes.");
}
