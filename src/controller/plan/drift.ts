import type { KubernetesObject } from "@kubernetes/client-node";
import { describeDifference } from "../manifests/describe-difference.ts";
import { objectKey } from "../manifests/desired-objects.ts";
import { MANAGER } from "../manifests/labels.ts";
import { ownersOf } from "../manifests/managed-fields.ts";
import { type Difference, differences } from "../manifests/subset.ts";
import { DESIRED_ANNOTATION } from "../resource/names.ts";
import type { Reason } from "./step.ts";

/** How a live object differs from the desired one, grouped by remedy. */
export interface Drift {
  /** Applying the desired object removes these differences. */
  readonly curable: readonly Difference[];
  /**
   * Differences that the API server introduces on every apply, because an admission webhook mutates the object or a
   * feature is disabled. Applying again would change nothing.
   */
  readonly imposed: readonly Difference[];
}

export function driftOf(desired: KubernetesObject, live: KubernetesObject): Drift {
  const curable: Difference[] = [];
  const imposed: Difference[] = [];
  const current = appliedFingerprintOf(live) === appliedFingerprintOf(desired);
  for (const difference of differences(desired, live)) {
    const owners = ownersOf(live, difference.steps);
    const ours = owners.some(({ manager, operation }) => manager === MANAGER && operation === "Apply");
    const dropped = appliedFingerprintOf(live) === undefined && difference.path.startsWith("metadata.annotations");
    if (ours && (current || dropped)) imposed.push(difference);
    else curable.push(difference);
  }
  return { curable, imposed };
}

/** The fingerprint of the desired state that the controller last applied. */
export function appliedFingerprintOf({ metadata }: KubernetesObject): string | undefined {
  return metadata?.annotations?.[DESIRED_ANNOTATION];
}

/** Fields of the StatefulSet that administrators may change: registries, resources and the size of volumes. */
const HARMLESS = ["template", "volumeClaimTemplates"];

/**
 * Whether a difference from the desired object can break the cluster. NetworkPolicies are exempt, because
 * administrators may add rules. If those cut the members off, the missing leader is reported instead.
 */
function isHarmful({ kind }: KubernetesObject, { steps: [first, second] }: Difference): boolean {
  return first === "spec" && kind !== "NetworkPolicy" && !HARMLESS.includes(String(second));
}

/**
 * Reports drift that needs human intervention. `drifts` pairs each desired object with the drift of its live object.
 */
export function problemsOfDrift(
  drifts: readonly { readonly desired: KubernetesObject; readonly drift: Drift }[],
): readonly Reason[] {
  const harmful = drifts.flatMap(({ desired, drift }) => {
    const changes = drift.imposed
      .filter((difference) => isHarmful(desired, difference))
      .map(({ live, desired: applied, ...difference }) =>
        describeDifference({ ...difference, live: applied, desired: live }),
      );
    return changes.length === 0 ? [] : [`${objectKey(desired)}: ${changes.join(", ")}`];
  });
  if (harmful.length === 0) return [];
  return [
    {
      reason: "ObjectConflict",
      message:
        "Kubernetes changes what the controller applies, so the cluster may not work as it should. " +
        `${harmful.join("; ")}. Exempt these objects from the admission webhook or policy that does this.`,
    },
  ];
}
