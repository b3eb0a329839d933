import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import type { EventText } from "../kube/event-recorder.ts";
import { isOutcome, KubeError } from "../kube/kube-error.ts";
import type { Action, Notice, Plan } from "../plan/actions.ts";
import type { Observed } from "../plan/observed.ts";
import { cannotShare } from "../plan/connect-config-map-copies.ts";
import type { Condition, PaxosClusterStatus } from "../resource/paxos-cluster.ts";
import { Actor, type ActorOptions } from "./execute-action.ts";
import { describeAction } from "./describe-action.ts";
import type { LeaderConfigMap } from "./leader-config-map.ts";

export interface ExecutePlanOptions extends ActorOptions {
  readonly leaderConfigMap: LeaderConfigMap;
  readonly onEvent: (text: EventText) => void;
  readonly onAction?: (action: Action["type"], outcome: "ok" | "failed") => void;
  readonly onCondition: (condition: Condition) => void;
}

/** The results of carrying out a plan. */
export interface Outcome {
  readonly done: Action[];
  readonly notices: Notice[];
  readonly errors: unknown[];
  /** The value of `Observed.rejection` for the next pass. */
  rejection: Observed["rejection"];
}

/** Makes all writes of a pass: the leader, the status and the actions. Each is tried even if another fails. */
export async function executePlan(options: ExecutePlanOptions, observed: Observed, plan: Plan): Promise<Outcome> {
  const outcome: Outcome = { done: [], notices: [...plan.notices], errors: [], rejection: observed.rejection };
  const failed = (error: unknown): void => void outcome.errors.push(error);
  if (plan.leader) await options.leaderConfigMap.publish(observed.cluster, plan.leader).catch(failed);
  if (plan.status) await writeStatus(options, observed, plan.status).catch(failed);
  await runActions(options, observed, plan.actions, outcome).catch(failed);
  return outcome;
}

/** Writes the PaxosCluster's status with server-side apply, which removes the fields that it no longer has. */
async function writeStatus(
  options: ExecutePlanOptions,
  { cluster }: Observed,
  status: PaxosClusterStatus,
): Promise<void> {
  const { apiVersion, kind } = cluster;
  const { namespace, name, uid } = cluster.metadata;
  options.assertHeld();
  // The uid precondition avoids writing to a new resource with the same name.
  const object = { apiVersion, kind, metadata: { namespace, name, uid }, status };
  await options.client.apply(object, { subresource: "status" });
  const known = new Set(cluster.status?.conditions?.map(gistOf));
  for (const condition of status.conditions ?? []) if (!known.has(gistOf(condition))) options.onCondition(condition);
}

/**
 * The parts of a condition whose change is logged. Degraded uses its message, because its reason names only the first
 * problem.
 */
function gistOf({ type, status, reason, message }: Condition): string {
  return [type, status, type === "Degraded" ? message : reason].join();
}

/**
 * Runs the actions until one fails. A rejection by the API server does not stop the others: a volume that cannot grow
 * must not keep a lost member from being replaced.
 */
async function runActions(
  options: ExecutePlanOptions,
  observed: Observed,
  actions: readonly Action[],
  outcome: Outcome,
) {
  const actor = new Actor(options, observed);
  let rejection: Observed["rejection"] = null;
  for (const action of actions) {
    try {
      await actor.act(action);
      outcome.done.push(action);
      options.onAction?.(action.type, "ok");
      const text = describeAction(action, observed);
      if (text !== null) options.onEvent(text);
    } catch (error) {
      options.onAction?.(action.type, "failed");
      if (error instanceof KubeError && action.type === "shareConnect") {
        // Only warn if the connect ConfigMap cannot be copied, because a client's namespace often does not exist yet.
        outcome.notices.push(cannotShare(observed.cluster, action.namespace, asSentence(error.serverMessage)));
      } else if (error instanceof KubeError && isOutcome(error, "invalid", "forbidden", "webhookFailed")) {
        outcome.rejection = rejection = { message: error.serverMessage, permanent: !mayClear(error) };
        outcome.errors.push(error);
      } else {
        reportFailure(options, action, error);
        throw error;
      }
    }
  }
  outcome.rejection = rejection;
}

/**
 * Whether a rejection can end without a person: a webhook restarts, quota becomes free, or a token is renewed. The API
 * server names a quota only in its message.
 */
function mayClear({ outcome, serverMessage }: KubeError): boolean {
  return outcome === "webhookFailed" || (outcome === "forbidden" && /\bquota: |Unauthorized/.test(serverMessage));
}

function reportFailure({ onEvent }: ExecutePlanOptions, { type }: Action, error: unknown): void {
  if (!(error instanceof SynodError) || isOutcome(error, "conflict", "unavailable") || isTransient(error)) return;
  const message = `${type} failed and will be retried. ${error.code}: ${error.message}`;
  onEvent({ type: "Warning", reason: "ActionFailed", action: type, message });
}

/**
 * Whether a call to a member failed for a passing reason, for example because the member has not loaded a new cluster
 * key yet. The condition Reconciling reports such waits.
 */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof SynodError) || error.code === "SYNOD_ERR_KUBERNETES") return false;
  const codes = ["SYNOD_ERR_STALE_CONFIGURATION", "SYNOD_ERR_STOPPING", "SYNOD_ERR_UNTRUSTED"];
  return error.kind.retryable || codes.includes(error.code);
}
