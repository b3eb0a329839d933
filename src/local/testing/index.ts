/// <reference lib="esnext.disposable" preserve="true" />
import { extname, join } from "node:path";
import { Cluster, type ClusterOptions } from "./cluster.ts";

export type { Cluster, ClusterOptions };

/**
 * Starts a real cluster for a test, and resolves once it has a leader.
 *
 * @example
 *   await using cluster = await startCluster({ members: 3 });
 *   await cluster.kill(await cluster.leader());
 *   await cluster.client.put("still", "works");
 *
 * @throws `SYNOD_ERR_BAD_REQUEST` if an option is wrong, or this platform cannot run a member.
 */
export function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return Cluster.start(join(import.meta.dirname, `supervisor-main${extname(import.meta.filename)}`), options);
}
