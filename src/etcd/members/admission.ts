import type { Fetch } from "../../engine/calls/http-call.ts";
import { MemberClient, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { isMemberId } from "../../paxos/ids.ts";
import { parsePeers, type Peer } from "../../engine/bootstrap/peer-list.ts";
import { addressOf, type Listed, type MemberAttributes, withEntry } from "./attributes.ts";
import type { Membership } from "../../engine/cluster/membership-interface.ts";
import { type NewMember, nextJoinStep, takeJoinStep } from "../../engine/membership/learner-promotion.ts";

export interface AdmissionParts {
  readonly attributes: MemberAttributes;
  readonly membership: Membership;
  readonly fetch: Fetch;
  readonly signal: AbortSignal;
}

/** Whether the leader has yet to finish admitting a member that `member add` reserved. */
export function awaitsAdmission({ votes, autoPromote, clientUrls, etcdId, memberId }: Listed): boolean {
  const wasReserved = memberId?.startsWith(etcdId) !== true;
  return wasReserved && !votes && (autoPromote || clientUrls.length === 0);
}

/**
 * Takes the next steps to admit the process at an address that `member add` reserved (rule 17, learner first). Each
 * step is durable and can be repeated, so a new leader can resume. The cluster contacts the new member, so no outsider
 * can ask to join.
 */
export async function admit(parts: AdmissionParts, listed: Listed): Promise<void> {
  const { info, clientUrls } = listed;
  // The new member counts as caught up once it has published its client URLs, because it applies the log first.
  const caughtUp = info !== null && clientUrls.length > 0;
  const newMember = caughtUp ? { ...info, bootstrapped: true } : await findNewMember(parts, listed);
  if (!newMember.bootstrapped) await claimReservation(parts.attributes, listed, newMember);
  const step = nextJoinStep(newMember, info === null ? [] : [{ ...info, role: "learner", caughtUp }]);
  await takeJoinStep(parts.membership, step, {});
}

/**
 * Binds the entry that `member add` reserved to the new member's id. Throws if that is not allowed, for example because
 * the entry is already bound to another id.
 */
async function claimReservation(attributes: MemberAttributes, listed: Listed, newMember: NewMember): Promise<void> {
  await attributes.edit((entries) => {
    const entry = entries.find(({ etcdId }) => etcdId === listed.etcdId);
    if (entry?.peerUrls.some((url) => addressOf(url) === newMember.address) !== true)
      throw new Error("Its reservation has changed.");
    if (entry.memberId === newMember.id) return entries;
    if (entry.memberId !== null) throw new Error("It has lost its data. Remove it, and add it again.");
    if (attributes.list().some(({ memberId }) => memberId === newMember.id))
      throw new Error(`The process at ${newMember.address} is a member already.`);
    if (attributes.wasRemoved(newMember.id))
      throw new Error(
        `The process at ${newMember.address} was removed from this cluster. Restart it with an empty directory.`,
      );
    return withEntry(entries, { ...entry, memberId: newMember.id });
  });
}

/** The process at one of the reserved addresses. Throws if no address answers. */
async function findNewMember(parts: AdmissionParts, { peerUrls, memberId }: Listed): Promise<NewMember> {
  const ask = async (address: string) => ({ address, status: await clientOf(parts, address).status() });
  const { address, status } = await Promise.any(peerUrls.flatMap((url) => addressOf(url) ?? []).map(ask)).catch(
    ({ errors }: AggregateError) => Promise.reject(errors[0]),
  );
  const { id, name, cluster, fence, bootstrap } = status;
  if (id === memberId && cluster !== null) return { id, name, address, bootstrapped: true };
  // Accept only a process that waits to join. Any other may be about to bootstrap a cluster of its own.
  const onlyJoins = bootstrap !== undefined && (bootstrap.existing || bootstrap.calledBy !== undefined);
  if (typeof id !== "string" || !isMemberId(id) || cluster !== null || fence !== null || !onlyJoins)
    throw new Error(`The process at ${address} needs an empty directory and --initial-cluster-state=existing.`);
  // Check that the process means to join this cluster: another cluster may use the reserved address by now.
  const others = parsePeers(bootstrap.peers).filter((peer) => peer.name !== name);
  if (memberId === null && others.length > 0 && !(await includesMember(parts, others)))
    throw new Error(`The process at ${address} has no member of this cluster in its --initial-cluster.`);
  return { id, name, address, bootstrapped: false };
}

/** Whether one of `peers` is a member. Unknown addresses are asked for their id, as a host can have several names. */
async function includesMember(parts: AdmissionParts, peers: readonly Peer[]): Promise<boolean> {
  const members = parts.attributes.list().filter(({ info }) => info !== null);
  const known = members.flatMap(({ peerUrls }) => peerUrls.map(addressOf));
  if (peers.some(({ address }) => known.includes(address))) return true;
  const found = await Promise.allSettled(peers.map(({ address }) => clientOf(parts, address).identity()));
  return found.some(
    (each) => each.status === "fulfilled" && members.some(({ memberId }) => memberId === each.value.id),
  );
}

function clientOf({ fetch, signal }: AdmissionParts, address: string): MemberClient {
  return new MemberClient(`http://${address}`, { fetch, signal, timeoutMs: QUESTION_MS });
}
