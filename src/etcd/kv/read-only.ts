import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import { readWholeRange, reserveItems } from "../../server/service/range-chunks.ts";
import { rangeAfter } from "../../store/key-range.ts";
import { isCutShort } from "../../store/read-range.ts";
import type { RangeItem } from "../../store/records.ts";
import { holdsFor } from "../../store/transactions/compare.ts";
import type { Compare, OperationResult, Transaction, TransactionResult } from "../../store/transactions/transaction.ts";
import type { CallContext } from "../call-context.ts";
import type { RangeOperation } from "./requests.ts";
import { transact } from "./transact.ts";

interface ReadOnly extends Transaction {
  readonly success: readonly RangeOperation[];
  readonly failure: readonly RangeOperation[];
}

/** Whether both branches have only range reads. As in etcd, a nested transaction counts as a write. */
export function isReadOnly(transaction: Transaction): transaction is ReadOnly {
  const { success, failure } = transaction;
  return success.every(({ type }) => type === "range") && failure.every(({ type }) => type === "range");
}

/** Runs a transaction as reads at a single revision. It uses no log slot and needs no write permission. */
export async function runReadOnly(
  context: CallContext,
  transaction: ReadOnly,
  serializable: boolean,
): Promise<TransactionResult> {
  const { member, callAuth } = context;
  await member.catchUpFor(serializable);
  for (const range of [...transaction.compares, ...transaction.success, ...transaction.failure])
    callAuth.requireRange(range);
  const revision = member.host.revision();
  try {
    return await runAt(context, transaction, revision);
  } catch (error) {
    const wasOvertaken = hasCode(error, "SYNOD_ERR_COMPACTED") && Number(error.details?.["compactRevision"]) > revision;
    // A compaction came between the reads. Run the transaction through the log instead, where that cannot happen.
    if (wasOvertaken) return transact(context, transaction);
    throw error;
  }
}

async function runAt(context: CallContext, transaction: ReadOnly, revision: number): Promise<TransactionResult> {
  let succeeded = true;
  for (const compare of transaction.compares) succeeded &&= await holdsAt(context, compare, revision);
  const results: OperationResult[] = [];
  const operations = succeeded ? transaction.success : transaction.failure;
  for (const operation of operations) {
    if (operation.revision > revision) throw new SynodError("SYNOD_ERR_FUTURE_REVISION");
    const query = { ...operation, revision: operation.revision || revision };
    const first = await context.read(query, "local");
    const whole = isCutShort(query, first) ? await readWholeRange(context, query) : first;
    if (whole === first && operations.length > 1) reserveItems(context, first.items);
    results.push({ ...first, ...whole, revision });
  }
  return { succeeded, revision, results };
}

async function holdsAt(context: CallContext, compare: Compare, revision: number): Promise<boolean> {
  const only = compare.target === "value" ? {} : ({ only: "keys" } as const);
  for (let last: RangeItem | undefined; ;) {
    const { start, end } = rangeAfter(compare, last?.key);
    const query: RangeOperation = { type: "range", start, end, revision, limit: 0, ...only };
    const { items, more } = await context.read(query, "local");
    if (items.length === 0) return holdsFor(compare, null);
    if (!items.every((item) => holdsFor(compare, item))) return false;
    if (!more) return true;
    context.signal.throwIfAborted();
    last = items.at(-1);
  }
}
