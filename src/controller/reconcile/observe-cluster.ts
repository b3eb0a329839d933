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
import type { Introduction } from "./introductions.ts";
import { observeBackupPods } from "./observe-backup-pods.ts";
import { observeMembers, type UrlOf } from "./observe-members.ts";
import type { NodeReader } from "./observe-nodes.ts";
import { observeKept, observeObjects } from "./observe-objects.ts";
import { observeReferences } from "./observe-references.ts";
import { observeReports } from "./observe-reports.ts";
import type { ClusterKeys } from "../member-api/cluster-keys.ts";

export interface Observation {
  readonly observed: Omit<Observed, "rejection">;
  /** Calls signed with the keys from the Secret, or with the last known ones if the Secret is gone. */
  readonly calls: MemberCalls;
  readonly credentials: Credentials;
  readonly introductions: readonly Introduction[];
}

interface Sources {
  readonly client: Pick<KubeClient, "get" | "list" | "assignsUsers">;
  readonly urlOf: UrlOf;
  readonly memory: { keys: ClusterKeys | null };
  readonly tokenIssuer: TokenIssuer;
  readonly nodeReader: NodeReader;
  readonly nowMs: number;
  /** The check of an idle cluster accepts older answers. */
  readonly idle: boolean;
}

/** Reads the current state of one cluster, from the API server and from its members. */
export async function observe(sources: Sources, resource: PaxosCluster): Promise<Observation> {
  const { client, urlOf, memory, tokenIssuer, nodeReader, nowMs, idle } = sources;
  const { keys, keySecret, ...objects } = await observeObjects(client, resource);
  const service = objects.objects.get(`Service/${namesOf(resource.metadata.name).client}`);
  const cluster = inheritRestoredAccess(withLoadBalancer(resource, service), objects.claims, filesOf(keySecret));
  memory.keys = keys ?? memory.keys;
  const calls = new MemberCalls(memory.keys);
  const [stored, issuerKeys, { introductions, ...members }, reports, assignsUsers, backupPods, nodes, missing] =
    await Promise.all([
      readCredentials(client, cluster, keySecret),
      tokenIssuer.keys(idle),
      observeMembers(calls, urlOf, objects),
      observeReports(client, cluster, objects, nowMs),
      client.assignsUsers(),
      observeBackupPods(client, cluster, objects, nowMs),
      nodeReader.read(client, { ...objects, cluster, nowMs }, idle),
      observeReferences(client, cluster, objects),
    ]);
  const access = desiredAccess(cluster, stored.key.files, issuerKeys);
  const credentials = await prepareCredentials(cluster, stored, access, nowMs);
  return {
    observed: {
      cluster,
      credentials: credentials.observed,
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
    introductions,
  };
}
