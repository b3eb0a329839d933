import { type ErrorBody, SynodError } from "./synod-error.ts";
import { ERRORS, type ErrorCode } from "./table.ts";

/** Turns any error into plain data for another thread or process. A copied error would lose its code. */
export function toErrorBody(error: unknown): ErrorBody {
  return (error instanceof SynodError ? error : new SynodError("SYNOD_ERR_INTERNAL", String(error))).toBody();
}

interface ReceivedError extends Pick<ErrorBody, "retryable" | "outcomeUnknown"> {
  readonly code: string;
  readonly message: string | undefined;
  readonly details?: SynodError["details"];
}

/**
 * Rebuilds an error that was received. An unknown code, from a later release, becomes a known one with the same rule
 * for retries.
 */
export function fromErrorBody({ code, message, retryable, outcomeUnknown, details }: ReceivedError): SynodError {
  if (Object.hasOwn(ERRORS, code)) return new SynodError(code as ErrorCode, message, details);
  const nearest = outcomeUnknown ? "SYNOD_ERR_OUTCOME_UNKNOWN" : retryable ? "SYNOD_ERR_BUSY" : "SYNOD_ERR_BAD_REQUEST";
  return new SynodError(nearest, `${code}: ${message ?? ""}`, details);
}
