// The access rules of a restored backup belong to the data, which outlives a PaxosCluster and its status. So the
// members' Secret, which stays with the volumes, has a copy of `status.restoredAccess`.
import { parseAccessFile } from "../../security/access/access-file.ts";
import type { Observed } from "../plan/observed.ts";
import type { AccessRuleSpec, PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";

const COPY_FILE = "restored-access.json";

/** The copy for the members' Secret. It is empty if the cluster has no such rules. */
export function copyRestoredAccess({ status }: PaxosCluster): Files {
  return { [COPY_FILE]: status?.restoredAccess === undefined ? "" : JSON.stringify(status.restoredAccess) };
}

/** Gives a new PaxosCluster the restored rules of the volumes that it finds. Its first status then records them. */
export function inheritRestoredAccess(
  cluster: PaxosCluster,
  claims: Observed["claims"],
  keyFiles: Files,
): PaxosCluster {
  const copy = keyFiles[COPY_FILE];
  const isNew = cluster.status?.observedGeneration === undefined;
  if (!copy || !isNew || claims.every(({ terminating }) => terminating)) return cluster;
  return { ...cluster, status: { ...cluster.status, restoredAccess: readCopy(copy) } };
}

/** A damaged copy grants nothing, because the default rules would open the data. */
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
