import type { KubernetesObject } from "@kubernetes/client-node";
import { DESIRED_ANNOTATION } from "../resource/names.ts";

/** The FNV-1a prime, and the initial values of the two 32-bit lanes. The first lane uses the standard offset basis. */
const PRIME = 0x01000193;
const LANES = [0x811c9dc5, 0x9dc5811c] as const;

/**
 * A short hash of a JSON value: two lanes of FNV-1a. It detects changes, but is not collision-resistant against an
 * attacker.
 */
export function fingerprint(value: unknown): string {
  const text = JSON.stringify(value);
  return LANES.map((start) => {
    let hash = start;
    for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), PRIME) >>> 0;
    return hash.toString(16).padStart(8, "0");
  }).join("");
}

/** The object with a fingerprint of its desired state as an annotation. */
export function withFingerprint<T extends KubernetesObject>(object: T): T {
  const { metadata } = object;
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata?.annotations, [DESIRED_ANNOTATION]: fingerprint(object) } },
  };
}
