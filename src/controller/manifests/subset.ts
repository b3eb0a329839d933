import { sameQuantity } from "./quantity.ts";
import { isPlainObject } from "../../base/input/checks.ts";

/** Lists that server-side apply merges by a key field, so that others may add elements. */
const KEYED_LISTS: Readonly<Record<string, string>> = {
  containers: "name",
  env: "name",
  volumes: "name",
  imagePullSecrets: "name",
  volumeMounts: "mountPath",
  ownerReferences: "uid",
};
/** Maps of quantities, which the API server may return in another notation. */
const QUANTITY_MAPS = new Set(["requests", "limits"]);

/** Maps that must match exactly, because an extra label changes what a selector matches. */
const CLOSED_MAPS = new Set(["selector", "matchLabels", "nodeSelector"]);

/** One segment of a field path: a field name, or a list element with the label that identifies it. */
export type Step = string | { readonly element: unknown; readonly label: string };

/** One field whose live value is not the desired one. */
export interface Difference {
  /** Such as spec.template.spec.containers[synod].image. */
  readonly path: string;
  readonly steps: readonly Step[];
  /** Undefined if the field does not exist. */
  readonly live: unknown;
  readonly desired: unknown;
}

/**
 * The desired fields that are missing or different in the live object, in their order. Additional fields belong to the
 * API server or to another manager. Lists are compared by position, except those that server-side apply merges by a
 * key. An empty object or list equals a missing one, because the API server drops some of them.
 */
export function differences(desired: unknown, live: unknown): Generator<Difference, void> {
  return compare(desired, live, "", []);
}

/** `field` is the name of the field that holds the value, or of the list that contains it. */
function* compare(desired: unknown, live: unknown, field: string, steps: readonly Step[]): Generator<Difference, void> {
  if (desired === undefined || desired === null) return;
  if (Array.isArray(desired)) yield* compareList(desired, live, field, steps);
  else if (typeof desired === "object") yield* compareFields(desired, live, field, steps);
  else if (desired !== live) yield difference(steps, live, desired);
}

function* compareFields(
  desired: object,
  live: unknown,
  field: string,
  steps: readonly Step[],
): Generator<Difference, void> {
  const entries = Object.entries(desired).filter(([, value]) => value !== undefined && value !== null);
  if (!isPlainObject(live)) {
    if (entries.length > 0 || (live !== undefined && live !== null)) yield difference(steps, live, desired);
    return;
  }
  if (CLOSED_MAPS.has(field) && Object.keys(live).some((name) => !(name in desired)))
    return yield difference(steps, live, desired);
  for (const [name, value] of entries) {
    const inner = [...steps, name];
    if (!QUANTITY_MAPS.has(field)) yield* compare(value, live[name], name, inner);
    else if (!sameQuantity(value, live[name])) yield difference(inner, live[name], value);
  }
}

function* compareList(
  desired: readonly unknown[],
  live: unknown,
  field: string,
  steps: readonly Step[],
): Generator<Difference, void> {
  const key = KEYED_LISTS[field];
  if (!Array.isArray(live)) {
    if (desired.length > 0 || (live !== undefined && live !== null)) yield difference(steps, live, desired);
  } else if (key !== undefined) {
    for (const element of desired) yield* compareElement(element, live, key, steps);
  } else if (desired.length !== live.length) {
    yield difference(steps, live, desired);
  } else {
    for (const [at, element] of desired.entries())
      yield* compare(element, live[at], field, [...steps, { element, label: String(at) }]);
  }
}

/**
 * Compares an item of a list in the desired manifest with the item in Kubernetes whose field `key` has the same value.
 * If several have it, one match is enough.
 */
function* compareElement(
  element: unknown,
  live: readonly unknown[],
  key: string,
  steps: readonly Step[],
): Generator<Difference, void> {
  const value = isPlainObject(element) ? element[key] : undefined;
  const inner = [...steps, { element, label: String(value) }];
  const alike = isPlainObject(element) ? live.filter((other) => isPlainObject(other) && other[key] === value) : [];
  if (alike.length === 0) yield difference(inner, undefined, element);
  else if (alike.every((other) => compare(element, other, "", inner).next().done !== true))
    yield* compare(element, alike[0], "", inner);
}

function difference(steps: readonly Step[], live: unknown, desired: unknown): Difference {
  const path = steps.reduce<string>(
    (outer, step) => (typeof step === "string" ? fieldPath(outer, step) : `${outer}[${step.label}]`),
    "",
  );
  return { path, steps, live, desired };
}

/** Field names with dots or slashes, such as those of annotations, are put in brackets. */
export function fieldPath(path: string, name: string): string {
  if (!/^\w+$/.test(name)) return `${path}[${name}]`;
  return path === "" ? name : `${path}.${name}`;
}
