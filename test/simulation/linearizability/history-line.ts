import type { Operation, Request, Result } from "../../../src/simulation/linearizability/operation.ts";

/** A line of a history that does not match the documented format. */
export class HistoryFormatError extends Error {
  override name = "HistoryFormatError";
}

/** Formats an operation as one line, without the line break. */
export function formatOperation(operation: Operation): string {
  return JSON.stringify(operation);
}

/** Parses one line. Throws HistoryFormatError if it is not a valid operation. */
export function parseOperation(line: string): Operation {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    throw new HistoryFormatError(`not JSON: ${line.slice(0, 80)}`);
  }
  const problem = problemOf(parsed);
  if (problem !== undefined) throw new HistoryFormatError(`${problem}: ${line.slice(0, 200)}`);
  return parsed as Operation;
}

type Fields = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isRevision = (value: unknown): value is number => isCount(value) && value > 0;

function problemOf(value: unknown): string | undefined {
  if (!isObject(value)) return "not an object";
  if (!isCount(value["client"])) return "client is not a count";
  if (typeof value["key"] !== "string") return "key is not a string";
  if (typeof value["member"] !== "string") return "member is not a string";
  if (!isCount(value["invokeNs"]) || !isCount(value["returnNs"])) return "a time is not a count of nanoseconds";
  if (value["returnNs"] < value["invokeNs"]) return "it returns before it is invoked";
  return problemOfRequest(value) ?? problemOfOutcome(value);
}

function problemOfRequest(value: Fields): string | undefined {
  switch (value["op"]) {
    case "read":
    case "delete":
      return undefined;
    case "write":
      return typeof value["value"] === "string" ? undefined : "a write has no value";
    case "cas":
      if (typeof value["value"] !== "string") return "a cas has no value";
      return isCount(value["prevRevision"]) ? undefined : "a cas has no prevRevision";
    case "cad":
      return isRevision(value["prevRevision"]) ? undefined : "a cad has no prevRevision";
    default:
      return "op is not one of read, write, cas, delete, cad";
  }
}

function problemOfOutcome(value: Fields): string | undefined {
  const { outcome, code, result } = value as { outcome?: unknown; code?: unknown; result?: unknown };
  if (outcome === "fail" || outcome === "unknown") return typeof code === "string" ? undefined : "code is not a string";
  if (outcome !== "ok") return "outcome is not one of ok, fail, unknown";
  if (!isObject(result)) return "an ok operation has no result";
  const allowed = RESULTS_OF[value["op"] as Request["op"]];
  if (!allowed.includes(result["is"] as Result["is"])) return `a ${String(value["op"])} cannot have this result`;
  if (result["is"] === "value" && typeof result["value"] !== "string") return "a value result has no value";
  if ((result["is"] === "value" || result["is"] === "written") && !isRevision(result["revision"]))
    return "a result has no revision";
  return undefined;
}

const RESULTS_OF: Readonly<Record<Request["op"], readonly Result["is"][]>> = {
  read: ["value", "absent"],
  write: ["written"],
  cas: ["written", "refused"],
  delete: ["written", "absent"],
  cad: ["written", "refused"],
};
