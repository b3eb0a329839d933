// The access rules of a restored backup belong to the data, which outlives a PaxosCluster and its status. So the
// members' Secret, which stays with the volumes, has a copy of them.
import { parseAccessFile } from "../../security/access/access-file.ts";
import type { Observed } from "../plan/observed.ts";
import { clientRules } from "../resource/access.ts";
import type { AccessRuleSpec, PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";

const COPY_FILE = "restored-access.json";

/**
 * The file with the copy, which is empty unless the cluster has restored rules. If the spec overrides them, the copy
 * holds the spec's rules, so that a revoked permission cannot come back.
 */
export function copyRestoredAccess(cluster: PaxosCluster): Files {
  return { [COPY_FILE]: cluster.status?.restoredAccess === undefined ? "" : JSON.stringify(clientRules(cluster)) };
}

/** Gives a new PaxosCluster the copied rules, unless it starts on new volumes. Its first status then records them. */
export function inheritRestoredAccess(
  cluster: PaxosCluster,
  claims: Observed["claims"],
  keyFiles: Files,
): PaxosCluster {
  const copy = keyFiles[COPY_FILE];
  const isNew = cluster.status?.observedGeneration === undefined;
  // A stopped cluster can still get the old volumes, for example from snapshots.
  const isStopped = cluster.spec.replicas === 0 || cluster.spec.paused === true;
  const getsNewVolumes = !isStopped && claims.every(({ terminating }) => terminating);
  if (!copy || !isNew || getsNewVolumes) return cluster;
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

/** Checks the access rules of a backup. */
export function rulesOnKubernetes(rules: unknown): readonly AccessRuleSpec[] {
  const file = parseAccessFile(JSON.stringify({ clients: "Require", rules }));
  // Clusters on Kubernetes have no static tokens.
  return file.rules.filter((rule) => !("token" in rule));
}
