import type { MemberStatus } from "../client/types.ts";
import { type Method, unary, unsupported } from "./method.ts";
import { shortId } from "./proto/integers.ts";
import type { Store } from "./store.ts";

const ADVICE = "Changes of members and leadership need the cluster's key. Use `synod member` instead.";

export const CLUSTER_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Cluster/MemberList", "cluster/member/list", "MemberListRequest", "MemberListResponse"], list),
  unsupported("etcdserverpb.Cluster/MemberAdd", "cluster/member/add", ADVICE),
  unsupported("etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", ADVICE),
  unsupported("etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", ADVICE),
  unsupported("etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", ADVICE),
  unsupported("etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", ADVICE),
];

async function list({ linearizable }: { readonly linearizable: boolean }, { member }: Store): Promise<object> {
  if (linearizable) await member.catchUp();
  const { voters, learners } = member.host.service.status().configuration;
  const describe = async (each: MemberStatus): Promise<object> => {
    const url = await member.host.clientUrl(each);
    return {
      ID: shortId(each.id),
      name: each.name,
      peerURLs: [`http://${each.address}`],
      clientURLs: url === null ? [] : [url],
      isLearner: learners.includes(each),
    };
  };
  return { header: member.header(0), members: await Promise.all([...voters, ...learners].map(describe)) };
}
