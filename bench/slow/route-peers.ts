import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MAX_NODES } from "../../src/local/dev-folder.ts";
import type { LocalCluster } from "../../src/local/local-cluster.ts";
import type { SlowNetwork } from "./slow-network.ts";

/** The `peersFile` of a local cluster in `folder` whose members talk through `routePeers`. */
export function slowPeersFile(folder: string): string {
  return join(folder, "slow-peers.json");
}

/** Puts a proxy in front of each member, also of those that join later. Clients reach the members directly. */
export async function routePeers(cluster: LocalCluster, network: SlowNetwork): Promise<void> {
  const addresses: Record<string, string> = {};
  for (let number = 1; number <= MAX_NODES; number++) {
    const name = `n${number}`;
    const target = (): number =>
      Number(URL.parse(cluster.list().find((node) => node.name === name)?.url ?? "")?.port ?? 0);
    addresses[name] = `127.0.0.1:${await network.proxy(target)}`;
  }
  mkdirSync(cluster.folder, { recursive: true });
  writeFileSync(slowPeersFile(cluster.folder), JSON.stringify(addresses));
}
