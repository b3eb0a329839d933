import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { SynodError } from "../../base/errors/synod-error.ts";
import { isPlainObject } from "../../base/input/checks.ts";

const RECORD_PREFIX = "applied.synod.dev/";

type Fields = Readonly<Record<string, unknown>>;

/**
 * The merge patch that completes Helm's change of a PaxosCluster, or null if it is complete. `spec` is the chart's, as
 * JSON.
 *
 * Helm 3 compares a custom resource only with the last successful release, and never with the live object. So it keeps
 * the values of a failed upgrade, and it changes nothing when it adopts a kept cluster. The chart records each spec in
 * an annotation that is named after its hash. Helm leaves a stale record in just these cases.
 */
export function missedChanges(annotations: Readonly<Record<string, string>>, spec: string): object | null {
  const current = RECORD_PREFIX + createHash("sha256").update(spec).digest("hex").slice(0, 12);
  const stale = Object.entries(annotations).filter(([name]) => name.startsWith(RECORD_PREFIX) && name !== current);
  if (stale.length === 0) return null;
  const earlier = stale.map(([name, json]) => parseSpec(`The annotation ${name}`, json));
  return {
    metadata: { annotations: { ...Object.fromEntries(stale.map(([name]) => [name, null])), [current]: spec } },
    spec: mergePatch(earlier, parseSpec("The spec", spec)),
  };
}

/** Turns each of the earlier objects into the wanted one. It leaves the other fields to whoever changed them. */
function mergePatch(earlier: readonly Fields[], wanted: Fields): Fields {
  const names = new Set([...earlier, wanted].flatMap((fields) => Object.keys(fields)));
  const changes = [...names].flatMap((name) => {
    const value = wanted[name];
    const before = earlier.map((fields) => fields[name]);
    if (before.every((old) => isDeepStrictEqual(old, value))) return [];
    const objects = before.map((old) => (isPlainObject(old) ? old : {}));
    return [[name, isPlainObject(value) ? mergePatch(objects, value) : (value ?? null)]];
  });
  return Object.fromEntries(changes);
}

function parseSpec(what: string, json: string): Fields {
  try {
    return { ...JSON.parse(json) };
  } catch {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${what} is not JSON.`);
  }
}
