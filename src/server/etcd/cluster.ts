import type Long from "long";
import type { MemberStatus } from "../../api/types.ts";
import { Code } from "../grpc/call.ts";
import { EtcdError, etcdError, hasCode } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { type Method, unary, unsupported } from "./method.ts";
import { shortId } from "./proto/integers.ts";
import type { CallContext } from "./call-context.ts";

const ADD_ADVICE = "A member must be running before it can join or move. Start it, then use `synod member add`.";
const KEY_ADVICE = "Changes of members and leadership need the cluster's key. Use `synod member` instead.";

type Listed = MemberStatus & { readonly isLearner: boolean };

export const CLUSTER_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Cluster/MemberList", "cluster/member/list", "MemberListRequest", "MemberListResponse"], list),
  unary(["etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", "MemberId", "MemberListResponse"], remove),
  unary(["etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", "MemberId", "MemberListResponse"], promote),
  unary(
    ["etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", "MoveLeaderRequest", "Empty"],
    moveLeader,
  ),
  unsupported("etcdserverpb.Cluster/MemberAdd", "cluster/member/add", ADD_ADVICE),
  unsupported("etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", ADD_ADVICE),
];

async function list({ linearizable }: { readonly linearizable: boolean }, { member }: CallContext): Promise<object> {
  if (linearizable) await member.catchUp();
  return describe(member, membersOf(member));
}

async function remove({ ID }: { readonly ID: Long }, { member, service }: CallContext): Promise<object> {
  const target = find(member, ID);
  if (target === undefined) throw etcdError("member not found");
  await service.membership.remove(target.id, {}).catch(explain);
  // This member may not have applied the change yet.
  const members = membersOf(member).filter(({ id }) => id !== target.id);
  return describe(member, members);
}

async function promote({ ID }: { readonly ID: Long }, { member, service }: CallContext): Promise<object> {
  const target = find(member, ID);
  if (target === undefined) throw etcdError("member not found");
  if (!target.isLearner) throw etcdError("can only promote a learner member");
  await service.membership.promote(target.id, {}).catch(explain);
  const members = membersOf(member).map((each) => (each.id === target.id ? { ...each, isLearner: false } : each));
  return describe(member, members);
}

async function moveLeader(
  { targetID }: { readonly targetID: Long },
  { member, service }: CallContext,
): Promise<object> {
  if (service.leaderNews().leaderId !== service.identity().id) throw etcdError("not leader");
  const target = find(member, targetID);
  if (target === undefined || target.isLearner) throw etcdError("bad leader transferee");
  await service.membership.transferLeadership(target.id).catch(explain);
  return {};
}

/** A bare "permission denied" would send the user looking for a role, and no role helps here. */
function explain(error: unknown): never {
  throw hasCode(error, "SYNOD_ERR_UNAUTHORIZED") ? new EtcdError(Code.permissionDenied, KEY_ADVICE) : error;
}

function membersOf({ host }: EtcdMember): Listed[] {
  const { voters, learners } = host.service.status().configuration;
  return [...voters, ...learners].map((each) => ({ ...each, isLearner: learners.includes(each) }));
}

function find(member: EtcdMember, wanted: Long): Listed | undefined {
  return membersOf(member).find(({ id }) => shortId(id).equals(wanted));
}

async function describe(member: EtcdMember, members: readonly Listed[]): Promise<object> {
  const described = members.map(async (each) => {
    const { id, name, address, isLearner } = each;
    const url = await member.host.clientUrl(each);
    return { ID: shortId(id), name, peerURLs: [`http://${address}`], clientURLs: url === null ? [] : [url], isLearner };
  });
  return { header: member.header(0), members: await Promise.all(described) };
}
