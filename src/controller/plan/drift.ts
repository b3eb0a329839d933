import type { KubernetesObject } from "@kubernetes/client-node";
import { describeDifference } from "../manifests/describe-difference.ts";
import { objectKey } from "../manifests/desired-objects.ts";
import { MANAGER } from "../manifests/labels.ts";
import { ownersOf } from "../manifests/managed-fields.ts";
import { type Difference, differences } from "../manifests/subset.ts";
import { DESIRED_ANNOTATION } from "../resource/names.ts";
import type { Reason } from "./step.ts";
import { parseRfc3339 } from "../../base/text/rfc3339.ts";

/** A manager that changes a field this soon after the controller has set it is reacting to the controller. */
const REACTION_MS = 2_000;
/** How often the controller reapplies a field that another manager keeps reverting. */
const TRUCE_MS = 60_000;

/** How a live object differs from the desired one, grouped by remedy. */
export interface Drift {
  /** Applying the desired object removes these differences. */
  readonly curable: readonly Difference[];
  /**
   * Differences that the API server introduces on every apply, because an admission webhook mutates the object or a
   * feature is disabled. Applying again would change nothing.
   */
  readonly imposed: readonly Difference[];
  /** Fields that another manager reverts immediately. The controller leaves them alone for a minute. */
  readonly contested: readonly (Difference & { readonly by: string })[];
}

/** `nowMs` is in milliseconds since 1970. A rival needs two requests of `requestMs` to react. */
export function driftOf(desired: KubernetesObject, live: KubernetesObject, nowMs: number, requestMs = 0): Drift {
  const curable: Difference[] = [];
  const imposed: Difference[] = [];
  const contested: (Difference & { by: string })[] = [];
  const current = stampOf(live) === stampOf(desired);
  for (const difference of differences(desired, live)) {
    const owners = ownersOf(live, difference.steps);
    const ours = owners.some(({ manager, operation }) => manager === MANAGER && operation === "Apply");
    const by = current && !ours ? rivalFor(live, owners, nowMs, requestMs) : null;
    const dropped = stampOf(live) === undefined && difference.path.startsWith("metadata.annotations");
    if (ours && (current || dropped)) imposed.push(difference);
    else if (by !== null) contested.push({ ...difference, by });
    else curable.push(difference);
  }
  return { curable, imposed, contested };
}

/** The fingerprint of the desired state that the controller last applied. */
export function stampOf({ metadata }: KubernetesObject): string | undefined {
  return metadata?.annotations?.[DESIRED_ANNOTATION];
}

/** The manager that, within the last minute, reverted a field right after the controller set it. Null if none did. */
function rivalFor(
  live: KubernetesObject,
  owners: ReturnType<typeof ownersOf>,
  nowMs: number,
  requestMs: number,
): string | null {
  const own = live.metadata?.managedFields?.find(
    ({ manager, operation, subresource }) => manager === MANAGER && operation === "Apply" && subresource === undefined,
  );
  const setMs = timeOf(own);
  if (setMs === null || nowMs - setMs >= TRUCE_MS) return null;
  const rival = owners.find((owner) => {
    const tookMs = timeOf(owner);
    return tookMs !== null && tookMs >= setMs && tookMs - setMs <= REACTION_MS + 2 * requestMs;
  });
  return rival?.manager ?? null;
}

function timeOf(entry: { readonly time?: unknown } | undefined): number | null {
  return entry?.time === undefined ? null : parseRfc3339(String(entry.time));
}

/** Fields of the StatefulSet that administrators may change: registries, resources and the size of volumes. */
const HARMLESS = ["template", "volumeClaimTemplates"];

/** Administrators may add rules to a network policy. If it cuts the members off, the missing leader is reported. */
function isHarmful({ kind }: KubernetesObject, { steps: [first, second] }: Difference): boolean {
  return first === "spec" && kind !== "NetworkPolicy" && !HARMLESS.includes(String(second));
}

/**
 * Reports drift that needs human intervention. `drifts` pairs each desired object with the drift of its live object.
 */
export function problemsOfDrift(
  drifts: readonly { readonly desired: KubernetesObject; readonly drift: Drift }[],
): readonly Reason[] {
  const contested = drifts.flatMap(({ desired, drift }) =>
    drift.contested.map((difference): Reason => ({
      reason: "ObjectConflict",
      message:
        `"${difference.by}" changes ${objectKey(desired)} back whenever the controller sets ` +
        `${describeDifference(difference)}. The controller now tries once a minute. Stop the other manager from changing it.`,
    })),
  );
  const harmful = drifts.flatMap(({ desired, drift }) => {
    const changes = drift.imposed
      .filter((difference) => isHarmful(desired, difference))
      .map(({ live, desired: applied, ...difference }) =>
        describeDifference({ ...difference, live: applied, desired: live }),
      );
    return changes.length === 0 ? [] : [`${objectKey(desired)}: ${changes.join(", ")}`];
  });
  if (harmful.length === 0) return contested;
  return [
    ...contested,
    {
      reason: "ObjectConflict",
      message:
        "Kubernetes changes what the controller applies, so the cluster may not work as it should. " +
        `${harmful.join("; ")}. Exempt these objects from the admission webhook or policy that does this.`,
    },
  ];
}
