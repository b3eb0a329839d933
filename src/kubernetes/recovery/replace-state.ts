import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { DATA_MOUNT } from "../../controller/manifests/member-container.ts";
import type { Recovery } from "../../controller/resource/recovery.ts";
import type { KubernetesFlags } from "../connect-to-pods.ts";
import { executeRecovery } from "./execute-recovery.ts";
import {
  growth,
  isUnchanged,
  repeated,
  type Request,
  requireLostQuorum,
  sortVolumes,
  unconfirmed,
} from "./plan-recovery.ts";
import { deleteJobs } from "../run-job.ts";
import { preview } from "./preview.ts";
import { type Inspection, inspectCluster } from "./inspect-cluster.ts";
import { requireController, stopped, Target } from "../target.ts";

/** The user who runs the command. `confirm` and `confirmOff` ask a question, and throw unless the answer is yes. */
export interface Person extends Narrator {
  readonly confirm: (question: string) => Promise<void>;
  readonly confirmOff: (nodes: readonly string[]) => Promise<void>;
}

/** Gives a PaxosCluster a new cluster, with the state of its best volume or of its archive. A repeat resumes it. */
export async function replaceState(request: Request & KubernetesFlags, person: Person): Promise<void> {
  const target = await Target.open(request);
  const { say, progress } = person;
  say(`PaxosCluster ${target.namespace}/${target.name}, in the context ${target.config.getCurrentContext()}.`);
  const found = await progress("asking the members", () => inspectCluster(target));
  requireController(found.cluster);
  const earlier = repeated(found, request, Date.now());
  if (earlier?.written === true)
    say("An interrupted run has replaced the state already. To do it again, add --start-over.");
  if (earlier?.written === false) {
    say(
      `This command has begun before, and keeps its plan. Nodes that must be off: ${earlier.nodesOff.join(", ") || "none"}.`,
    );
    await person.confirm("Continue?");
  }
  const recovery = earlier ?? (await begin(target, found, request, person));
  if (!recovery.written) await executeRecovery(target, recovery, progress).catch((error) => unfinished(target, error));
  await deleteJobs(target, (id) => id === recovery.cluster);
  say(
    `The volumes hold the new cluster ${recovery.cluster}. Any old data is in ${DATA_MOUNT.mountPath}/${recovery.kept}.`,
  );
  await progress("growing the cluster", (report) =>
    target.until(report, async (now) => growth(now, recovery) ?? unconfirmed(await inspectCluster(target), recovery)),
  );
  // Remove the recovery annotation, so that a later command does not resume this finished recovery.
  await target.record(null);
  say((await target.read()).spec.replicas === 0 ? "Raise spec.replicas to start it." : "All members are ready.");
}

async function begin(target: Target, found: Inspection, request: Request, person: Person): Promise<Recovery> {
  const id = drawClusterId();
  const recovery = await preview({ target, found, request, id, ...person }).finally(() =>
    deleteJobs(target, (each) => each === id),
  );
  if (recovery.nodesOff.some((node) => !request.nodesOff?.includes(node))) await person.confirmOff(recovery.nodesOff);
  await person.confirm(`Replace the state of ${target.name}?`);
  // Survey the cluster again, because the confirmation prompt may have been open for hours.
  const now = await person.progress("asking the members again", () => inspectCluster(target));
  if (request.verb === "recover") requireLostQuorum(now, sortVolumes(now, request));
  if (!isUnchanged(found, now, request))
    throw stopped("The cluster has changed since this plan was made. Nothing was stopped. Run the command again.");
  await target.record(recovery);
  person.say("Stopping the members. If this command is interrupted, run it again.");
  return recovery;
}

async function unfinished(target: Target, error: unknown): Promise<never> {
  if (!(error instanceof SynodError)) throw error;
  // `read` throws if somebody else has finished or cancelled the recovery, so that we do not advise continuing it.
  await target.read();
  throw stopped(
    `${error.message.replace(" Nothing was changed.", "")} No member runs until the recovery is complete. ` +
      "Run the command again to continue, or add --start-over for a new plan.",
  );
}
