import { gunzipSync } from "node:zlib";
import type { V1Job, V1Pod } from "@kubernetes/client-node";
import { type Credentials, prepareCredentials } from "../credentials/credentials.ts";
import { desiredAccess } from "../credentials/desired-access.ts";
import { readCredentials } from "../credentials/stored-objects.ts";
import type { TokenIssuer } from "../credentials/token-issuer.ts";
import type { KubeClient } from "../kube/client.ts";
import { MemberCalls } from "../member-api/member-calls.ts";
import type { BackupRules, Observed } from "../plan/observed.ts";
import { namesOf, withLoadBalancer } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import { parseAccessFile } from "../../security/access/access-file.ts";
import { backupLabels, textOf } from "../manifests/labels.ts";
import { belonging } from "../manifests/owner.ts";
import type { Introduction } from "./introductions.ts";
import type { KeyMemory } from "./key-memory.ts";
import { observeMembers, type UrlOf } from "./observe-members.ts";
import type { NodeReader } from "./observe-nodes.ts";
import { observeObjects } from "./observe-objects.ts";
import { observeReferences } from "./observe-references.ts";
import { observeReports } from "./observe-reports.ts";

const MAX_RULES_BYTES = 256 * 1024;

export interface Observation {
  readonly observed: Omit<Observed, "rejection">;
  /** Calls signed with the keys from the Secret, or with the last known ones if the Secret is gone. */
  readonly calls: MemberCalls;
  readonly credentials: Credentials;
  readonly introductions: readonly Introduction[];
}

/** Reads the current state of one cluster, from the API server and from its members. */
export async function observe(
  {
    client,
    urlOf,
    keyMemory,
    tokenIssuer,
    nodeReader,
    nowMs,
    idle = false,
  }: {
    readonly client: Pick<KubeClient, "get" | "list" | "assignsUsers">;
    readonly urlOf: UrlOf;
    readonly keyMemory: KeyMemory;
    readonly tokenIssuer: TokenIssuer;
    readonly nodeReader: NodeReader;
    readonly nowMs: number;
    /** The check of an idle cluster accepts older answers. */
    readonly idle?: boolean;
  },
  resource: PaxosCluster,
): Promise<Observation> {
  const { keys, keySecret, ...objects } = await observeObjects(client, resource);
  const cluster = withLoadBalancer(resource, objects.objects.get(`Service/${namesOf(resource.metadata.name).client}`));
  const { uid } = cluster.metadata;
  if (keys !== null) keyMemory.remember(uid, keys);
  const calls = new MemberCalls(keys ?? keyMemory.of(uid));
  const [stored, issuerKeys, { introductions, ...members }, reports, assignsUsers, backupRules, nodes, missing] =
    await Promise.all([
      readCredentials(client, cluster, keySecret),
      tokenIssuer.keys(idle),
      observeMembers(calls, urlOf, objects),
      observeReports(client, cluster, objects, nowMs),
      client.assignsUsers(),
      observeBackupRules(client, cluster, objects),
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
      ...members,
      nodes,
      missing,
      reports,
      assignsUsers,
      backupRules,
    },
    calls,
    credentials,
    introductions,
  };
}

/**
 * Reads the access rules of a backup that was just restored. The job leaves them in its termination message, so it
 * needs no rights on the API server. Undefined at any other time, and if the spec has its own rules.
 */
async function observeBackupRules(
  client: Pick<KubeClient, "list">,
  cluster: PaxosCluster,
  { objects, statefulSet }: Pick<Observed, "objects" | "statefulSet">,
): Promise<BackupRules | undefined> {
  const { name, namespace } = cluster.metadata;
  const job = objects.get(`Job/${namesOf(name).restoreJob}`) as V1Job | undefined;
  if (statefulSet !== null || cluster.spec.security?.access !== undefined || job === undefined) return undefined;
  if (belonging(cluster, job) !== "ours" || (job.status?.succeeded ?? 0) === 0) return undefined;
  const pods = await client.list<V1Pod>({ kind: "Pod", namespace }, { labelSelector: textOf(backupLabels(name)) });
  const container = pods.items
    .filter(({ metadata }) => metadata?.ownerReferences?.some(({ uid }) => uid === job.metadata?.uid))
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .find((each) => each.name === "backup" && each.state?.terminated?.exitCode === 0);
  return unpackRules(container?.state?.terminated?.message ?? "");
}

/** Reads what `synod backup restore --rules-to` wrote. */
function unpackRules(message: string): BackupRules {
  try {
    const json = gunzipSync(Buffer.from(message, "base64"), { maxOutputLength: MAX_RULES_BYTES });
    const rules: unknown = JSON.parse(json.toString());
    if (rules === null) return "none";
    const file = parseAccessFile(JSON.stringify({ clients: "Require", rules }));
    // Clusters on Kubernetes have no static tokens.
    return file.rules.filter((rule) => !("token" in rule));
  } catch {
    return "unreadable";
  }
}
