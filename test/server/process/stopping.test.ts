import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Member } from "../../../src/engine/member/member.ts";
import { handOver } from "../../../src/engine/member/shutdown.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { Transport } from "../../../src/engine/transport/transport.ts";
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
  expect(await Promise.race([handOver(node.service.member as Member), setImmediate("waits")])).toBeUndefined();
  await node.stop();
});

it.each(["while", "after"])("a start creates no second member %s a bootstrap creates the first", async (when) => {
  const { node, bootstrap } = await start();
  const { service } = node;
  const first = bootstrap();
  if (when === "after") await first;
  // The record is saved a few microtasks before its member exists.
  for (let turns = 0; service.identity().cluster === null && turns < 10_000; turns++) await Promise.resolve();
  expect([service.identity().cluster !== null, service.member !== null]).toEqual([true, when === "after"]);
  const transports = vi.spyOn(Transport.prototype, "start");
  onTestFinished(() => transports.mockRestore());
  await Promise.all([first, service.beginIfBootstrapped()]);
  await node.stop();
  expect(transports).toHaveBeenCalledTimes(when === "after" ? 0 : 1);
});
