import type { Fetch } from "./http-call.ts";
import { fetchStatus, MemberClient } from "./member-client.ts";
import { describeOpenMembers } from "../cluster/open-members.ts";
import type { MemberIdentity } from "../cluster/types.ts";
import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { askIdentity, attempt, requireMachine, requireStateVersion } from "./attempt.ts";

/** Timeout for each call to the new member, in milliseconds. */
const CALL_MS = 3_000;
const ATTEMPTS = 3;

/**
 * Checks the process at `url` before it is added to `cluster`. Throws `SYNOD_ERR_UNREACHABLE` if it does not respond,
 * `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if it belongs to another cluster, `SYNOD_ERR_WRONG_MEMBER_ID` if its id is not
 * `expected`, `SYNOD_ERR_OTHER_MACHINE` if it runs another `machine`, and `SYNOD_ERR_VERSION` if it does not understand
 * a state of `stateVersion`.
 */
export async function askNewMember(
  fetch: Fetch,
  url: string,
  cluster: string,
  expected: MemberId | null,
  stateVersion: number,
  machine: string,
): Promise<MemberIdentity> {
  const identity = await askIdentity(fetch, url, CALL_MS);
  if (identity === null) throw noResponse(url);
  if (identity.cluster !== null && identity.cluster !== cluster) {
    throw new SynodError(
      "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
      `${identity.name} at ${url} already belongs to another cluster, ${identity.cluster}.`,
    );
  }
  if (expected !== null && identity.id !== expected) {
    throw new SynodError(
      "SYNOD_ERR_WRONG_MEMBER_ID",
      `The member at ${url} has the id ${identity.id}, not ${expected}.`,
    );
  }
  requireMachine(identity, machine);
  requireStateVersion(url, identity, stateVersion);
  return identity;
}

/** Throws `SYNOD_ERR_BAD_REQUEST` unless the new member at `url` requires its clients to authenticate. */
export async function refuseOpenMember(fetch: Fetch, url: string): Promise<void> {
  const status = await fetchStatus(url, CALL_MS, { fetch });
  if (status === null) throw noResponse(url);
  if (status.security.clients === "Require") return;
  throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${status.name} was not added. ${describeOpenMembers([status.name])}`);
}

function noResponse(url: string): SynodError {
  return new SynodError("SYNOD_ERR_UNREACHABLE", `No response from ${url}. Start the new member first.`);
}

/**
 * Sends an added member its bootstrap record, unless it already has it. Call this only once the configuration that
 * names the new member is chosen. Throws `SYNOD_ERR_CHANGE_UNKNOWN` if the member did not accept the record; calling
 * again is safe.
 */
export async function sendBootstrapRecord(
  fetch: Fetch,
  url: string,
  newMember: MemberId,
  bootstrap: BootstrapRecord,
): Promise<void> {
  const member = new MemberClient(url, { fetch, timeoutMs: CALL_MS });
  let refusal: SynodError | null = null;
  for (let made = 0; made < ATTEMPTS; made++) {
    const identity = await askIdentity(fetch, url, CALL_MS);
    if (identity?.cluster === bootstrap.cluster && identity.id === newMember) return;
    if (identity === null) continue;
    const sent = await attempt(url, () => member.bootstrap(newMember, bootstrap));
    if ("result" in sent) return;
    if (!isNoAnswer(sent.transient)) refusal = sent.transient;
  }
  const why = refusal === null ? "does not respond" : `answers ${refusal.code}: ${refusal.message}`;
  throw new SynodError(
    "SYNOD_ERR_CHANGE_UNKNOWN",
    `The member was added, but has not confirmed it: ${url} ${asSentence(why)} Try again: it will not be added twice.`,
  );
}

/** Whether the call failed because no response arrived. No member returns these codes for `POST /v1/bootstrap`. */
function isNoAnswer({ code }: SynodError): boolean {
  return code === "SYNOD_ERR_UNREACHABLE" || code === "SYNOD_ERR_OUTCOME_UNKNOWN";
}
