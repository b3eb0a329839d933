import { resultLost } from "../../api/refusal.ts";
import { type CheckedTransaction, transactionCheck } from "../../api/transaction-request.ts";
import type { Check } from "../../base/input/checks.ts";
import type { RangeQuery, RangeResult } from "../../store/records.ts";
import { finish } from "../../store/steps.ts";
import { addRecords, lacksRecords } from "../../store/transactions/missing-records.ts";
import type { HistoryReader } from "../../store/transactions/step-records.ts";
import {
  type Operation,
  stepAt,
  type Transaction,
  type TransactionResult as RawResult,
} from "../../store/transactions/transaction.ts";
import { leaseId } from "../option-checks.ts";
import type { CallOptions, WriteOptions } from "../options.ts";
import type { RawClient } from "../raw-client.ts";
import type { Scope } from "../scope.ts";
import { entriesOf, type Entry, entryOf, type Page, pageOf, type View } from "./entry.ts";
import type { Format } from "./format.ts";
import { keyBytes } from "./key-text.ts";
import { pagesOf } from "./pages.ts";

/** The result of one step. A `get` has the result of a `range`. `previous` needs `returnPrevious`. */
export type StepResult<Value = string> =
  | { readonly type: "put"; readonly revision: number; readonly previous: Entry<Value> | null }
  | {
      readonly type: "delete";
      readonly revision: number;
      readonly deleted: number;
      /** The deleted entries, in key order. */
      readonly previous: readonly Entry<Value>[];
      /** `previous` is never cut short. */
      readonly more: false;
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
  const check = checks.getOrInsertComputed(format, () =>
    transactionCheck({ bytes: keyBytes, lease: leaseId, value: format.encode, operand: format.operand }),
  );
  const { guard, transaction: given } = check(request, "request");
  const transaction = namespace.transaction(given, options);
  const guards = scope.guards.concat(guard ?? []);
  return await executeWhole(raw, transaction, { ...options, guards }, (whole) => resultOf(scope, transaction, whole));
}

/** Executes a transaction. `present` gets all records that it read, however large, and even if an answer was lost. */
export async function executeWhole<T>(
  raw: RawClient,
  transaction: Transaction,
  options: Parameters<RawClient["execute"]>[1],
  present: (whole: RawResult, repeated: boolean) => T,
): Promise<T> {
  const result = await raw.execute(transaction, options);
  try {
    const isWhole = !lacksRecords(transaction, result);
    return present(isWhole ? result : await addRecords(historyOf(raw, options), transaction, result), result.repeated);
  } catch (cause) {
    throw resultLost(result, cause);
  }
}

function historyOf(raw: RawClient, options: CallOptions): HistoryReader {
  const { clusterLeft } = raw;
  // A local read is enough, because it names its revision.
  const read = (query: RangeQuery & { readonly type: "range" }): Promise<RangeResult> =>
    raw.read(query, { ...options, consistency: "local" }).finally(() => clusterLeft.throwIfAborted());
  return {
    async *chunks(query, convert) {
      for await (const { items, more } of pagesOf(raw, query, read, query.limit || Infinity))
        yield { parts: [convert(items)], count: items.length, more };
    },
    compute: async (steps) => finish(steps),
    reserve: () => {},
  };
}

type StepOf<Type> = Extract<Operation, { type: Type }>;

function resultOf<V>(view: View<V>, transaction: Transaction, raw: RawResult): TransactionResult<V> {
  const { revision, succeeded } = raw;
  const results = raw.results.map((result, index): StepResult<V> => {
    const step = stepAt(transaction, raw, index);
    switch (result.type) {
      case "put":
        return { ...result, previous: result.previous && entryOf(view, (step as StepOf<"put">).key, result.previous) };
      case "delete":
        return { ...result, previous: entriesOf(view, result.previous), more: false };
      case "range":
        return { type: result.type, ...pageOf(view, result, (step as StepOf<"range">).only) };
      case "transaction":
        return { type: result.type, ...resultOf(view, step as Transaction, result) };
    }
  });
  return { revision, succeeded, results };
}
