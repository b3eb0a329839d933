import { hasCode } from "../../base/errors/synod-error.ts";
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { memberId } from "../../paxos/ids.ts";
import { Code } from "../../net/grpc/call.ts";
import { isLearner, type Listed, withEntry } from "./attributes.ts";
import type { CallContext } from "../call-context.ts";
import { EtcdError, etcdError } from "../errors.ts";
import { checkQuorum, checkRoom, checkUnused, type MemberRules, readPeerUrls } from "./checks.ts";
import type { Membership } from "../../engine/cluster/membership-interface.ts";
import { WAITS } from "../../engine/member/request-timeouts.ts";

const ADD_ADVICE = "Only `synod etcd` reserves addresses. Start the member, then use `synod member add`.";
const KEY_ADVICE = "Changes of members and leadership need the cluster's key. Use `synod member` instead.";
/** The pause before a change of members is tried again, while another change is pending. It only limits the load. */
const PENDING_POLL_MS = 50;

/** Reserves addresses for a new member, and returns its etcd id. */
export async function reserve(context: CallContext, urls: readonly string[], asLearner: boolean): Promise<string> {
  const { attributes, service } = context.member.host;
  const rules = rulesOf(context);
  const { peerUrls, addresses } = readPeerUrls(urls);
  const etcdId = randomBytes(8).toString("hex");
  const isUp = ({ memberId: wanted }: Listed): boolean =>
    service.status().peers.every(({ id, link }) => id !== wanted || link === "up");
  await attributes.edit((entries) => {
    if (entries.some((entry) => entry.etcdId === etcdId)) return entries;
    context.signal.throwIfAborted();
    const list = attributes.list();
    if (rules.strictReconfigCheck !== false) checkQuorum(list, asLearner, isUp);
    checkUnused(addresses, list);
    checkRoom(list, asLearner, rules);
    return [...entries, { etcdId, memberId: null, autoPromote: !asLearner, peerUrls, clientUrls: [] }];
  });
  return etcdId;
}

export async function update(context: CallContext, etcdId: string, urls: readonly string[]): Promise<void> {
  const { host } = context.member;
  rulesOf(context);
  const { peerUrls, addresses } = readPeerUrls(urls);
  await host.attributes.edit((entries) => {
    const target = find(context, etcdId);
    const others = host.attributes.list().filter((each) => each.etcdId !== etcdId);
    checkUnused(addresses, others);
    const updated = withEntry(entries, { ...target, peerUrls });
    // Stop now if the client has cancelled. Once the new peer URLs are stored, the address in the Paxos configuration
    // must be updated too, even if the client has gone.
    if (!isDeepStrictEqual(updated, entries)) context.signal.throwIfAborted();
    return updated;
  });
  const { info } = find(context, etcdId);
  if (info === null || addresses.includes(info.address)) return;
  await change(context, () => host.service.membership.place({ ...info, address: addresses[0] }));
}

export async function promote(context: CallContext, etcdId: string): Promise<void> {
  const target = find(context, etcdId);
  const { info } = target;
  if (!isLearner(target)) throw etcdError("can only promote a learner member");
  if (info === null) throw etcdError("can only promote a learner member which is in sync with leader");
  await change(context, (membership) => membership.promote(info.id, {}));
}

export async function remove(context: CallContext, etcdId: string): Promise<void> {
  const { host } = context.member;
  if (find(context, etcdId).info === null) {
    rulesOf(context);
    await host.attributes.edit((entries) => entries.filter((each) => each.etcdId !== etcdId || each.memberId !== null));
  }
  const target = host.attributes.list().find((each) => each.etcdId === etcdId);
  if (target === undefined || target.memberId === null) return;
  const id = memberId(target.memberId);
  // If the member is not in the Paxos configuration yet, add it just to remove it. That bans its id for good. Otherwise
  // the leader, which may be about to admit it, could still do so.
  if (target.info === null)
    await change(context, () =>
      host.service.membership.place({ id, name: etcdId, address: readPeerUrls(target.peerUrls).addresses[0] }),
    );
  const force = host.memberRules?.strictReconfigCheck === false;
  await change(context, (membership) => membership.remove(id, { force }));
}

export async function moveLeader(context: CallContext, etcdId: string): Promise<void> {
  const { service, attributes } = context.member.host;
  if (service.leaderNews().leaderId !== service.identity().id) throw etcdError("not leader");
  const target = attributes.list().find((each) => each.etcdId === etcdId && each.votes)?.info?.id;
  if (target === undefined) throw etcdError("bad leader transferee");
  await change(context, (membership) => membership.transferLeadership(target));
}

export function find({ member }: CallContext, etcdId: string): Listed {
  const found = member.host.attributes.list().find((each) => each.etcdId === etcdId);
  if (found === undefined) throw etcdError("member not found");
  return found;
}

/** Throws unless this member runs under `synod etcd`. */
function rulesOf({ member }: CallContext): MemberRules {
  if (member.host.memberRules === null) throw new EtcdError(Code.unimplemented, ADD_ADVICE);
  return member.host.memberRules;
}

/**
 * Runs a membership change, and retries while another is pending. Under `synod etcd`, etcd's users alone decide who may
 * make one. Otherwise the caller also needs the cluster key.
 */
async function change(context: CallContext, make: (membership: Membership) => Promise<unknown>): Promise<void> {
  const { host } = context.member;
  const { membership } = host.memberRules === null ? context.service : host.service;
  const limitMs = (): number => host.service.member?.waitMs("change") ?? WAITS.change.leastMs;
  for (let waitedMs = 0; waitedMs < limitMs(); waitedMs += PENDING_POLL_MS) {
    try {
      return void (await make(membership));
    } catch (error) {
      // Say that the cluster key is missing. A bare "permission denied" would suggest that an etcd role could help.
      if (hasCode(error, "SYNOD_ERR_UNTRUSTED")) throw new EtcdError(Code.permissionDenied, KEY_ADVICE);
      // Retry if another change is pending. The caller cannot avoid that, as the leader admits members by itself.
      if (!hasCode(error, "SYNOD_ERR_CHANGE_PENDING")) throw error;
    }
    await pause(PENDING_POLL_MS);
    context.signal.throwIfAborted();
  }
  throw etcdError("unhealthy cluster");
}
