import { hash, randomUUID } from "node:crypto";
import { json } from "node:stream/consumers";
import type { ArchivedWrites, WritesRequest } from "../kv/revert/archived-writes.ts";
import { askForKeys, type KeysTask } from "../controller/backup-jobs/key-server.ts";
import type { PointFlags } from "../backup/restore/point-flags.ts";
import { decodeKeys, type Keys } from "../kv/revert/key-file.ts";
import { MEMBER_PORT } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { printable } from "../base/text/printable.ts";
import { countBytes, type Narrator, type Report } from "../base/text/progress.ts";
import { PodTunnel } from "../controller/kube/pod-tunnel.ts";
import { locationIn } from "../controller/manifests/backup-place.ts";
import type { KubernetesFlags } from "./connect-to-pods.ts";
import { deleteJobs, runJob } from "./run-job.ts";
import { requireController, Target } from "./target.ts";

type Request = KubernetesFlags & Pick<Narrator, "say"> & { readonly prefix: string };

export function archivedKeys(request: Request, point: PointFlags, report: Report): Keys {
  return decodeKeys(askJob(request, { point }, report));
}

export function writesInJob(request: Request, writes: WritesRequest, report: Report): Promise<ArchivedWrites> {
  return json(askJob(request, { point: {}, writes }, report)) as Promise<ArchivedWrites>;
}

/** Reads a cluster's archive in a Job, because the archiver's pod has no memory for a second copy of the state. */
async function* askJob(
  request: Request,
  what: Pick<KeysTask, "point" | "writes">,
  report: Report,
): AsyncGenerator<Uint8Array, void> {
  const target = await Target.open(request);
  const cluster = await target.read();
  const place = cluster.spec.backup;
  if (place === undefined)
    throw new SynodError(
      "SYNOD_ERR_NO_RESTORE_POINT",
      `${target.name} has no archive, because it has no spec.backup. If you have a backup, name it with --archive.`,
    );
  requireController(cluster);
  const [id, secret, location] = [randomUUID(), randomUUID(), locationIn(place, cluster)];
  const task = { step: "keys", location, ...what, port: MEMBER_PORT, secretHash: hash("sha256", secret) } as const;
  let tunnel: PodTunnel | undefined;
  const ask = async (pod: string) => {
    tunnel?.close();
    tunnel = await PodTunnel.open(target.config, target.namespace, pod, task.port);
    return askForKeys(tunnel.url, secret, request.prefix);
  };
  const remove = (): Promise<void> => deleteJobs(target, (each) => each === id).catch(() => {});
  const interrupt = (signal: string): void => void remove().then(() => process.kill(process.pid, signal));
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  try {
    const { notes, parts } = await runJob(target, { id, task, place, ask }, report);
    report(null);
    for (const line of notes) request.say(printable(line));
    yield* countBytes(parts, report);
  } finally {
    tunnel?.close();
    await remove();
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  }
}
