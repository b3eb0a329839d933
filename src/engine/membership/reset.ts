import type { MemberEntry, ResetOptions, Members } from "../cluster/types.ts";
import type { Fetch } from "../calls/http-call.ts";
import { MemberClient } from "../calls/member-client.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Configuration, MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import { type Fence, keptForkError } from "../storage/directory/fence-file.ts";
import { includesQuorum } from "../bootstrap/preconditions.ts";

/** The timeout for asking a peer for the member list. It exceeds the peer's own timeout for asking its leader. */
const MEMBERS_TIMEOUT_MS = 3_000;

type MemberList = Pick<Members, "configuration" | "pending"> & {
  readonly members: readonly (Pick<MemberEntry, "id"> & Partial<MemberEntry>)[];
};

export interface ResetDeps extends ResetOptions {
  readonly self: MemberId;
  readonly fence: Fence | null;
  /** Whether this member's log has forked from a peer's, and this member has no quorum on its side. */
  readonly forked?: boolean;
  /** Whether this member has a bootstrap record. */
  readonly bootstrapped: boolean;
  /** The configuration that removed this member; null if it knows of none. */
  readonly left: { readonly configuration: Configuration; readonly configurationSlot: Slot } | null;
  /** The members of the newest configuration that this member can still read. */
  knownMembers(): Promise<readonly MemberInfo[]>;
  /** Asks another member for the list of members; null when it does not respond. */
  askMembers(member: MemberInfo): Promise<MemberList | null>;
}

/**
 * Checks that this member's data may be deleted. Throws:
 *
 * - `SYNOD_ERR_WRONG_MEMBER_ID` if the request names another member
 * - `SYNOD_ERR_MEMBER_NEEDED` while this member can vote, or may hold the last copy of a write
 * - `SYNOD_ERR_CHANGE_PENDING` until another member confirms that the removal is done. Until then this member may hold
 *   the only copy of a chosen value (rule 16a, change done; rule 18, leaver still helps).
 */
export async function checkReset(named: MemberId, deps: ResetDeps): Promise<void> {
  const { self, fence, forked = false, discardFork = false, force = false, bootstrapped, left, askMembers } = deps;
  if (named !== self)
    throw new SynodError(
      "SYNOD_ERR_WRONG_MEMBER_ID",
      `This member's id is ${self}, not ${named}. Nothing was deleted.`,
    );
  if (forked || fence?.kind === "forked") {
    if (discardFork) return;
    throw keptForkError();
  }
  if (fence !== null && fence.kind !== "disk") return force ? undefined : requireOtherCopies(deps);
  // A member without a bootstrap record may be reset, because it has never promised or accepted anything. If it was
  // removed before it got the record, it would otherwise wait forever.
  if (!bootstrapped && fence === null) return;
  if (left === null) throw new SynodError("SYNOD_ERR_MEMBER_NEEDED");
  const answers = await Promise.all(left.configuration.voters.map((voter) => askMembers(voter)));
  if (!answers.some((answer) => answer !== null && confirmsRemoval(answer, self, left.configurationSlot))) {
    throw new SynodError(
      "SYNOD_ERR_CHANGE_PENDING",
      "No other member has confirmed yet that the removal of this one is complete. Nothing was deleted. Retry later.",
    );
  }
}

async function requireOtherCopies({ self, knownMembers, askMembers }: ResetDeps): Promise<void> {
  const known = await knownMembers();
  const answers = await Promise.all(known.filter(({ id }) => id !== self).map((peer) => askMembers(peer)));
  // Trust only lists that contain a known member id, because another cluster may run at a peer's address by now.
  const isOwn = ({ members }: MemberList) => members.some(({ id }) => known.some((member) => member.id === id));
  if (answers.some((answer) => answer !== null && isOwn(answer) && servesWithout(answer, self))) return;
  throw new SynodError(
    "SYNOD_ERR_MEMBER_NEEDED",
    "This member finds no quorum that serves without it, so it may hold the last copy of acknowledged writes. Nothing was deleted. " +
      "Start the other members, or salvage this directory with `synod recover`. To delete the data anyway, use --force.",
  );
}

function servesWithout({ pending, members }: MemberList, self: MemberId): boolean {
  const voters = members.filter(({ role }) => role === "voter");
  const ready = voters.filter(({ id, health }) => id !== self && health?.ready === true);
  return pending === false && includesQuorum(ready, voters);
}

/** Asks the member at `address` (host:port) for the list of members. Null if there is no response in time. */
export async function fetchMembers(fetch: Fetch, address: string | null): Promise<Members | null> {
  if (address === null) return null;
  const call = new MemberClient(`http://${address}`, { timeoutMs: MEMBERS_TIMEOUT_MS, fetch }).members();
  const answer: Partial<Members> | null = await call.catch(() => null);
  return typeof answer?.configuration === "number" && Array.isArray(answer.members) ? (answer as Members) : null;
}

/**
 * Whether a peer's member list shows that the removal of `self` is complete. A list that does not come from a leader
 * (`pending` is null) proves nothing.
 */
function confirmsRemoval({ configuration, pending, members }: MemberList, self: MemberId, leftAt: Slot): boolean {
  return pending === false && configuration >= leftAt && members.every(({ id }) => id !== self);
}
