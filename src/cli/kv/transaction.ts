import { createReadStream } from "node:fs";
import { LIMITS } from "../../base/limits.ts";
import { anyObject, badRequest } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";
import { decodeText } from "../../base/input/text-file.ts";
import { reading } from "../../backup/files/local-files.ts";
import { transactionCheck } from "../../api/transaction-request.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { executeWhole } from "../../client/values/transaction.ts";
import { JSON_NOTATION } from "../../server/http/json-body.ts";
import { cursorsIn, transactionDocument } from "../../server/http/record-documents.ts";
import { connectRaw } from "../connect.ts";
import { CONDITION_FAILED } from "../exit-codes.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import { type WriteFlags, writeOptionsOf } from "./calls.ts";
import { readAll, standardInput } from "./input.ts";
import { lineOf, shownValue } from "./read.ts";
import { type Outcome, readsBetweenWrites } from "../../store/transactions/missing-records.ts";
import type { OperationResult, Transaction, TransactionResult } from "../../store/transactions/transaction.ts";

const MAX_BYTES = LIMITS.transactionBodyBytes.value;

type Executed = Outcome & { readonly transaction: Transaction };

export async function txn(file: string, flags: WriteFlags): Promise<void> {
  const input = file === "-" ? standardInput("the transaction as JSON") : createReadStream(file);
  const bytes = await reading(file, () => readAll(input, MAX_BYTES));
  if (bytes === null) throw badRequest(`The transaction has more than ${MAX_BYTES} bytes.`);
  const text = decodeText(bytes, file === "-" ? "Standard input" : file);
  const request = anyObject(parseJson(text, { firstLine: 1 }), "The transaction");
  await using raw = connectRaw(flags.endpoint);
  const outcome = await sendTransaction(raw, request, flags);
  const { transaction, repeated } = outcome;
  const cursors = cursorsIn(null, readsBetweenWrites(transaction, outcome));
  const json = (): string => `${printableJson({ ...transactionDocument(transaction, outcome, cursors), repeated })}\n`;
  process.stdout.write(flags.json === true ? json() : describe(outcome));
  if (!outcome.succeeded) process.exitCode = CONDITION_FAILED;
}

/** Validates and executes a transaction, given in the JSON format of the HTTP API. */
export async function sendTransaction(raw: RawClient, request: object, flags: WriteFlags): Promise<Executed> {
  const options = writeOptionsOf(flags);
  if (options.guards.length > 0 && "guard" in request)
    throw badRequest(
      "The transaction has a guard, and --lock-key or SYNOD_LOCK_KEY gives another. Remove one of them.",
    );
  const { transaction, guard } = transactionCheck(JSON_NOTATION)(request, "");
  const guards = options.guards.concat(guard ?? []);
  return await executeWhole(raw, transaction, { ...options, guards }, (result, repeated) => ({
    ...result,
    repeated,
    transaction,
  }));
}

function describe({ revision, succeeded, results }: TransactionResult): string {
  return `revision ${revision} (${succeeded ? "succeeded" : "a condition failed"})\n${results.map(describeStep).join("")}`;
}

function describeStep(result: OperationResult): string {
  switch (result.type) {
    case "put":
      return `wrote 1 key${result.previous === null ? "" : `, which was\t${shownValue(result.previous)}`}\n`;
    case "delete":
      return `deleted ${count(result.deleted, "key")}\n${result.previous.map(lineOf).join("")}`;
    case "range":
      return `read ${result.items.length} of ${count(result.count, "key")}\n${result.items.map(lineOf).join("")}`;
    case "transaction":
      return describe(result).replaceAll(/^(?=.)/gm, "  ");
  }
}
