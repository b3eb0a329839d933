import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { GrpcClient } from "../../../tools/harness/etcd/grpc-client.ts";
import { untilHealthy } from "../../etcd/until-healthy.ts";
import { metric } from "../../../tools/harness/process/http.ts";
import { SeparateMembers } from "../../../tools/harness/process/separate-members.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

const WATCHES = 3_000;

function usedBytes(): number {
  // The second collection waits until the first one has freed its buffers.
  for (const _ of [1, 2]) collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

// A watch on the etcd port has the most objects.
it("the ledger charges at least what a watch really takes, and less than twice that", () =>
  SeparateMembers.use(async ({ folder }) => {
    const addresses = { listen: "127.0.0.1:0", etcdListen: "127.0.0.1:0" };
    const node = await startNode({ name: "a", data: join(folder, "a"), logLevel: "silent", ...addresses });
    try {
      await bootstrapAlone(node);
      const url = node.service.status().etcd ?? "";
      await untilHealthy(url);
      const client = new GrpcClient(url);
      onTestFinished(() => client.close());
      const stream = client.open("Watch/Watch");
      const costs = async (name: string, keyBytes: number): Promise<number> => {
        const [charged, used] = [await metric(node.url, "synod_client_kept_bytes"), usedBytes()];
        for (let number = 0; number < WATCHES; number++) {
          const key = `${name}${number}`.padEnd(keyBytes - 1);
          stream.send({ create_request: { key: Buffer.from(`${key}a`), range_end: Buffer.from(`${key}b`) } });
          if (number % 100 === 99) for (let answer = 0; answer < 100; answer++) await stream.next();
        }
        await client.call("KV/Put", { key: Buffer.from(name) });
        const real = usedBytes() - used;
        return real / ((await metric(node.url, "synod_client_kept_bytes")) - charged);
      };
      await costs("warm up", 16);
      for (const ratio of [await costs("short", 16), await costs("long", 1_000)]) {
        expect(ratio).toBeGreaterThan(0.5);
        expect(ratio).toBeLessThanOrEqual(1);
      }
    } finally {
      await node.stop();
    }
  }));
