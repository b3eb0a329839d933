import { CommanderError } from "commander";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { printable } from "../base/text/printable.ts";

export const CONDITION_FAILED = 21;
export const DIFFERENT = 22;

/**
 * Exit codes for failures that scripts must distinguish from general failures like an unreachable cluster. Node itself
 * uses the codes up to 14.
 */
const EXIT_CODES: Partial<Record<ErrorCode, number>> = {
  SYNOD_ERR_NOT_FOUND: 20,
  SYNOD_ERR_NO_SUCH_LEASE: 20,
  SYNOD_ERR_PRECONDITION: CONDITION_FAILED,
  SYNOD_ERR_LOCK_LOST: CONDITION_FAILED,
};

export const EXIT_CODES_HELP = `
Exit codes:
  0   done
  20  the key or the lease does not exist
  21  --prev-revision, --fencing-token or a diff is out of date, so the write was refused; or a condition of txn failed
  22  diff has found a difference
  2   wrong usage
  1   any other failure, such as a cluster that cannot be reached
`;

/** Prints a human-readable error and returns the exit code: 0 after `--help`, otherwise one of the codes above. */
export function reportFailure(error: unknown): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2;
  if (!(error instanceof SynodError)) {
    process.stderr.write(
      `SYNOD_ERR_INTERNAL: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
    );
    return 1;
  }
  // Escape control characters, because the message can quote untrusted text from a file or a server.
  const message = error.message.split("\n").map(printable).join("\n");
  process.stderr.write(`${error.code}: ${message}\n${advice(error)}`);
  return EXIT_CODES[error.code] ?? 1;
}

/**
 * Like `reportFailure`, for a command that has already made some writes. It prints `state` instead of the usual advice,
 * which could claim that nothing was changed.
 */
export function reportPartialFailure(error: unknown, state: string): number {
  if (!(error instanceof SynodError)) return reportFailure(error);
  process.stderr.write(`${error.code}: ${error.message.replace(" Nothing was changed.", "")}\n${state}\n`);
  return EXIT_CODES[error.code] ?? 1;
}

function advice({ code, kind, message, details }: SynodError): string {
  if (code === "SYNOD_ERR_FORBIDDEN" && /\bserviceAccount:/.test(message))
    return "With --kubernetes, name a ServiceAccount that has a rule: --service-account NAMESPACE/NAME.\n";
  if (code === "SYNOD_ERR_RESULT_LOST")
    return `It ran the steps in "${details?.["succeeded"] ? "then" : "else"}". Do not repeat it.\n`;
  if (kind.outcomeUnknown && kind.retryable) return "It may or may not have taken effect. It is safe to try again.\n";
  if (kind.outcomeUnknown)
    return "It may or may not have taken effect. Repeat a write only with the same --idempotency-key, within ten minutes. Other commands can be repeated.\n";
  if (!kind.retryable) return "";
  const said = /(Nothing was changed|was not executed)\./.test(message);
  return `${said ? "" : "Nothing was changed. "}It is safe to try again.\n`;
}
