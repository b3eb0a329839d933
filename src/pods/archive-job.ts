import { PassThrough } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import {
  Exec,
  type KubeConfig,
  type V1Deployment,
  type V1Job,
  type V1Pod,
  type V1Status,
} from "@kubernetes/client-node";
import type WebSocket from "ws";
import { SynodError } from "../base/errors/synod-error.ts";
import { type ErrorCode, ERRORS } from "../base/errors/table.ts";
import { KubeClient } from "../controller/kube/client.ts";
import { connectionFromEnvironment } from "../controller/kube/kube-config.ts";
import { archiverLabels, textOf } from "../controller/manifests/labels.ts";
import { namesOf, ROLE_LABEL } from "../controller/resource/names.ts";
import type { KubernetesFlags } from "./connect-to-pods.ts";

/** Kubernetes removes the job after this time, even if this process was killed. */
const LIFETIME_SECONDS = 3_600;
/** Enough to pull the image and attach a volume. */
const START_MS = 180_000;
const POLL_MS = 500;
const MAX_ERROR_CHARACTERS = 4_096;

/**
 * Runs `synod backup COMMAND ARCHIVE ARGS…` where the cluster's archive can be reached, and yields its output. `say`
 * gets its other lines at the end.
 *
 * It runs in a copy of the archiver's pod, because the archiver has no memory for a second state. The output comes
 * through `exec`, because a pod's log is cut at some size, and others can read it.
 */
export async function* runAtArchive(
  flags: KubernetesFlags,
  command: string,
  args: readonly string[],
  say: (line: string) => void,
): AsyncGenerator<Buffer, void> {
  const { config, namespace: current } = await connectionFromEnvironment(flags.context);
  const { kubernetes: cluster, namespace = current } = flags;
  const client = new KubeClient(config);
  const archiver = await client.get<V1Deployment>({ kind: "Deployment", namespace, name: namesOf(cluster).archiver });
  const archive = archiver?.spec?.template.spec?.containers[0]?.args?.[2];
  if (archiver === null || archive === undefined)
    throw new SynodError(
      "SYNOD_ERR_NO_RESTORE_POINT",
      `${cluster} has no archive, because it has no spec.backup. If you have a backup, name it with --archive.`,
    );
  const name =
    (await client.create(idleCopy(archiver, await nodeOfClaim(client, namespace, cluster)))).metadata?.name ?? "";
  const remove = (): Promise<void> => client.delete({ kind: "Job", namespace, name }).catch(() => {});
  const interrupt = (signal: string): void => void remove().then(() => process.kill(process.pid, signal));
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  try {
    const pod = await runningPod(client, namespace, name);
    const notes = yield* outputOf(config, pod, ["synod", "backup", command, archive, ...args]);
    for (const line of notes.trim().split("\n")) say(line);
  } finally {
    await remove();
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  }
}

/** Most volumes can be mounted on only one node. */
async function nodeOfClaim(client: KubeClient, namespace: string, cluster: string): Promise<string | undefined> {
  const query = { labelSelector: textOf(archiverLabels(cluster)), fieldSelector: "status.phase=Running" };
  const { items } = await client.list<V1Pod>({ kind: "Pod", namespace }, query);
  const spec = items.find(({ metadata }) => metadata?.deletionTimestamp === undefined)?.spec;
  return spec?.volumes?.some((volume) => volume.persistentVolumeClaim) ? spec.nodeName : undefined;
}

function idleCopy(
  { metadata: { name, namespace = "" } = {}, spec }: V1Deployment,
  nodeName: string | undefined,
): V1Job {
  const template = structuredClone(spec?.template ?? {});
  delete template.metadata?.labels?.[ROLE_LABEL];
  Object.assign(template.spec ?? {}, { nodeName, restartPolicy: "Never", terminationGracePeriodSeconds: 1 });
  Object.assign(template.spec?.containers[0] ?? {}, {
    command: ["sleep"],
    args: [String(LIFETIME_SECONDS)],
    lifecycle: undefined,
  });
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { generateName: `${name}-read-`, namespace },
    spec: { template, backoffLimit: 0, activeDeadlineSeconds: LIFETIME_SECONDS, ttlSecondsAfterFinished: 0 },
  };
}

async function runningPod(client: KubeClient, namespace: string, job: string): Promise<V1Pod> {
  for (const endMs = performance.now() + START_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    const [pod] = (await client.list<V1Pod>({ kind: "Pod", namespace }, { labelSelector: `job-name=${job}` })).items;
    if (pod?.status?.phase === "Running") return pod;
  }
  throw new SynodError(
    "SYNOD_ERR_KUBERNETES",
    `The job ${job}, which reads the archive, did not start. \`kubectl events -n ${namespace}\` says why.`,
  );
}

/** Yields the standard output, and returns the standard error. */
async function* outputOf(config: KubeConfig, pod: V1Pod, command: string[]): AsyncGenerator<Buffer, string> {
  const { namespace = "", name = "" } = pod.metadata ?? {};
  const failure = (why: string): SynodError =>
    new SynodError("SYNOD_ERR_KUBERNETES", `Cannot read the archive in the pod ${name}: ${why}`);
  let errors = "";
  let status: V1Status = { message: "the connection broke" };
  const output = new PassThrough();
  const errorOutput = new PassThrough().on(
    "data",
    (part) => (errors = (errors + String(part)).slice(-MAX_ERROR_CHARACTERS)),
  );
  const socket: WebSocket = await new Exec(config)
    .exec(
      namespace,
      name,
      pod.spec?.containers[0]?.name ?? "",
      command,
      output,
      errorOutput,
      null,
      false,
      (last) => (status = last),
    )
    .catch(({ message }: Error) =>
      Promise.reject(failure(`${message}. This needs the rights get and create for pods/exec.`)),
    );
  socket.on("message", () => output.writableNeedDrain && socket.pause()).on("close", () => output.end());
  const deadline = setTimeout(() => socket.terminate(), LIFETIME_SECONDS * 1_000);
  try {
    yield* output.on("drain", () => socket.resume());
  } finally {
    clearTimeout(deadline);
    socket.terminate();
  }
  if (status.status === "Success") return errors;
  const [, code = "", message = ""] = /^(SYNOD_ERR_\w+): (.*)/ms.exec(errors) ?? [];
  throw code in ERRORS
    ? new SynodError(code as ErrorCode, message.trim())
    : failure(`${status.message}. ${errors}`.trim());
}
