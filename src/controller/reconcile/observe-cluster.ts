import { type Credentials, prepareCredentials, desiredAccess } from "../credentials/credentials.ts";
import { filesOf } from "../credentials/files.ts";
import { inheritRestoredAccess } from "../credentials/restored-access.ts";
import { readCredentials } from "../credentials/stored-objects.ts";
import type { TokenIssuer } from "../credentials/token-issuer.ts";
import type { KubeClient } from "../kube/client.ts";
import { MemberCalls } from "../member-api/member-calls.ts";
import type { Observed } from "../plan/observed.ts";
import { namesOf, withLoadBalancer } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { observeBackupPods } from "./observe-backup-pods.ts";
import { observeMembers, type UrlOf } from "./observe-members.ts";
import type { NodeReader } from "./observe-nodes.ts";
import { observeKept, observeObjects } from "./observe-objects.ts";
import { observeReferences } from "./observe-references.ts";
import { observeReports } from "./observe-reports.ts";
import { observeSharedConnect } from "./observe-shared-connect.ts";
import type { ClusterKeys } from "../member-api/cluster-keys.ts";

export interface Observation {
  readonly observed: Omit<Observed, "rejection">;
  /** The keys from the Secret, or the last known ones if the Secret is gone. `calls` are signed with them. */
  readonly lastKeys: ClusterKeys | null;
  readonly calls: MemberCalls;
  readonly credentials: Credentials;
}

interface Sources {
  readonly client: Pick<KubeClient, "get" | "list" | "assignsUsers">;
  readonly urlOf: UrlOf;
  readonly lastKeys: ClusterKeys | null;
  readonly tokenIssuer: TokenIssuer;
  readonly nodeReader: NodeReader;
  readonly nowMs: number;
}

/** Reads the current state of one cluster, from the API server and from its members. It changes nothing. */
export async function observe(sources: Sources, resource: PaxosCluster): Promise<Observation> {
  const { client, urlOf, tokenIssuer, nodeReader, nowMs } = sources;
  const { keys, keySecret, ...objects } = await observeObjects(client, resource);
  const service = objects.objects.get(`Service/${namesOf(resource.metadata.name).client}`);
  const cluster = inheritRestoredAccess(withLoadBalancer(resource, service), objects.claims, filesOf(keySecret));
  const lastKeys = keys ?? sources.lastKeys;
  const calls = new MemberCalls(lastKeys);
  const [stored, issuerKeys, members, reports, assignsUsers, backupPods, nodes, missing] = await Promise.all([
    readCredentials(client, cluster, keySecret),
    tokenIssuer.keys(),
    observeMembers(calls, urlOf, objects),
    observeReports(client, cluster, objects, nowMs),
    client.assignsUsers(),
    observeBackupPods(client, cluster, objects, nowMs),
    nodeReader.read({ ...objects, cluster, nowMs }),
    observeReferences(client, cluster, objects),
  ]);
  const access = desiredAccess(cluster, stored.key.files, issuerKeys);
  const credentials = await prepareCredentials(cluster, stored, access, nowMs);
  return {
    observed: {
      cluster,
      credentials: credentials.observed,
      sharedConnect: credentials.connect && (await observeSharedConnect(client, cluster, credentials.connect)),
      nowMs,
      ...objects,
      kept: [...objects.kept, ...observeKept(cluster, "Secret", stored.ca.live)],
      ...members,
      nodes,
      missing,
      reports,
      assignsUsers,
      ...backupPods,
    },
    calls,
    credentials,
    lastKeys,
  };
}
