import type { KubernetesObject } from "@kubernetes/client-node";
import { readFile } from "node:fs/promises";
import { SynodError } from "../../base/errors/synod-error.ts";
import { VERSION_LABEL } from "../resource/names.ts";
import { GROUP, PLURAL } from "../resource/paxos-cluster.ts";
import { type Job, poll } from "./poll.ts";

const CRD = { kind: "CustomResourceDefinition", name: `${PLURAL}.${GROUP}` } as const;

/**
 * At an installation, Helm 4 would overwrite a newer CRD. A second owner turns that into a conflict. Helm prints only
 * the owner's name, so the name says what to do.
 */
const FIELD_MANAGER = "another version of synod: install with --skip-crds";

/** Reads JSON, because the client library's YAML parser renames fields such as `default`. */
export async function readCrd(path: string): Promise<KubernetesObject> {
  try {
    const crd: KubernetesObject | null = JSON.parse(await readFile(path, "utf8"));
    if (crd?.metadata?.name !== CRD.name) throw new Error(`it does not contain the CRD ${CRD.name}.`);
    return crd;
  } catch (error) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read ${path}: ${(error as Error).message}`);
  }
}

/** Replaces the installed CRD unless that is newer. All releases share it, and an older one would drop their fields. */
export function upgradeCrd(job: Job, crd: KubernetesObject): Promise<void> {
  return poll(job, async () => {
    const live = await job.client.get(CRD);
    // Argo CD runs this job before it installs the CRD.
    if (live === null || isNewer(live, crd)) return null;
    // Another release may upgrade the CRD at the same time.
    const metadata = { ...crd.metadata, resourceVersion: live.metadata?.resourceVersion ?? "" };
    await job.client.apply({ ...crd, metadata }, { fieldManager: FIELD_MANAGER });
    return null;
  });
}

function isNewer(a: KubernetesObject, b: KubernetesObject): boolean {
  return sortKey(a).localeCompare(sortKey(b), "en", { numeric: true }) > 0;
}

/** A release sorts after its prereleases. */
function sortKey({ metadata }: KubernetesObject): string {
  const version = metadata?.labels?.[VERSION_LABEL] ?? "0";
  return version.includes("-") ? version.replace("-", " prerelease ") : `${version} release`;
}
