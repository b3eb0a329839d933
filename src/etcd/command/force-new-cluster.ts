import type { Fetch } from "../../engine/calls/http-call.ts";
import { MemberClient, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import type { RecoveryParts } from "../process/recover-once.ts";
import { recoverDirectory, type RecoveryPlan } from "../../backup/restore/recover.ts";
import { risksOf } from "../../backup/restore/recovery-risks.ts";

/** Recovers the directory as `synod recover` does, while its member starts. */
export async function forceNewCluster({ fileSystem, directory, self, fetch, log }: RecoveryParts): Promise<void> {
  const confirm = async (plan: RecoveryPlan): Promise<boolean> => {
    await requireOthersStopped(plan, fetch);
    log.warn(
      { ...plan, missing: plan.missing.length, risks: risksOf(plan) },
      "--force-new-cluster: writes that this directory lacks are lost. Each lease begins its TTL again.",
    );
    return true;
  };
  try {
    const recovered = await recoverDirectory({ fileSystem, directory, address: self.address, drawClusterId, confirm });
    log.warn(recovered, "This member is now a new cluster of one. Remove --force-new-cluster.");
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_NOT_BOOTSTRAPPED") throw error;
    log.warn("--force-new-cluster finds nothing to recover. Remove it.");
  }
}

/**
 * Throws if another member of the cluster answers. No person confirms `--force-new-cluster`, so even a member without a
 * leader counts: it may be in an election.
 */
async function requireOthersStopped({ cluster, others }: RecoveryPlan, fetch: Fetch): Promise<void> {
  const ask = ({ address }: MemberInfo) =>
    new MemberClient(`http://${address}`, { fetch, timeoutMs: QUESTION_MS }).status();
  const answers = await Promise.all(others.map((other) => ask(other).catch(() => null)));
  const running = answers.flatMap((status) => (status?.cluster === cluster ? status.name : []));
  if (running.length === 0) return;
  throw badRequest(
    `--force-new-cluster would split the cluster, which still runs on ${running.join(", ")}. Nothing was changed. Remove the flag. If the quorum is lost for good, stop all other members instead.`,
  );
}
