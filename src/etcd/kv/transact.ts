import { hasCode } from "../../base/errors/synod-error.ts";
import { Code } from "../../net/grpc/call.ts";
import { memberHistory } from "../../server/service/range-chunks.ts";
import { NO_RETRY } from "../../store/commands.ts";
import {
  checkTransaction,
  countCompares,
  countOperations,
  type TransactionLimits,
} from "../../store/transactions/check.ts";
import { addRecords, lacksRecords, type Outcome } from "../../store/transactions/missing-records.ts";
import { withoutRecords } from "../../store/transactions/result-codec.ts";
import type { Operation, Transaction, TransactionResult } from "../../store/transactions/transaction.ts";
import { EtcdError, etcdError, toEtcdError } from "../errors.ts";
import type { CallContext } from "../call-context.ts";

/** A transaction that always runs one operation. */
export function only(operation: Operation): Transaction {
  return { compares: [], success: [operation], failure: [] };
}

/** Checks and runs a transaction. Its result has all records that were asked for, so they must fit in memory. */
export async function transact(context: CallContext, transaction: Transaction): Promise<TransactionResult> {
  try {
    const { outcome, isWhole } = await execute(context, transaction);
    return isWhole ? outcome : await addRecords(memberHistory(context), transaction, outcome).catch(failAfter(outcome));
  } finally {
    context.releaseHistory();
  }
}

/**
 * Checks and runs a transaction. If `isWhole` is false, the outcome lacks its records. The caller can read them from
 * the history, which is protected from compaction for this call.
 */
export async function execute(
  context: CallContext,
  transaction: Transaction,
): Promise<{ readonly outcome: Outcome; readonly isWhole: boolean }> {
  const { host } = context.member;
  // No limit on steps here: `toTransaction` has checked a client's transaction already, and a low `--max-txn-ops` must
  // not refuse the transactions that implement locks.
  check(transaction, { ...host.limits.transaction, branchSteps: Infinity });
  context.holdHistory(transaction);
  let outcome;
  try {
    outcome = await context.write({ type: "transaction", transaction, retry: NO_RETRY });
    if (!lacksRecords(transaction, outcome)) return { outcome, isWhole: true };
  } catch (error) {
    if (!hasCode(error, "SYNOD_ERR_ANSWER_TOO_LARGE")) throw error;
    outcome = await context.write({ type: "transaction", transaction: withoutPrevious(transaction), retry: NO_RETRY });
  }
  // Drop the records that did fit, as for a retry, so that none stays in memory while the response is streamed.
  return { outcome: { ...withoutRecords(outcome), repeated: true }, isWhole: false };
}

/** Reports an error after a transaction has run as `DATA_LOSS`, since etcd's usual errors would invite a retry. */
export function failAfter({ revision, succeeded }: TransactionResult): (error: unknown) => never {
  return (error) => {
    const cause = toEtcdError(error);
    if (cause === null) throw error;
    const executed = `The request was executed (revision ${revision}, succeeded: ${succeeded})`;
    throw new EtcdError(Code.dataLoss, `${executed}, but its records cannot be returned. ${cause.message}`);
  };
}

function check(transaction: Transaction, limits: TransactionLimits): void {
  try {
    checkTransaction(transaction, limits);
  } catch (error) {
    if (!hasCode(error, "SYNOD_ERR_TRANSACTION")) throw error;
    const tooMany =
      countOperations(transaction) > limits.totalSteps || countCompares(transaction) > limits.totalConditions;
    throw etcdError(tooMany ? "too many operations in txn request" : "duplicate key given in txn request");
  }
}

function withoutPrevious<T extends Transaction>(transaction: T): T {
  const convert = (operation: Operation): Operation => {
    if (operation.type === "transaction") return withoutPrevious(operation);
    return operation.type === "put" ? { ...operation, returnPrevious: false } : operation;
  };
  return { ...transaction, success: transaction.success.map(convert), failure: transaction.failure.map(convert) };
}
