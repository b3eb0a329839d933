// Back-off for writes that somebody else keeps reverting. For example, an autoscaler resets the StatefulSet's replicas
// after each apply. Its change triggers a pass, so without a back-off the two would undo each other as fast as the API
// server allows. The back-off is per object, because a conflict about one Service must not delay the repair of a
// member.
import { backOffMs } from "../../base/time/back-off.ts";
import { objectKey } from "../manifests/desired-objects.ts";
import { fingerprint } from "../manifests/fingerprint.ts";
import type { Action } from "./actions.ts";
import type { Observed, RecentWrites } from "./observed.ts";
import type { Reason } from "./step.ts";

const BACK_OFF = { firstMs: 1_000, mostMs: 30_000 };
/** An object's back-off is reset once the controller has not had to write it again for this long. */
const RESET_MS = 2 * BACK_OFF.mostMs;
/** Report an object once it was reverted this many times. A person may well edit one a few times in a row. */
const REPORTED_FAILURES = 4;

/** Names the object that an action sets, and its desired content. Null for other actions, such as a promotion. */
function writeOf(action: Action, { credentials, cluster }: Observed): readonly [string, unknown] | null {
  switch (action.type) {
    case "apply":
      return [objectKey(action.object), action.object];
    case "shareConnect":
      return [`${objectKey(action.object)} in ${action.namespace}`, action.object];
    case "writeCredentials":
      return [credentials.outdated.join(", "), [credentials.files, cluster.metadata.generation]];
    case "own":
      return [`the owner of ${action.kind}/${action.name}`, action];
    case "protect":
      return [`the labels of PersistentVolumeClaim/${action.name}`, action];
    default:
      return null;
  }
}

function unexpired({ recentWrites = new Map(), nowMs }: Observed): RecentWrites {
  return new Map([...recentWrites].filter(([, { atMs }]) => Math.abs(nowMs - atMs) < RESET_MS));
}

/** The recent write of the same content to the same object, if there is one. Only such repeats are backed off. */
function repeatedBy(action: Action, observed: Observed) {
  const [target = "", content = null] = writeOf(action, observed) ?? [];
  const last = unexpired(observed).get(target);
  return last !== undefined && last.fingerprint === fingerprint(content) ? last : undefined;
}

/** The value of `Observed.recentWrites` for the next pass, after this one has carried out the actions `done`. */
export function recordWrites(observed: Observed, done: readonly Action[]): RecentWrites {
  const writes = new Map(unexpired(observed));
  for (const action of done) {
    const [target, content] = writeOf(action, observed) ?? [];
    if (target === undefined) continue;
    const failures = (repeatedBy(action, observed)?.failures ?? -1) + 1;
    writes.set(target, { fingerprint: fingerprint(content), atMs: observed.nowMs, failures });
  }
  return writes;
}

/** How many milliseconds an action must still wait. 0 if it may run now. */
export function remainingBackOffMs(action: Action, observed: Observed): number {
  const { failures = 0, atMs = 0 } = repeatedBy(action, observed) ?? {};
  return failures === 0 ? 0 : Math.max(0, atMs + backOffMs(BACK_OFF, failures, 0) - observed.nowMs);
}

/** The objects that somebody else keeps changing back. */
export function repeatedWrites(observed: Observed): readonly Reason[] {
  return [...unexpired(observed)]
    .filter(([, { failures }]) => failures >= REPORTED_FAILURES)
    .map(([target]) => ({
      reason: "ObjectConflict",
      message:
        `Something keeps changing ${target} back, so the controller retries with a back-off. ` +
        'Stop the other writer; "kubectl get KIND NAME -o yaml --show-managed-fields" names it.',
    }));
}
