import { errorForCode } from "../base/limit-errors.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Refusal } from "../engine/state-machine.ts";

/** The error for a command that the state machine refused. */
export function refusalError({ code, revision, limit }: Refusal & { readonly revision?: number }): SynodError {
  switch (code) {
    case "SYNOD_ERR_PRECONDITION":
      return new SynodError(code, undefined, { revision });
    case "SYNOD_ERR_COMPACTED":
      return new SynodError(code, undefined, { compactRevision: revision });
    default:
      return errorForCode(code, limit);
  }
}
