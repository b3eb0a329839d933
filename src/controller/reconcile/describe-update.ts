import type { KubernetesObject } from "@kubernetes/client-node";
import { describeDifference } from "../manifests/describe-difference.ts";
import { obsoleteFields } from "../manifests/obsolete-fields.ts";
import { differences } from "../manifests/subset.ts";
import { DESIRED_ANNOTATION } from "../resource/names.ts";

/**
 * An Event note is limited to 1,000 characters. At least one field is always named, then as many as fit within this
 * length.
 */
const MAX_CHARS = 700;

/**
 * Describes the fields that applying `desired` changes in the live object, such as "spec.replicas 3 → 5". Empty if no
 * field can be named.
 */
export function describeUpdate(desired: KubernetesObject, live: KubernetesObject): string {
  const changed = [...differences(desired, live)]
    .filter(({ path }) => !path.includes(DESIRED_ANNOTATION))
    .map(describeDifference);
  const removed = [...obsoleteFields(desired, live)].map((path) => `${path} removed`);
  return join([...changed, ...removed]);
}

function join([first = "", ...others]: readonly string[]): string {
  let text = first;
  for (const [index, part] of others.entries()) {
    if (text.length + part.length > MAX_CHARS) return `${text}, ${others.length - index} more`;
    text += `, ${part}`;
  }
  return text;
}
