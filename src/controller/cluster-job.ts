import { loadYaml } from "@kubernetes/client-node";
import { readFile } from "node:fs/promises";
import { SynodError } from "../base/errors/synod-error.ts";
import type { KubeClient } from "./kube/client.ts";
import { type Clock, pause } from "../base/time/clock.ts";
import { isOutcome, type KubeError } from "./kube/kube-error.ts";
import { RELEASE_ANNOTATION } from "./resource/names.ts";
import { KIND, type PaxosCluster } from "./resource/paxos-cluster.ts";

/** The field manager of the chart, which owns exactly the fields that the chart sets. */
const CHART_MANAGER = "synod-chart";
/** The pause after each poll, so a slow answer only makes the polls rarer. */
const POLL_MS = 1_000;
/** How long to retry when access is denied: new RBAC rules may not have reached every API server yet. */
const RBAC_MS = 10_000;
const NEVER = new AbortController().signal;

export interface JobOptions {
  readonly client: Pick<KubeClient, "get" | "apply" | "delete">;
  readonly clock: Clock;
  /** How long to wait for the cluster, in milliseconds. */
  readonly timeoutMs: number;
}

/**
 * Reads a PaxosCluster from a YAML or JSON file. `namespace` is the default if the file names none. Throws
 * `SYNOD_ERR_BAD_REQUEST` for any other content.
 */
export async function readCluster(path: string, namespace: string): Promise<PaxosCluster> {
  let document: Partial<PaxosCluster> | null;
  try {
    document = loadYaml<Partial<PaxosCluster>>(await readFile(path, "utf8"));
  } catch (error) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read ${path}: ${(error as Error).message}`);
  }
  if (document?.kind !== KIND || document.metadata?.name === undefined) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${path} does not contain a ${KIND} with a name.`);
  }
  return {
    ...document,
    metadata: { ...document.metadata, namespace: document.metadata.namespace ?? namespace },
  } as PaxosCluster;
}

/**
 * Applies a PaxosCluster, and retries until the API server knows the resource type. Throws the last error after the
 * timeout.
 *
 * Throws `SYNOD_ERR_CLUSTER_REFUSED` at once if the API server rejects the resource, and after 10 s if it denies
 * access. If the resource names its Helm release, throws `SYNOD_ERR_CLUSTER_TAKEN` when a cluster of that name does not
 * belong to the release, unless `takeOver` is set.
 */
export async function applyCluster(
  options: JobOptions,
  cluster: PaxosCluster,
  { takeOver = false } = {},
): Promise<PaxosCluster> {
  const { client, clock, timeoutMs } = options;
  const start = clock.nowMs();
  for (;;) {
    try {
      if (!takeOver) await assertOwnedByRelease(client, cluster);
      return await client.apply(cluster, { fieldManager: CHART_MANAGER });
    } catch (error) {
      const elapsedMs = clock.nowMs() - start;
      const retryable =
        isOutcome(error, "notFound", "unavailable", "conflict") ||
        (isOutcome(error, "forbidden") && elapsedMs < RBAC_MS);
      if (!retryable || elapsedMs >= timeoutMs) throw asRejection(error, cluster);
    }
    await pause(clock, POLL_MS, NEVER);
  }
}

/** A permanent rejection has its own error code, so that the job ends instead of being restarted. */
function asRejection(error: unknown, { metadata: { namespace, name } }: PaxosCluster): unknown {
  if (!isOutcome(error, "invalid", "forbidden")) return error;
  return new SynodError(
    "SYNOD_ERR_CLUSTER_REFUSED",
    `The PaxosCluster ${namespace}/${name} was not applied. ${(error as KubeError).serverMessage}`,
  );
}

async function assertOwnedByRelease(client: JobOptions["client"], { metadata }: PaxosCluster): Promise<void> {
  const release = metadata.annotations?.[RELEASE_ANNOTATION];
  if (release === undefined) return;
  const { namespace, name } = metadata;
  const live = await client.get<PaxosCluster>({ kind: KIND, namespace, name });
  if (live === null || belongsTo(release, live)) return;
  const other = live.metadata.annotations?.[RELEASE_ANNOTATION];
  throw new SynodError(
    "SYNOD_ERR_CLUSTER_TAKEN",
    `The PaxosCluster ${namespace}/${name} ${other === undefined ? "was not created by a Helm release" : `belongs to the release ${other}`}, so it was left unchanged. ` +
      `Give the cluster of the release ${release} another name with cluster.name, or take over the existing one with cluster.takeOver=true.`,
  );
}

function belongsTo(release: string, { metadata }: PaxosCluster): boolean {
  return metadata.annotations?.[RELEASE_ANNOTATION] === release;
}

/**
 * Resolves once the cluster is ready with its current spec. Throws `SYNOD_ERR_TIMEOUT` with the message of its Ready
 * condition.
 */
export async function awaitReady(options: JobOptions, { metadata: { namespace, name } }: PaxosCluster): Promise<void> {
  let lastSeen = "The controller has not reported a status yet. Check that it is running.";
  const ready = await poll(options, async () => {
    const cluster = await options.client.get<PaxosCluster>({ kind: KIND, namespace, name });
    const condition = cluster?.status?.conditions?.find(({ type }) => type === "Ready");
    if (condition !== undefined) lastSeen = `${condition.reason}: ${condition.message}`;
    return condition?.status === "True" && (condition.observedGeneration ?? 0) >= (cluster?.metadata.generation ?? 0);
  });
  if (!ready)
    throw new SynodError(
      "SYNOD_ERR_TIMEOUT",
      `${namespace}/${name} is not ready after ${options.timeoutMs} ms. ${lastSeen}`,
    );
}

/** The outcome of `deleteCluster`. */
export type Deletion =
  /** The cluster no longer exists, or never did. */
  | "gone"
  /** The cluster belongs to another release, so it was left unchanged. */
  | "foreign"
  /** Nobody uninstalled the release, so the cluster was left unchanged. */
  | "notUninstalled";

/**
 * Matches the field managers of tools that run chart hooks: Helm, tools that embed it, and Argo CD. All others, such as
 * kubectl, treat the job that deletes the cluster as an ordinary object, and would start it at once.
 */
const RUNS_HOOKS = /helm|argocd/i;

/**
 * Deletes a PaxosCluster, and waits until it is gone. With `release`, only if it belongs to that release. With `job`,
 * only if a tool that runs hooks created the Job of that name.
 */
export async function deleteCluster(
  options: JobOptions,
  place: { readonly namespace: string; readonly name: string },
  { release, job }: { readonly release?: string | undefined; readonly job?: string | undefined } = {},
): Promise<Deletion> {
  const object = { kind: KIND, ...place } as const;
  let outcome: Deletion = "gone";
  const done = await poll(options, async () => {
    const live = await options.client.get<PaxosCluster>(object);
    if (live === null) return true;
    if (release !== undefined && !belongsTo(release, live)) outcome = "foreign";
    else if (job !== undefined && !(await isHook(options.client, { ...place, name: job }))) outcome = "notUninstalled";
    if (outcome !== "gone") return true;
    // The uid precondition protects a new cluster of the same name that another release may have created in the
    // meantime.
    await options.client.delete(object, { uid: live.metadata.uid });
    return (await options.client.get(object)) === null;
  });
  if (!done)
    throw new SynodError(
      "SYNOD_ERR_TIMEOUT",
      `${place.namespace}/${place.name} still exists after ${options.timeoutMs} ms. Its finalizers or the API server may be blocking the deletion.`,
    );
  return outcome;
}

async function isHook(
  client: JobOptions["client"],
  job: { readonly namespace: string; readonly name: string },
): Promise<boolean> {
  const live = await client.get({ kind: "Job", ...job });
  return live?.metadata?.managedFields?.some(({ manager = "" }) => RUNS_HOOKS.test(manager)) === true;
}

/** Polls until the condition holds or the time is up. Retries while the API server is unavailable. */
async function poll({ clock, timeoutMs }: JobOptions, holds: () => Promise<boolean>): Promise<boolean> {
  const until = clock.nowMs() + timeoutMs;
  for (;;) {
    try {
      if (await holds()) return true;
    } catch (error) {
      if (!isOutcome(error, "unavailable") || clock.nowMs() >= until) throw error;
    }
    if (clock.nowMs() >= until) return false;
    await pause(clock, POLL_MS, NEVER);
  }
}
