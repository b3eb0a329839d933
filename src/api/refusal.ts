import { errorForCode } from "../base/limit-errors.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Refusal } from "../engine/state-machine.ts";
import type { TransactionResult } from "../store/transactions/transaction.ts";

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

/** The error for a transaction whose records cannot be returned. Any other code would say that nothing has changed. */
export function resultLost({ revision, succeeded }: TransactionResult, cause: unknown): SynodError {
  const message = `The transaction was executed, but what it read cannot be returned. ${String(cause)}`;
  return Object.assign(new SynodError("SYNOD_ERR_RESULT_LOST", message, { revision, succeeded }), { cause });
}
