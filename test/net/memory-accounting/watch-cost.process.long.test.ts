import { on, once } from "node:events";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { writeWatchRequest } from "../../../src/api/client-protocol.ts";
import { readReply } from "../../../src/api/replies.ts";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../../src/base/codec/byte-writer.ts";
import type { KeyRange } from "../../../src/store/key-range.ts";
import { collectGarbage } from "../../../src/server/process/process-memory.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { GrpcClient } from "../../harness/etcd/grpc-client.ts";
import { untilHealthy } from "../../etcd/until-healthy.ts";
import { metric } from "../../harness/process/http.ts";
import { SeparateMembers } from "../../harness/process/separate-members.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";
import { clientSocket } from "../../support/client-socket.ts";

const WATCHES = 3_000;
const AT_ONCE = 100;

function usedBytes(): number {
  // The second collection waits until the first one has freed its buffers.
  for (const _ of [1, 2]) collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** It keeps nothing for a watch, because the client shares its heap with the member. */
type OpenWatches = (ranges: KeyRange[]) => Promise<void>;

function overGrpc(client: GrpcClient): OpenWatches {
  const stream = client.open("Watch/Watch");
  return async (ranges) => {
    for (const { start, end } of ranges) stream.send({ create_request: { key: start, range_end: end } });
    for (const _ of ranges) await stream.next();
  };
}

async function overWebSocket(url: string): Promise<OpenWatches> {
  const socket = clientSocket(url);
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  let [sent, begun] = [0, 0];
  return async (ranges) => {
    const writer = new ByteWriter();
    for (const range of ranges) writeWatchRequest(writer, ++sent, { ...range, from: null, previous: false });
    socket.send(writer.finish());
    for await (const [message] of on(socket, "message")) {
      const reader = new ByteReader(message as Buffer);
      while (reader.remaining > 0) if (readReply(reader).type === "watching") begun += 1;
      if (begun === sent) return;
    }
  };
}

it.each(["gRPC", "a WebSocket"])("a watch over %s is charged at least what it takes, and less than twice that", (api) =>
  SeparateMembers.use(async ({ directory }) => {
    const addresses = { listen: "127.0.0.1:0", etcdListen: "127.0.0.1:0" };
    const node = await startNode({ name: "a", data: join(directory, "a"), logLevel: "silent", ...addresses });
    try {
      await bootstrapAlone(node);
      const url = node.service.status().etcd ?? "";
      await untilHealthy(url);
      const client = new GrpcClient(url);
      onTestFinished(() => client.close());
      const open = api === "gRPC" ? overGrpc(client) : await overWebSocket(node.url);
      const costs = async (name: string, keyBytes: number): Promise<number> => {
        const [charged, used] = [await metric(node.url, "synod_client_kept_bytes"), usedBytes()];
        for (let number = 0; number < WATCHES; number += AT_ONCE) {
          const keys = Array.from({ length: AT_ONCE }, (_, index) => `${name}${number + index}`.padEnd(keyBytes - 1));
          await open(keys.map((key) => ({ start: Buffer.from(`${key}a`), end: Buffer.from(`${key}b`) })));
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
  }),
);
