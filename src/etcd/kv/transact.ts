import { NO_RETRY } from "../../store/commands.ts";
import {
  checkTransaction,
  countCompares,
  countOperations,
  type TransactionLimits,
} from "../../store/transactions/check.ts";
import type { Operation, Transaction, TransactionResult } from "../../store/transactions/transaction.ts";
import { etcdError, hasCode, toEtcdError } from "../errors.ts";
import type { CallContext } from "../call-context.ts";
import { addRecords, lacksRecords } from "./missing-records.ts";

/** A transaction that always runs one operation. */
export function only(operation: Operation): Transaction {
  return { compares: [], success: [operation], failure: [] };
}

/** Checks and runs a transaction. Its result has all records that were asked for, whatever their size. */
export async function transact(context: CallContext, transaction: Transaction): Promise<TransactionResult> {
  // `toTransaction` has checked the branches of a client's transaction. A low limit must not refuse those of locks.
  check(transaction, { ...context.member.host.limits.transaction, branchSteps: Infinity });
  let outcome;
  try {
    outcome = await context.write({ type: "transaction", transaction, retry: NO_RETRY });
  } catch (error) {
    if (!hasCode(error, "SYNOD_ERR_ANSWER_TOO_LARGE")) throw error;
    outcome = await context.write({ type: "transaction", transaction: withoutPrevious(transaction), retry: NO_RETRY });
    return addRecords(context, transaction, outcome, true).catch(failAfterWrite);
  }
  if (!outcome.repeated && !lacksRecords(transaction, outcome)) return outcome;
  return addRecords(context, transaction, outcome, outcome.repeated).catch(failAfterWrite);
}

/** The transaction has already run. Report a timeout, because any other etcd error would imply that it did not. */
function failAfterWrite(error: unknown): never {
  throw toEtcdError(error) === null ? error : etcdError("request timed out");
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
