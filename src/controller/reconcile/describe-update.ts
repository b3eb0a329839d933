import type { KubernetesObject } from "@kubernetes/client-node";
import { describeDifference } from "../manifests/describe-difference.ts";
import { differences, fieldPath } from "../manifests/subset.ts";
import { DESIRED_ANNOTATION } from "../resource/names.ts";
import { MANAGER } from "../manifests/labels.ts";
import { hasKey, type Owned } from "../manifests/managed-fields.ts";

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

/**
 * The paths of fields that the controller once set and that are no longer desired, so that applying `desired` removes
 * them. Only managedFields can distinguish them from fields that others added.
 */
function* obsoleteFields(desired: KubernetesObject, live: KubernetesObject): Generator<string, void> {
  for (const { manager, operation, subresource, fieldsV1 } of live.metadata?.managedFields ?? []) {
    if (manager === MANAGER && operation === "Apply" && subresource === undefined)
      yield* obsolete(fieldsV1 as Owned, desired, "");
  }
}

function* obsolete(owned: Owned, desired: unknown, path: string): Generator<string, void> {
  for (const [key, inner] of Object.entries(owned)) {
    const found = find(key, desired, path);
    if (found === null) continue;
    if (found.value === undefined) yield found.path;
    else yield* obsolete(inner as Owned, found.value, found.path);
  }
}

/** Finds the desired value for a managedFields key; null for keys that do not name a field or a keyed element. */
function find(key: string, desired: unknown, path: string): { readonly path: string; readonly value: unknown } | null {
  const name = key.slice(2);
  if (key.startsWith("f:"))
    return { path: fieldPath(path, name), value: (desired as Readonly<Record<string, unknown>> | null)?.[name] };
  if (!key.startsWith("k:")) return null;
  const value = Array.isArray(desired) ? (desired.find((element) => hasKey(element, name)) as unknown) : undefined;
  const label = Object.values(JSON.parse(name) as object).join(",");
  return { path: `${path}[${label}]`, value };
}
