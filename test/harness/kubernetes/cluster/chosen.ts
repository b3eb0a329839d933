import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { kindCluster } from "./kind.ts";
import type { KubernetesCluster } from "./kubernetes-cluster.ts";
import { toolCluster } from "./tool.ts";

function choose(setting: string): KubernetesCluster {
  if (setting === "kind") return kindCluster;
  if (existsSync(setting)) return toolCluster(resolve(setting));
  throw new Error(`SYNOD_E2E_CLUSTER is "${setting}". Set it to "kind", or to the path of a tool that runs a cluster.`);
}

/** The Kubernetes that the tests run on. */
export const kubernetesCluster = choose(process.env["SYNOD_E2E_CLUSTER"] ?? "kind");
