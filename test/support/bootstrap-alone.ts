import { slot } from "../../src/paxos/ids.ts";
import type { startNode } from "../../src/etcd/process/start-node.ts";
import { bootstrappedAt } from "../../src/engine/storage/directory/origin.ts";

/** Makes a member in this process the only voter of a new cluster. */
export function bootstrapAlone({
  service,
  url,
}: Pick<Awaited<ReturnType<typeof startNode>>, "service" | "url">): Promise<unknown> {
  const { id, name } = service.identity();
  const configuration = { voters: [{ id, name, address: new URL(url).host }], learners: [], removed: [] };
  return service.bootstrap(
    { cluster: "c".repeat(32), origin: bootstrappedAt(0), configuration, configurationSlot: slot(0) },
    id,
  );
}
