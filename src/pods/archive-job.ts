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
 * When a command exits, Kubernetes can drop the output that is still on its way, and report success. So this script
 * marks the end of both streams with NUL, and stays until the job is removed. `cat` keeps the real output away from
 * Node.js: a crash would leave that pipe non-blocking, and the mark would be lost while the pipe is full.
 */
const RUN_AND_STAY = String.raw`{ "$@"; printf '\000%s\000' $? >&2; } | cat; printf '\000'; exec sleep ${LIFETIME_SECONDS}`;
const END_MARK = "\0";

/**
 * Runs `synod backup COMMAND ARCHIVE ARGS…` where the cluster's archive can be reached, and yields its output, which
 * must be text. `say` gets its other lines at the end.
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

/** Runs a command in the pod. Yields the standard output, and returns the standard error. */
export async function* outputOf(config: KubeConfig, pod: V1Pod, command: string[]): AsyncGenerator<Buffer, string> {
  const { namespace = "", name = "" } = pod.metadata ?? {};
  const failure = (why: string): SynodError =>
    new SynodError("SYNOD_ERR_KUBERNETES", `Cannot read the archive in the pod ${name}: ${why}`);
  let status: V1Status = {};
  const [output, errorOutput] = [new PassThrough(), new PassThrough()];
  const ending = readEnding(errorOutput);
  const socket: WebSocket = await new Exec(config)
    .exec(
      namespace,
      name,
      pod.spec?.containers[0]?.name ?? "",
      ["sh", "-c", RUN_AND_STAY, "sh", ...command],
      output,
      errorOutput,
      null,
      false,
      (last) => (status = last),
    )
    .catch(({ message }: Error) =>
      Promise.reject(failure(`${message}. This needs the rights get and create for pods/exec.`)),
    );
  socket.on("message", () => output.writableNeedDrain && socket.pause());
  socket.on("close", () => [output, errorOutput].forEach((stream) => stream.end()));
  const deadline = setTimeout(() => socket.terminate(), LIFETIME_SECONDS * 1_000);
  try {
    const isComplete = yield* untilEndMark(output.on("drain", () => socket.resume()));
    socket.resume();
    const { errors, exitCode } = await ending;
    if (isComplete && exitCode === "0") return errors;
    const [, code = "", message = ""] = /^(SYNOD_ERR_\w+): (.*)/ms.exec(errors) ?? [];
    if (code in ERRORS) throw new SynodError(code as ErrorCode, message.trim());
    const why = isComplete && exitCode ? `exit code ${exitCode}` : (status.message ?? "the connection broke");
    throw failure(`${why}. ${errors}`.trim());
  } finally {
    clearTimeout(deadline);
    socket.terminate();
  }
}

/** Returns false if the output has ended without its mark. */
async function* untilEndMark(output: AsyncIterable<Buffer>): AsyncGenerator<Buffer, boolean> {
  for await (const part of output) {
    const end = part.indexOf(END_MARK);
    yield end === -1 ? part : part.subarray(0, end);
    if (end !== -1) return true;
  }
  return false;
}

/** The end of the standard error, and the exit code if it has arrived. */
async function readEnding(errorOutput: PassThrough): Promise<{ errors: string; exitCode?: string }> {
  let text = "";
  for await (const part of errorOutput.setEncoding("utf8")) {
    text = (text + part).slice(-MAX_ERROR_CHARACTERS);
    const [errors = "", exitCode = "", rest] = text.split(END_MARK);
    if (rest !== undefined) return { errors, exitCode };
  }
  return { errors: text };
}
