import type { KubernetesObject, V1ManagedFieldsEntry } from "@kubernetes/client-node";
import type { Step } from "./subset.ts";

/**
 * Owned fields in the format of metadata.managedFields. "f:name" is a field, "k:{…}" a list element by key, "v:…" a
 * list element by value, and "." the object itself. A field without inner fields is owned as a whole.
 */
export type Owned = Readonly<Record<string, unknown>>;

/**
 * The managers that own the field at `steps`. A manager that changes a field takes over its ownership. Admission
 * webhooks and API server defaults are not managers: the fields they change still belong to the sender of the request.
 */
export function ownersOf({ metadata }: KubernetesObject, steps: readonly Step[]): readonly V1ManagedFieldsEntry[] {
  return (metadata?.managedFields ?? []).filter(
    ({ subresource, fieldsV1 }) => subresource !== "status" && owns(fieldsV1 as Owned | undefined, steps),
  );
}

function owns(fields: Owned | undefined, steps: readonly Step[]): boolean {
  let owned = fields;
  if (owned === undefined) return false;
  for (const step of steps) {
    if (Object.keys(owned).length === 0) return true;
    owned = typeof step === "string" ? (owned[`f:${step}`] as Owned | undefined) : elementIn(owned, step.element);
    if (owned === undefined) return false;
  }
  return true;
}

/** The owned fields of a list element, which managedFields identifies by its key fields. */
function elementIn(owned: Owned, element: unknown): Owned | undefined {
  const key = Object.keys(owned).find((one) => one.startsWith("k:") && hasKey(element, one.slice(2)));
  return key === undefined ? undefined : (owned[key] as Owned);
}

/**
 * Whether a list element matches a key from managedFields, such as `{"port":80,"protocol":"TCP"}`. A field that the
 * element omits has its default value, which is assumed to match.
 */
export function hasKey(element: unknown, key: string): boolean {
  const fields = (element ?? {}) as Readonly<Record<string, unknown>>;
  return Object.entries(JSON.parse(key) as object).every(([field, is]) => (fields[field] ?? is) === is);
}
