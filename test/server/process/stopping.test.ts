import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { startNode } from "../../../src/server/process/start.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

async function start() {
  const fileSystem = new SimulatedDisk().fileSystem();
  const storage = { segmentBytes: 16_384 };
  const node = await startNode({
    name: "one",
    data: "/data",
    listen: "127.0.0.1:0",
    logLevel: "silent",
    fileSystem,
    storage,
  });
  return { node, bootstrap: () => bootstrapAlone(node) };
}

it("a process that is stopping refuses a bootstrap", async () => {
  const { node, bootstrap } = await start();
  const stopped = node.stop();
  await expect(bootstrap()).rejects.toMatchObject({ code: "SYNOD_ERR_STOPPING" });
  await stopped;
});

it("a process that stops during a bootstrap leaves no member running on its closed folder", async () => {
  const { node, bootstrap } = await start();
  await Promise.all([bootstrap(), node.stop()]);
  expect(node.service.health().reason).toMatch(/shutting down/);
});

it("a leader without another voter does not wait for a successor", async () => {
  const { node, bootstrap } = await start();
  await bootstrap();
  await expect.poll(() => node.service.health().ready).toBe(true);
  expect(await Promise.race([node.service.handOver(), setImmediate("waits")])).toBeUndefined();
  await node.stop();
});
