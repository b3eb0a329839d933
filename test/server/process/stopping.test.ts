import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Member } from "../../../src/engine/member/member.ts";
import { handOver } from "../../../src/engine/member/graceful-shutdown.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { Transport } from "../../../src/engine/transport/transport.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";
import { put } from "../../store/helpers.ts";
import { bootstrapAlone } from "../../support/bootstrap-alone.ts";

async function start(name = "one") {
  const fileSystem = new SimulatedDisk().fileSystem();
  const storage = { segmentBytes: 16_384 };
  const node = await startNode({
    name,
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

it("a process that stops during a bootstrap leaves no member running on its closed directory", async () => {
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

it("a leader hands over before its process stops", async () => {
  const nodes = [(await start("one")).node, (await start("two")).node];
  const voters = nodes.map(({ service, url }) => {
    const { id, name } = service.identity();
    return { id, name, address: new URL(url).host };
  });
  const configuration = { voters, learners: [], removed: [] };
  const record = { cluster: "c".repeat(32), origin: bootstrappedAt(0), configuration, configurationSlot: slot(0) };
  for (const { service } of nodes) await service.bootstrap(record, service.identity().id);
  await expect.poll(() => nodes.every(({ service }) => service.health().ready)).toBe(true);
  const leader = nodes.find(({ service }) => service.member?.leads);
  const other = nodes.find((node) => node !== leader);
  const successor = other?.service.member as Member;
  // Stop the successor only after the check. If it has not yet seen the link close, it hands the leadership back.
  onTestFinished(() => other?.stop());
  await leader?.stop();
  // Without a handover, one of two voters gets no pre-vote once the other has gone, so it never campaigns.
  expect(successor.core.ballot.memberId).toBe(successor.self);
});

it("a process that stops completes the write that its member has accepted", async () => {
  const { node, bootstrap } = await start();
  await bootstrap();
  await expect.poll(() => node.service.health().ready).toBe(true);
  const outcome = new Promise((resolve) => node.service.member?.writes.submit(put("key", "value"), resolve));
  await node.stop();
  expect(await outcome).toMatchObject({ type: "written" });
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
