import type { RangeName } from "../client/bytes.ts";
import type { Condition, Step, Test, TransactionRequest } from "../client/transaction-request.ts";
import type { LeaseId } from "../state/records.ts";
import { type Body, readBody, readBoolean, readBytes, readInteger, readLeaseId } from "./json-body.ts";
import { badRequest } from "./request-fields.ts";

const RANGE_FIELDS = ["key", "prefix", "start", "end"];
const TARGETS = ["exists", "value", "modRevision", "createRevision", "version", "lease"] as const;
const RELATIONS = ["not", "greater", "less"] as const;

/** As deep as etcd's limits allow. Deeper JSON could exhaust the stack. */
const MAX_DEPTH = 128;

type Reader<T> = (value: unknown, what: string) => T;

/**
 * Reads the JSON of a transaction, which has the form of `TransactionRequest`. Bytes are text or `{"base64": "…"}`, and
 * lease ids are hexadecimal. Throws `SYNOD_ERR_BAD_REQUEST` with the path of the invalid field.
 */
export function readTransactionRequest(value: unknown, what = "The body", depth = 1): TransactionRequest {
  if (depth > MAX_DEPTH) throw badRequest(`The transaction has more than ${MAX_DEPTH} levels.`);
  const body = readBody(value, ["if", "then", "else"], what);
  const steps = (name: "then" | "else"): Step[] =>
    readList(body[name], name).map((step, index) => readStep(step, `${name}[${index}]`, depth));
  return {
    if: readList(body["if"], "if").map((condition, index) => readCondition(condition, `if[${index}]`)),
    then: steps("then"),
    else: steps("else"),
  };
}

function readList(value: unknown, what: string): readonly unknown[] {
  if (value === undefined) return [];
  if (Array.isArray(value)) return value;
  throw badRequest(`${what} must be a list.`);
}

function readCondition(value: unknown, what: string): Condition {
  const body = readBody(value, [...RANGE_FIELDS, ...TARGETS], what);
  const range = readRangeName(body, what);
  const targets = TARGETS.filter((target) => target in body);
  const [target] = targets;
  if (target === undefined || targets.length > 1) throw badRequest(`${what} needs one of ${TARGETS.join(", ")}.`);
  const tested = body[target];
  const name = `${what}.${target}`;
  switch (target) {
    case "exists":
      return { ...range, exists: readBoolean(tested, name) };
    case "value":
      return { ...range, value: readTest(tested, name, readBytes) };
    case "lease":
      return { ...range, lease: readTest<LeaseId>(tested, name, readLeaseId) };
    default:
      return { ...range, [target]: readTest(tested, name, readInteger) } as Condition;
  }
}

function readTest<T>(value: unknown, what: string, read: Reader<T>): Test<T> {
  if (typeof value !== "object" || value === null || "base64" in value) return read(value, what);
  const body = readBody(value, RELATIONS, what);
  const [relation, second] = Object.keys(body);
  if (relation === undefined || second !== undefined) throw badRequest(`${what} needs one of ${RELATIONS.join(", ")}.`);
  return { [relation]: read(body[relation], `${what}.${relation}`) } as Test<T>;
}

function readStep(value: unknown, what: string, depth: number): Step {
  const body = readBody(
    value,
    ["put", "value", "lease", "returnPrevious", "delete", "get", "range", "revision", "limit", "only", "transaction"],
    what,
  );
  if ("put" in body) return readPut(only(body, ["put", "value", "lease", "returnPrevious"], what), what);
  if ("delete" in body) {
    const { delete: deleted, returnPrevious = false } = only(body, ["delete", "returnPrevious"], what);
    return { delete: readOneOrRange(deleted, what), returnPrevious: readBoolean(returnPrevious, "returnPrevious") };
  }
  if ("get" in body) {
    const { get, revision = 0 } = only(body, ["get", "revision"], what);
    return { get: readBytes(get, `${what}.get`), revision: readInteger(revision, `${what}.revision`) };
  }
  if ("range" in body) return readRange(only(body, ["range", "revision", "limit", "only"], what), what);
  const { transaction } = only(body, ["transaction"], what);
  if (transaction === undefined) throw badRequest(`${what} needs one of put, delete, get, range or transaction.`);
  return { transaction: readTransactionRequest(transaction, `${what}.transaction`, depth + 1) };
}

/** Refuses fields that this kind of step does not have. */
function only(body: Body, allowed: readonly string[], what: string): Body {
  return readBody(body, allowed, what);
}

function readPut({ put, value, lease, returnPrevious = false }: Body, what: string): Step {
  return {
    put: readBytes(put, `${what}.put`),
    value: readBytes(value, `${what}.value`),
    returnPrevious: readBoolean(returnPrevious, `${what}.returnPrevious`),
    ...(lease === undefined ? {} : { lease: readLeaseId(lease, `${what}.lease`) }),
  };
}

function readRange({ range, revision = 0, limit = 0, only: fields }: Body, what: string): Step {
  if (fields !== undefined && fields !== "keys" && fields !== "count")
    throw badRequest(`${what}.only must be "keys" or "count".`);
  return {
    range: readRangeName(readBody(range, RANGE_FIELDS, `${what}.range`), `${what}.range`),
    revision: readInteger(revision, `${what}.revision`),
    limit: readInteger(limit, `${what}.limit`),
    ...(fields === undefined ? {} : { only: fields }),
  };
}

function readOneOrRange(value: unknown, what: string): RangeName {
  if (typeof value === "object" && value !== null && !("base64" in value))
    return readRangeName(readBody(value, RANGE_FIELDS, `${what}.delete`), `${what}.delete`);
  return { key: readBytes(value, `${what}.delete`) };
}

function readRangeName({ key, prefix, start, end }: Body, what: string): RangeName {
  if (
    [key, prefix, start].filter((each) => each !== undefined).length !== 1 ||
    (end !== undefined && start === undefined)
  )
    throw badRequest(`${what} needs a key, a prefix, or a start with or without an end.`);
  if (key !== undefined) return { key: readBytes(key, `${what}.key`) };
  if (prefix !== undefined) return { prefix: readBytes(prefix, `${what}.prefix`) };
  const from = { start: readBytes(start, `${what}.start`) };
  return end === undefined ? from : { ...from, end: readBytes(end, `${what}.end`) };
}
