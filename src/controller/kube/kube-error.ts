import { SynodError } from "../../base/errors/synod-error.ts";

/** The kinds of failed requests that callers distinguish. */
export type KubeOutcome =
  | "notFound"
  /** Somebody else changed the object, or a precondition names an object that no longer exists. */
  | "conflict"
  | "alreadyExists"
  /** The resource version is too old to continue from. */
  | "gone"
  | "forbidden"
  | "invalid"
  /** An admission webhook is not responding. The server refuses the request until somebody repairs the webhook. */
  | "webhookFailed"
  /** Temporary: the server is busy, starting or unreachable. */
  | "unavailable";

const MAX_MESSAGE_CHARS = 600;

/**
 * A failed request to the API server. The message contains the server's own explanation, truncated, and never headers
 * or a whole body.
 */
export class KubeError extends SynodError {
  readonly outcome: KubeOutcome;
  /** The server's explanation, without the request. */
  readonly serverMessage: string;

  constructor(outcome: KubeOutcome, message: string, serverMessage = message) {
    super("SYNOD_ERR_KUBERNETES", message);
    this.outcome = outcome;
    this.serverMessage = serverMessage;
  }
}

export function isOutcome(error: unknown, ...outcomes: readonly KubeOutcome[]): boolean {
  return error instanceof KubeError && outcomes.includes(error.outcome);
}

/** For `catch`: turns these outcomes into null, and throws any other error. */
export function tolerate(...outcomes: readonly KubeOutcome[]): (error: unknown) => null {
  return (error) => {
    if (!isOutcome(error, ...outcomes)) throw error;
    return null;
  };
}

/**
 * Converts an error response. `what` names the request. With `secret`, the server's explanation is left out, because it
 * may quote the request body.
 */
export function answeredError(what: string, status: number, body: string, secret = false): KubeError {
  const { reason, message, fields } = parseStatus(body);
  const serverMessage =
    secret || message === null
      ? `HTTP ${status}${reason === null ? "" : ` ${reason}`}`
      : message.slice(0, MAX_MESSAGE_CHARS);
  // Treat an invalid `metadata.uid` as a conflict, because that is how the API server refuses a patch with an old uid.
  const outcome = fields.includes("metadata.uid") ? "conflict" : outcomeOf(status, reason, message ?? "");
  return new KubeError(outcome, `${what}: ${serverMessage}`, serverMessage);
}

/** Builds the error for a request that got no response. */
export function unansweredError(what: string, error: unknown): KubeError {
  const { cause, name, message } = error as {
    cause?: { code?: string; message?: string };
    name?: string;
    message?: string;
  };
  const why =
    name === "TimeoutError"
      ? "no response before the timeout"
      : (cause?.code ?? cause?.message ?? message ?? "connection lost");
  return new KubeError("unavailable", `${what}: ${why.slice(0, MAX_MESSAGE_CHARS)}`);
}

function outcomeOf(status: number, reason: string | null, message: string): KubeOutcome {
  // Recognize these two errors by their message. Their HTTP 500 suggests a retry, which would not help.
  if (message.includes("failed calling webhook")) return "webhookFailed";
  if (message.includes("failed to create typed patch object")) return "invalid";
  switch (status) {
    case 401:
    case 403:
      return "forbidden";
    case 404:
      return "notFound";
    case 409:
      return reason === "AlreadyExists" ? "alreadyExists" : "conflict";
    case 410:
      return "gone";
    case 408:
    case 429:
      return "unavailable";
    default:
      return status >= 500 ? "unavailable" : "invalid";
  }
}

interface StatusBody {
  readonly reason?: unknown;
  readonly message?: unknown;
  readonly details?: { readonly causes?: readonly { readonly field?: unknown }[] };
}

function parseStatus(body: string): {
  readonly reason: string | null;
  readonly message: string | null;
  readonly fields: readonly unknown[];
} {
  try {
    const value = JSON.parse(body) as StatusBody | null;
    const causes = value?.details?.causes;
    return {
      reason: typeof value?.reason === "string" ? value.reason : null,
      message: typeof value?.message === "string" ? value.message : null,
      fields: Array.isArray(causes) ? causes.map((cause: { readonly field?: unknown }) => cause.field) : [],
    };
  } catch {
    return { reason: null, message: null, fields: [] };
  }
}
