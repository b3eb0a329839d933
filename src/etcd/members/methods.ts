import type Long from "long";
import { awaitsAdmission } from "./admission.ts";
import { isLearner, type Listed } from "./attributes.ts";
import type { CallContext } from "../call-context.ts";
import type { EtcdMember } from "../etcd-member.ts";
import { type Method, unary } from "../method.ts";
import { shortId } from "../proto/integers.ts";
import * as changes from "./changes.ts";

const LIST = "MemberListResponse";

export const CLUSTER_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Cluster/MemberList", "cluster/member/list", "MemberListRequest", LIST], list),
  unary(["etcdserverpb.Cluster/MemberAdd", "cluster/member/add", "MemberAddRequest", "MemberAddResponse"], add),
  unary(["etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", "MemberUpdateRequest", LIST], update),
  unary(["etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", "MemberId", LIST], remove),
  unary(["etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", "MemberId", LIST], promote),
  unary(
    ["etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", "MoveLeaderRequest", "Empty"],
    moveLeader,
  ),
];

async function list({ linearizable }: { readonly linearizable: boolean }, { member }: CallContext): Promise<object> {
  // Wait for the WAL replay. Until then the list is empty or old, and a client would take it for its endpoints.
  if (member.host.service.member === null) await member.replayed();
  await member.catchUpFor(!linearizable);
  return respond(member);
}

async function add(
  request: { readonly peerURLs: string[]; readonly isLearner: boolean },
  context: CallContext,
): Promise<object> {
  const etcdId = await changes.reserve(context, request.peerURLs, request.isLearner);
  return { ...respond(context.member), member: describe(changes.find(context, etcdId)) };
}

async function update(
  { ID, peerURLs }: { readonly ID: Long; readonly peerURLs: string[] },
  context: CallContext,
): Promise<object> {
  await changes.update(context, hex(ID), peerURLs);
  await context.member.catchUp();
  return respond(context.member);
}

async function remove({ ID }: { readonly ID: Long }, context: CallContext): Promise<object> {
  const { member } = context;
  await changes.remove(context, hex(ID));
  // Catch up, so that the client's next member list shows the removal. A member that removed itself cannot.
  if (!ID.equals(member.id)) await member.catchUpIfPossible();
  const others = member.host.attributes.list().filter(({ etcdId }) => etcdId !== hex(ID));
  return respond(member, others);
}

async function promote({ ID }: { readonly ID: Long }, context: CallContext): Promise<object> {
  await changes.promote(context, hex(ID));
  await context.member.catchUp();
  return respond(context.member);
}

async function moveLeader({ targetID }: { readonly targetID: Long }, context: CallContext): Promise<object> {
  await changes.moveLeader(context, hex(targetID));
  return {};
}

function hex(id: Long): string {
  return id.toUnsigned().toString(16).padStart(16, "0");
}

function respond(member: EtcdMember, members = member.host.attributes.list()): object {
  const { host } = member;
  // List this member's client URLs even before they are replicated: a client that finds no URL loses its connection.
  const current = members.map((each) =>
    each.memberId === host.service.identity().id ? { ...each, clientUrls: host.clientUrls() } : each,
  );
  return { header: member.header(0), members: current.map(describe) };
}

/** Builds etcd's `Member` message. It has no name until the member is admitted, so clients show it as unstarted. */
function describe(listed: Listed): object {
  const { etcdId, info, peerUrls, clientUrls } = listed;
  const started = awaitsAdmission(listed) ? {} : { name: info?.name, clientURLs: clientUrls };
  return { ID: shortId(etcdId), peerURLs: peerUrls, isLearner: isLearner(listed), ...started };
}
