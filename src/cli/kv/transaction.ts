import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import { LIMITS } from "../../base/limits.ts";
import { anyObject, badRequest } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";
import { reading } from "../../backup/files/local-files.ts";
import { CONDITION_FAILED } from "../exit-codes.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import { callForJson, guardOf, type WriteFlags } from "./calls.ts";
import { readAll, standardInput } from "./input.ts";
import { lineOf, type ListedItem, type Page, shownValue } from "./read.ts";

const MAX_BYTES = LIMITS.transactionBodyBytes.value;

interface Outcome {
  readonly revision: number;
  readonly succeeded: boolean;
  readonly results: readonly StepResult[];
}

type StepResult =
  | { readonly type: "put"; readonly previous?: ListedItem }
  | {
      readonly type: "delete";
      readonly revision: number;
      readonly deleted: number;
      readonly previous: readonly ListedItem[];
    }
  | ({ readonly type: "range"; readonly count: number } & Page)
  | ({ readonly type: "transaction" } & Outcome);

export async function txn(file: string, flags: WriteFlags): Promise<void> {
  const input = file === "-" ? standardInput("the transaction as JSON") : createReadStream(file);
  const bytes = await reading(file, () => readAll(input, MAX_BYTES));
  if (bytes === null) throw badRequest(`The transaction has more than ${MAX_BYTES} bytes.`);
  if (!isUtf8(bytes)) throw badRequest('The transaction is not UTF-8. Write other bytes as {"base64": "…"}.');
  const outcome = await sendTransaction(anyObject(parseJson(bytes.toString()), "The transaction"), flags);
  process.stdout.write(flags.json === true ? `${printableJson(outcome)}\n` : describe(outcome));
  if (!outcome.succeeded) process.exitCode = CONDITION_FAILED;
}

/** Adds the guard from the flags. The member checks the rest. */
export function sendTransaction(request: object, flags: WriteFlags): Promise<Outcome> {
  const guard = guardOf(flags);
  if (guard !== null && "guard" in request)
    throw badRequest(
      "The transaction has a guard, and --lock-key or SYNOD_LOCK_KEY gives another. Remove one of them.",
    );
  const body = Buffer.from(JSON.stringify(guard === null ? request : { ...request, guard }));
  return callForJson(flags, { method: "POST", path: "/v1/transactions", body });
}

function describe({ revision, succeeded, results }: Outcome): string {
  return `revision ${revision} (${succeeded ? "succeeded" : "a condition failed"})\n${results.map(describeStep).join("")}`;
}

function describeStep(result: StepResult): string {
  switch (result.type) {
    case "put":
      return `wrote 1 key${result.previous === undefined ? "" : `, which was\t${shownValue(result.previous)}`}\n`;
    case "delete":
      return `deleted ${count(result.deleted, "key")}\n${result.previous.map(lineOf).join("")}`;
    case "range":
      return `read ${result.items.length} of ${count(result.count, "key")}\n${result.items.map(lineOf).join("")}`;
    case "transaction":
      return describe(result).replaceAll(/^(?=.)/gm, "  ");
  }
}
