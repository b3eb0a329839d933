import type { NodeOptions } from "../../server/process/start.ts";
import type { Given } from "./given.ts";
import { parseUrl } from "./urls.ts";

/** How the member founds or finds its cluster. */
export function clusterOptions(given: Given, name: string): Partial<NodeOptions> {
  const own = given.list("initial-advertise-peer-urls")?.[0] ?? "http://localhost:2380";
  const peers = (given.list("initial-cluster") ?? [`${name}=${own}`]).map((entry) =>
    entry.replace(/(?<==).*/, (url) => parseUrl("initial-cluster", url).address),
  );
  return { peers: peers.join(), existing: given.text("initial-cluster-state") === "existing" };
}
