import { SynodError } from "../../base/errors/synod-error.ts";
import { fromErrorBody } from "../../base/errors/error-body.ts";
import { defaultFetch, type Fetch, readBody } from "../../security/credentials/authenticated-fetch.ts";

export type { Fetch };

export interface Call {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly url: URL;
  readonly body?: Uint8Array<ArrayBuffer>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Default: `defaultFetch()`. */
  readonly fetch?: Fetch | undefined;
}

export interface Answer {
  readonly headers: Pick<Headers, "get">;
  readonly body: Buffer;
}

export interface RawAnswer extends Answer {
  readonly status: number;
}

/** An HTTP error without a synod error code: something other than a synod process responded. */
export class ForeignAnswer extends SynodError {}

/**
 * Errors from a failed TLS handshake, which mean that the member has not seen the request: it responded in plain text,
 * or it has only the certificate that members generate for the links between them.
 */
const NO_HTTPS = new Set(["ERR_SSL_WRONG_VERSION_NUMBER", "DEPTH_ZERO_SELF_SIGNED_CERT"]);

/**
 * Sends one request without retries, and resolves with a successful response. Otherwise throws:
 *
 * - the error that the response carries, or a `ForeignAnswer`;
 * - `SYNOD_ERR_UNREACHABLE` when no response arrived and nothing was changed: no connection was made, or it was a GET;
 * - `SYNOD_ERR_OUTCOME_UNKNOWN` when no response arrived to any other request.
 */
export async function send(call: Call): Promise<Answer> {
  return requireOk(call.url, await exchange(call));
}

/** Like `send`, but also resolves with responses that are HTTP errors. */
export async function exchange(call: Call): Promise<RawAnswer> {
  const { method, url, body, headers = {}, timeoutMs, signal, fetch = defaultFetch() } = call;
  const timeout = AbortSignal.timeout(timeoutMs);
  try {
    const response = await fetch(url.href, {
      method,
      headers,
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
      ...(body === undefined ? {} : { body }),
    });
    return { status: response.status, headers: response.headers, body: await readBody(response) };
  } catch (error) {
    throw noAnswer(call, error);
  }
}

/** Throws the error that a response carries, if it is not a success. */
export function requireOk(url: URL, answer: RawAnswer): Answer {
  if (answer.status < 200 || answer.status > 299) throw answeredError(url, answer.status, answer.body);
  return answer;
}

/** The error for a request that got no complete response; see `send`. */
export function noAnswer(
  { method, url, timeoutMs }: Pick<Call, "method" | "url" | "timeoutMs">,
  error: unknown,
): SynodError {
  const cause = (error as { cause?: { code?: string; message?: string } }).cause;
  if (NO_HTTPS.has(cause?.code ?? ""))
    return new SynodError(
      "SYNOD_ERR_UNREACHABLE",
      `${url.host} has no certificate for clients. Write http:// instead of https://.`,
    );
  if (/CERT|^UNABLE_TO_VERIFY/.test(cause?.code ?? ""))
    return new SynodError(
      "SYNOD_ERR_UNREACHABLE",
      `Cannot verify the certificate of ${url.host} (${cause?.code}). Set SYNOD_CREDENTIALS to a directory with the cluster's ca.crt and a token.`,
    );
  if (error instanceof SynodError) return error;
  const why = isTimeout(error)
    ? `no response within ${timeoutMs} ms`
    : (cause?.code ?? cause?.message ?? String(error));
  if (method === "GET") {
    return new SynodError("SYNOD_ERR_UNREACHABLE", `Cannot reach ${url.origin} (${why}).`);
  }
  return new SynodError(
    "SYNOD_ERR_OUTCOME_UNKNOWN",
    `The connection to ${url.origin} broke before the response arrived (${why}).`,
  );
}

function isTimeout(error: unknown): boolean {
  return error instanceof DOMException && error.name === "TimeoutError";
}

/** The error in a response that is not a success. */
export function answeredError(url: URL, status: number, body: Buffer): SynodError {
  const { code, message, retryable, outcomeUnknown } = parseBody(body);
  if (typeof code === "string" && code.startsWith("SYNOD_ERR_")) {
    const flags = { retryable: retryable === true, outcomeUnknown: outcomeUnknown !== false };
    return fromErrorBody({ code, message: typeof message === "string" ? message : undefined, ...flags });
  }
  return new ForeignAnswer(
    "SYNOD_ERR_INTERNAL",
    `${url.origin} answered HTTP ${status} without a synod error code. It may not be a synod member.`,
  );
}

function parseBody(body: Buffer): Record<string, unknown> {
  try {
    return (JSON.parse(body.toString("utf8")) as Record<string, unknown> | null) ?? {};
  } catch {
    return {};
  }
}
