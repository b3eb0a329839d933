import { newBootstrapRecord, firstRecord } from "../engine/cluster/bootstrap-record.ts";
import { MemberClient, type MemberClientOptions } from "../engine/calls/member-client.ts";
import { drawClusterId } from "../engine/cluster/cluster-id.ts";

/**
 * Makes one cluster of the running members at `urls`. If one has a bootstrap record already, the others get that one.
 * So a second call completes the same cluster, and a member with a new directory refuses it (rule 13, lost disk, new
 * member).
 */
export async function bootstrapCluster(urls: readonly string[], options: MemberClientOptions): Promise<void> {
  const ask = async (url: string) => {
    const client = new MemberClient(url, options);
    return { ...(await client.status()), address: new URL(url).host, client };
  };
  const members = await Promise.all(urls.map(ask));
  const [begun] = members.flatMap(({ cluster, configuration, origin }) =>
    cluster === null || origin === undefined ? [] : firstRecord(cluster, configuration.voters, origin),
  );
  const record = begun ?? newBootstrapRecord({ cluster: drawClusterId(), voters: members, nowMs: Date.now() });
  const lacking = members.filter(({ cluster }) => cluster !== record.cluster);
  await Promise.all(lacking.map(({ client, id }) => client.bootstrap(id, record)));
}
