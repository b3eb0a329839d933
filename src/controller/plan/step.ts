import type { Condition } from "../resource/paxos-cluster.ts";
import type { Action } from "./actions.ts";

/** A reason and a message, as a condition or an Event shows them. */
export interface Reason {
  readonly reason: Condition["reason"];
  /** A human-readable description of the activity or problem, and the next step. */
  readonly message: string;
}

export interface Problem extends Reason {
  /** Set if something merely takes long, such as a pod's start, and Kubernetes has reported no failure. */
  readonly onlySlow?: boolean;
  /**
   * Set if a roll-out cannot finish without a person. The cluster is then Stalled, and Helm 4 and Flux give up at once.
   * So do not set it for something that may still arrive, such as a node, a volume, an image or a Secret.
   */
  readonly stalls?: boolean;
}

/** The status of a condition, with its reason and message. */
export type Verdict = Reason & Pick<Condition, "status">;

/**
 * The result of one part of the plan. A step with actions ends the search; a step that only waits lets the later parts
 * run.
 */
export interface Step {
  readonly actions: readonly Action[];
  /** The work in progress or being waited for, or null if there is none. */
  readonly progress: Reason | null;
  /** A problem that waiting does not solve. */
  readonly problem: Problem | null;
  readonly againMs: number | null;
}

/** Delay before the next pass after an action that no Kubernetes watch reports. */
const AFTER_STEP_MS = 100;
/** Delay before the next pass while a step waits for members. */
export const AWAIT_MS = 500;

export const STOPPED: Verdict = {
  status: "False",
  reason: "Stopped",
  message: "spec.replicas is 0. The volumes and the membership are kept. Set it to the earlier number to start again.",
};

export const holds = (message: string): Verdict => ({ status: "True", reason: "AsExpected", message });
export const cannotTell = (message: string): Verdict => ({ status: "Unknown", reason: "CannotTell", message });
export const inProgress = (message: string): Reason => ({ reason: "InProgress", message });

const NOTHING: Step = { actions: [], progress: null, problem: null, againMs: null };

export function act(actions: readonly Action[], message: string): Step {
  return { ...NOTHING, actions, progress: inProgress(message), againMs: AFTER_STEP_MS };
}

export function wait(message: string, againMs: number | null = AWAIT_MS): Step {
  return { ...NOTHING, progress: inProgress(message), againMs };
}

export function refuse(reason: Reason["reason"], message: string): Step {
  return { ...NOTHING, problem: { reason, message }, againMs: AWAIT_MS };
}

/** The names of pods, claims or members, for a message. */
export function nameList(all: readonly { readonly name: string }[]): string {
  return all.map(({ name }) => name).join(", ");
}
