import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { ErrorCode } from "../../../src/base/errors/table.ts";

/** The code of an error; any other answer unchanged. Simplifies comparisons. */
export function plain<T>(outcome: T | SynodError): T | ErrorCode {
  return outcome instanceof SynodError ? outcome.code : outcome;
}
