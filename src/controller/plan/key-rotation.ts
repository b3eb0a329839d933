import { namesOf } from "../resource/names.ts";
import type { Action } from "./actions.ts";
import { podOrdinalOf } from "./configured-members.ts";
import type { ObservedMember, ObservedSecret } from "./observed.ts";
import { lackingCredentials } from "./security.ts";
import { ordinalsBelow, type ClusterState } from "./cluster-state.ts";
import { type Step, wait, nameList } from "./step.ts";

/**
 * How long to wait before asking a kubelet again to mount a new cluster key. It may have read the old Secret, or have
 * been offline.
 */
const ANNOUNCE_MS = 15_000;
/** Time between passes until all members have loaded a new key. */
const POLL_MS = 1_000;
/** For this long after a new cluster key is created, the controller polls often to see whether members have it. */
const POLL_OFTEN_MS = 120_000;

/**
 * Manages the key that authorizes calls between members: creates it, rotates it on request, gets it mounted in every
 * pod, and drops the previous key once no member needs it.
 */
export function planKeys(clusterState: ClusterState): readonly Action[] {
  const {
    secret,
    cluster: { spec },
  } = clusterState.observed;
  const requested = spec.security?.keyRotatedAt ?? null;
  if (secret === null) return [{ type: "createKey", rotatedAt: requested }];
  return [...announceKey(clusterState, secret), ...changeKey(clusterState, secret, requested)];
}

function changeKey(
  clusterState: ClusterState,
  { current, previous, rotatedAt }: ObservedSecret,
  requested: string | null,
): readonly Action[] {
  if (previous !== null) return allUseKey(clusterState, current) ? [{ type: "dropPreviousKey" }] : [];
  return requested !== null && requested !== rotatedAt ? [{ type: "rotateKey", rotatedAt: requested }] : [];
}

/** Asks the kubelet to refresh the Secret in each pod that has a stale copy. */
function announceKey(clusterState: ClusterState, { current, madeMs }: ObservedSecret): readonly Action[] {
  const { pods, members } = clusterState;
  const { nowMs, credentials } = clusterState.observed;
  // Include ready pods that do not respond: if the controller has lost the old key, their members refuse even a status
  // request.
  const silent = [...pods.values()].filter(
    ({ ordinal, ready }) => ready && !members.has(ordinal) && nowMs - madeMs < POLL_OFTEN_MS,
  );
  const files = Object.values(credentials.files).join("-");
  const lacking = new Map([
    ...lackingCredentials(clusterState).map(({ ordinal }) => [ordinal, files] as const),
    ...[...lackingKey(members, current), ...silent].map(({ ordinal }) => [ordinal, current] as const),
  ]);
  return [...pods.values()].flatMap(({ ordinal, name, announced }) => {
    const key = lacking.get(ordinal);
    if (key === undefined || (announced?.key === key && nowMs - announced.atMs < ANNOUNCE_MS)) return [];
    return [{ type: "announceKey", pod: name, key }];
  });
}

/** Waits until all responding members have loaded the current cluster key. Null if they have. */
export function awaitKey({ members, observed: { secret, nowMs }, name }: ClusterState): Step | null {
  const lacking = secret === null ? [] : lackingKey(members, secret.current);
  if (secret === null || lacking.length === 0) return null;
  const names = nameList(lacking);
  const meanwhile =
    secret.previous !== null
      ? "Meanwhile they use the previous key."
      : "The previous key was lost, so membership cannot change until then. The cluster still serves requests.";
  const message = `Waiting for ${names} to receive the new key from the Secret ${namesOf(name).keySecret}. ${meanwhile}`;
  return wait(message, nowMs - secret.madeMs < POLL_OFTEN_MS ? POLL_MS : null);
}

/**
 * Members that do not use this key yet. Members that do not respond are left out: they read the key when they start.
 */
function lackingKey(members: ClusterState["members"], key: string): readonly ObservedMember[] {
  return [...members.values()].filter(({ keys }) => keys[0] !== key);
}

/**
 * Whether every member uses the key, including those without a pod: one that is offline could come back with the old
 * key.
 */
function allUseKey(
  { observed: { pods, statefulSet }, name, desired, members, configuration }: ClusterState,
  key: string,
): boolean {
  const usesKey = (ordinal: number): boolean => members.get(ordinal)?.keys[0] === key;
  const configuredUseKey = (configuration?.members ?? []).every((member) => {
    const ordinal = podOrdinalOf(name, member);
    return ordinal === null || usesKey(ordinal);
  });
  return (
    configuredUseKey &&
    pods.every(({ ordinal }) => usesKey(ordinal)) &&
    ordinalsBelow(Math.max(desired, statefulSet?.replicas ?? 0)).every(usesKey)
  );
}
