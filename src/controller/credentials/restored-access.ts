// Access rules belong to the data, which outlives a PaxosCluster and its status. So the members' Secret, which stays
// with the volumes, has a copy of them.
import { parseAccessFile } from "../../security/access/access-file.ts";
import type { Observed } from "../plan/observed.ts";
import { clientRules, declaredAccess } from "../resource/access.ts";
import type { AccessRuleSpec, PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";

const COPY_FILE = "restored-access.json";

/** The entry of the members' Secret that keeps the access rules in force; empty if those are the defaults. */
export function copyRestoredAccess(cluster: PaxosCluster): Files {
  return { [COPY_FILE]: declaredAccess(cluster) === undefined ? "" : JSON.stringify(clientRules(cluster)) };
}

/** Gives a recreated PaxosCluster the rules from the members' Secret, unless it has its own, or its volumes are new. */
export function inheritRestoredAccess(
  cluster: PaxosCluster,
  claims: Observed["claims"],
  keyFiles: Files,
): PaxosCluster {
  const copy = keyFiles[COPY_FILE];
  const isNew = cluster.status?.observedGeneration === undefined;
  // Keep the rules for a stopped cluster without claims, because the user may yet restore its volumes from snapshots.
  const isStopped = cluster.spec.replicas === 0 || cluster.spec.paused === true;
  const getsNewVolumes = !isStopped && claims.every(({ terminating }) => terminating);
  if (!copy || !isNew || getsNewVolumes || cluster.spec.security?.access !== undefined) return cluster;
  return { ...cluster, status: { ...cluster.status, restoredAccess: readCopy(copy) } };
}

/** Parses the copied rules. A corrupt copy grants nothing, because the default rules could expose the data. */
function readCopy(copy: string): readonly AccessRuleSpec[] {
  try {
    return rulesOnKubernetes(JSON.parse(copy));
  } catch {
    return [];
  }
}

/** Validates the access rules of a backup, and returns those that apply on Kubernetes. Throws if they are invalid. */
export function rulesOnKubernetes(rules: unknown): readonly AccessRuleSpec[] {
  const file = parseAccessFile(JSON.stringify({ clients: "Require", rules }));
  // Drop the rules for static tokens, which clusters on Kubernetes do not have.
  return file.rules.filter((rule) => !("token" in rule));
}
