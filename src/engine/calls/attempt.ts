import { ForeignAnswer, type Fetch } from "./http-call.ts";
import { MemberClient } from "./member-client.ts";
import type { MemberIdentity } from "../cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/**
 * The outcome of one call to a member that may still be starting: its result, or the error if the same call may succeed
 * later.
 */
export type Attempt<T> = { readonly result: T } | { readonly transient: SynodError };

/** Throws errors that a retry would not fix, for example when something other than a synod member responds at `url`. */
export async function attempt<T>(url: string, call: () => Promise<T>): Promise<Attempt<T>> {
  try {
    return { result: await call() };
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    if (error instanceof ForeignAnswer) throw new SynodError("SYNOD_ERR_BAD_REQUEST", error.message);
    const { retryable, outcomeUnknown } = error.kind;
    if (retryable || outcomeUnknown) return { transient: error };
    throw new SynodError(error.code, `${url}: ${error.message}`);
  }
}

/**
 * Throws `SYNOD_ERR_VERSION` unless the member at `url` understands a state of `version` (rule 25a, rolling updates). A
 * release that is too old could not follow the log: it would refuse commands that the others carry out.
 */
export function requireStateVersion(url: string, { name, newestStateVersion }: MemberIdentity, version: number): void {
  if (newestStateVersion >= version) return;
  throw new SynodError(
    "SYNOD_ERR_VERSION",
    `${name} at ${url} runs a release that is too old for this cluster. Nothing was changed. Update that member, then try again.`,
  );
}

/**
 * Throws `SYNOD_ERR_OTHER_MACHINE` unless the member runs the state machine `own`. Two state machines would give the
 * same commands different meanings.
 */
export function requireMachine({ name, machine }: Pick<MemberIdentity, "name" | "machine">, own: string): void {
  if (machine === own) return;
  throw new SynodError(
    "SYNOD_ERR_OTHER_MACHINE",
    `${name} runs the state machine "${machine}", not "${own}". Nothing was changed. Check the addresses of the members.`,
  );
}

/** The identity of the member at `url`, or null if it does not respond right now. */
export async function askIdentity(fetch: Fetch, url: string, timeoutMs: number): Promise<MemberIdentity | null> {
  const asked = await attempt(url, () => new MemberClient(url, { fetch, timeoutMs }).identity());
  return "result" in asked ? asked.result : null;
}
