/// <reference lib="esnext.disposable" preserve="true" />
import { extname, join } from "node:path";
import { Cluster, type ClusterOptions } from "./cluster.ts";

export type { Cluster, ClusterOptions };

/** Starts a real cluster for a test, and resolves once it has a leader. */
export function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return Cluster.start(join(import.meta.dirname, `supervisor-main${extname(import.meta.filename)}`), options);
}
