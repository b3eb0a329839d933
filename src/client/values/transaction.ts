import { type CheckedTransaction, transactionCheck } from "../../api/transaction-request.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Check } from "../../base/input/checks.ts";
import type { Operation, Transaction, TransactionResult as RawResult } from "../../store/transactions/transaction.ts";
import { leaseId } from "../option-checks.ts";
import type { WriteOptions } from "../options.ts";
import type { RawClient } from "../raw-client.ts";
import type { Scope } from "../scope.ts";
import { entriesOf, type Entry, entryOf, type Page, pageOf, type View } from "./entry.ts";
import type { Format } from "./format.ts";
import { keyBytes } from "./key-text.ts";
import { readAgain } from "./read-again.ts";

/** The result of one step. A `get` has the result of a `range`. `previous` needs `returnPrevious`. */
export type StepResult<Value = string> =
  | { readonly type: "put"; readonly revision: number; readonly previous: Entry<Value> | null }
  | {
      readonly type: "delete";
      readonly revision: number;
      readonly deleted: number;
      /** The first of the deleted entries, in key order. They may stop once the steps have returned about 1 MiB. */
      readonly previous: readonly Entry<Value>[];
      /** Whether `previous` was cut short. To get the rest, read the keys at `revision` minus 1. */
      readonly more: boolean;
    }
  | ({ readonly type: "range" } & Page<Value>)
  | ({ readonly type: "transaction" } & TransactionResult<Value>);

/** The result of a transaction. */
export interface TransactionResult<Value = string> {
  /** The store's revision after the transaction. */
  readonly revision: number;
  /** Whether all conditions held, so that the steps in `then` ran. */
  readonly succeeded: boolean;
  /** One result for each step that ran. */
  readonly results: readonly StepResult<Value>[];
}

const checks = new WeakMap<Format<unknown>, Check<CheckedTransaction>>();

/** Checks and executes a `TransactionRequest`. */
export async function transact<V>(
  scope: Scope<V>,
  request: unknown,
  options: WriteOptions,
): Promise<TransactionResult<V>> {
  const { raw, format, namespace } = scope;
  let check = checks.get(format);
  if (check === undefined) {
    check = transactionCheck({ bytes: keyBytes, lease: leaseId, value: format.encode, operand: format.operand });
    checks.set(format, check);
  }
  const { guard, transaction: given } = check(request, "request");
  const transaction = namespace.transaction(given, options);
  const guards = scope.guards.concat(guard ?? []);
  return await executeWhole(raw, transaction, { ...options, guards }, (whole) => resultOf(scope, transaction, whole));
}

/** Executes a transaction. `present` gets the records that it read, even if the first answer was lost. */
export async function executeWhole<T>(
  raw: RawClient,
  transaction: Transaction,
  options: Parameters<RawClient["execute"]>[1],
  present: (whole: RawResult, repeated: boolean) => T,
): Promise<T> {
  const result = await raw.execute(transaction, options);
  try {
    const whole = result.repeated ? await readAgain(transaction, result, (query) => raw.read(query, options)) : result;
    return present(whole, result.repeated);
  } catch (cause) {
    // The error becomes `SYNOD_ERR_RESULT_LOST`, because any other code would tell the caller that nothing changed.
    const { revision, succeeded } = result;
    const message = `The transaction was executed, but what it read cannot be returned. ${String(cause)}`;
    throw Object.assign(new SynodError("SYNOD_ERR_RESULT_LOST", message, { revision, succeeded }), { cause });
  }
}

type StepOf<Type> = Extract<Operation, { type: Type }>;

function resultOf<V>(view: View<V>, { success, failure }: Transaction, raw: RawResult): TransactionResult<V> {
  const { revision, succeeded } = raw;
  const results = raw.results.map((result, index): StepResult<V> => {
    const step = (succeeded ? success : failure)[index];
    switch (result.type) {
      case "put":
        return { ...result, previous: result.previous && entryOf(view, (step as StepOf<"put">).key, result.previous) };
      case "delete": {
        const more = (step as StepOf<"delete">).returnPrevious && result.previous.length < result.deleted;
        return { ...result, previous: entriesOf(view, result.previous), more };
      }
      case "range":
        return { type: result.type, ...pageOf(view, result, (step as StepOf<"range">).only) };
      case "transaction":
        return { type: result.type, ...resultOf(view, step as Transaction, result) };
    }
  });
  return { revision, succeeded, results };
}
