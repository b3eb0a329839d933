import { SynodError } from "../base/errors/synod-error.ts";
import type { Result } from "../store/results.ts";

/** The error for a command that the state machine refused. */
export function refusalError({ code, revision }: Result & { readonly type: "refused" }): SynodError {
  switch (code) {
    case "SYNOD_ERR_PRECONDITION":
      return new SynodError(code, undefined, { revision });
    case "SYNOD_ERR_COMPACTED":
      return new SynodError(code, undefined, { compactRevision: revision });
    default:
      return new SynodError(code);
  }
}
