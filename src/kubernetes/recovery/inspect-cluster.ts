import type { V1PersistentVolume, V1PersistentVolumeClaim } from "@kubernetes/client-node";
import type { Status } from "../../api/types.ts";
import { MEMBER_PORT } from "../../base/defaults.ts";
import { tolerate } from "../../controller/kube/kube-error.ts";
import { PodTunnel } from "../../controller/kube/pod-tunnel.ts";
import { MemberCalls } from "../../controller/member-api/member-calls.ts";
import type { Observed, ObservedClaim } from "../../controller/plan/observed.ts";
import { NodeReader } from "../../controller/reconcile/observe-nodes.ts";
import { observeObjects } from "../../controller/reconcile/observe-objects.ts";
import type { Target } from "../target.ts";

export type Answer = Pick<
  Status,
  "id" | "name" | "cluster" | "role" | "fence" | "chosen" | "revision" | "health" | "configuration"
>;

export interface InspectedClaim extends ObservedClaim {
  /** Whether the claim's volume is known to be usable from another node. */
  readonly movable: boolean;
}

/** What a recovery knows about a cluster from the API server and the members, before it reads any volume. */
export interface Inspection extends Pick<Observed, "cluster" | "pods" | "nodes" | "bootstrap"> {
  readonly claims: readonly InspectedClaim[];
  /** The status of each member that answered. */
  readonly answers: readonly Answer[];
}

/** Reads the cluster's objects, and asks its members through the API server. */
export async function inspectCluster(target: Target): Promise<Inspection> {
  const { client } = target;
  const cluster = await target.read();
  const { pods, bootstrap, keys } = await observeObjects(client, cluster);
  const claims = await Promise.all(
    (await target.claims()).map(async (claim) => ({ ...claim, movable: await isMovable(target, claim.object) })),
  );
  const nodes = await new NodeReader(client).read({ cluster, pods, claims, nowMs: Date.now() });
  const calls = new MemberCalls(keys);
  const answers = await Promise.all(pods.filter(({ running }) => running).map(({ name }) => ask(target, calls, name)));
  return { cluster, pods, claims, nodes, bootstrap, answers: answers.filter((answer) => answer !== null) };
}

async function ask({ config, namespace }: Target, calls: MemberCalls, pod: string): Promise<Answer | null> {
  const tunnel = await PodTunnel.open(config, namespace, pod, MEMBER_PORT);
  // Ask through `calls.changes` for its longer timeout. That of `calls.status` is too short for a port-forward.
  const answer = await calls
    .changes(tunnel.url)
    .status()
    .catch(() => null);
  tunnel.close();
  return answer;
}

async function isMovable({ client }: Target, { spec }: V1PersistentVolumeClaim): Promise<boolean> {
  if (spec?.volumeName === undefined) return false;
  const place = { kind: "PersistentVolume", name: spec.volumeName } as const;
  const volume = await client.get<V1PersistentVolume>(place).catch(tolerate("forbidden"));
  const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const keys = terms.flatMap(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields]);
  return volume !== null && keys.every(({ key }) => /(zone|region)$/.test(key));
}
