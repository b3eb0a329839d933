import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { text } from "node:stream/consumers";
import type { Send } from "../../src/chaos/operations.ts";
import type { Outcome, Request, Result } from "../../src/simulation/linearizability/operation.ts";

export interface PlainHttpOptions {
  /** Chooses the base URL for each attempt. */
  readonly member: () => string;
  readonly prefix?: string;
  /** For each attempt. */
  readonly timeoutMs: number;
  /** How often a write is retried. Its attempts then share an Idempotency-Key. */
  readonly retries?: number;
}

interface Attempt {
  readonly outcome: Outcome;
  readonly retryable?: boolean;
}

/** Sends the load as plain HTTP. Unlike the client, this hides no failure of a member, and can aim at one. */
export function overHttp({ member: choose, prefix = "", timeoutMs, retries = 0 }: PlainHttpOptions): Send {
  return async (request) => {
    const allowed = request.op === "read" ? 0 : retries;
    const headers = allowed > 0 ? { "idempotency-key": randomUUID() } : {};
    let doubt: Outcome | undefined;
    for (let retried = 0; ; retried++) {
      const member = choose();
      const url = new URL(`/v1/kv/${encodeURIComponent(prefix + request.key)}`, member);
      const { outcome, retryable = false } = await attempt(url, request, headers, AbortSignal.timeout(timeoutMs));
      if (outcome.outcome === "unknown") doubt = outcome;
      if (retryable && retried < allowed) continue;
      // The failure of a retry says nothing about an earlier attempt that may have arrived.
      return { ...(outcome.outcome === "fail" ? (doubt ?? outcome) : outcome), member };
    }
  };
}

async function attempt(url: URL, request: Request, headers: object, signal: AbortSignal): Promise<Attempt> {
  if ("prevRevision" in request) url.searchParams.set("prevRevision", String(request.prevRevision));
  const value = "value" in request ? request.value : undefined;
  const method = request.op === "read" ? "GET" : value === undefined ? "DELETE" : "PUT";
  const call = httpRequest(url, { method, headers: { ...headers }, signal }).on("error", () => {});
  let response: IncomingMessage, body: string;
  try {
    [response] = (await once(call.end(value), "response")) as [IncomingMessage];
    body = await text(response);
  } catch (error) {
    const { code, message, syscall } = error as NodeJS.ErrnoException;
    return {
      outcome: failure(request, signal.aborted ? "timeout" : (code ?? message), syscall !== "connect"),
      retryable: true,
    };
  }
  const { statusCode = 0 } = response;
  return statusCode < 300 ? ok(resultOf(request, response, body)) : refusalOf(request, statusCode, fieldsOf(body));
}

const ok = (result: Result): Attempt => ({ outcome: { outcome: "ok", result } });

/** A read has no effect, so its outcome is never unknown. */
function failure({ op }: Request, code: string, mayBeExecuted: boolean): Outcome {
  return { outcome: op !== "read" && mayBeExecuted ? "unknown" : "fail", code };
}

/** Throws if the answer violates the API, because such an answer cannot be judged. */
function resultOf({ op }: Request, { headers }: IncomingMessage, body: string): Result {
  const { revision, deleted } = op === "read" ? { revision: Number(headers["synod-mod-revision"]) } : fieldsOf(body);
  if (op === "delete" && Number(deleted) === 0) return { is: "absent" };
  if (revision === undefined || !Number.isSafeInteger(revision) || revision <= 0)
    throw new Error(`the answer to a ${op} has no revision: ${body.slice(0, 200)}`);
  return op === "read" ? { is: "value", value: body, revision } : { is: "written", revision };
}

function refusalOf(request: Request, status: number, { code, retryable, outcomeUnknown }: Fields): Attempt {
  if (code === "SYNOD_ERR_NOT_FOUND" && (request.op === "read" || request.op === "delete")) return ok({ is: "absent" });
  if (code === "SYNOD_ERR_PRECONDITION" && "prevRevision" in request) return ok({ is: "refused" });
  const isUnknown = code === undefined || outcomeUnknown !== false;
  return { outcome: failure(request, code ?? `http-${status}`, isUnknown), retryable: isUnknown || retryable === true };
}

interface Fields {
  readonly revision?: number;
  readonly deleted?: number | boolean;
  readonly code?: string;
  readonly retryable?: boolean;
  readonly outcomeUnknown?: boolean;
}

function fieldsOf(body: string): Fields {
  try {
    return { ...(JSON.parse(body) as Fields) };
  } catch {
    return {};
  }
}
