import { describe, expect, it } from "vitest";
import { RIGHT, running, totalOf, WRONG } from "./sums.ts";

describe.for(Object.entries(WRONG))("code with another %s", ([, wrong]) => {
  it.for([1, 3])("is refused by %i members that crash 300 ms after a command", async (size) => {
    const { cluster, a, add, deploy, totals } = await running(size);
    // Leave only the next command to replay.
    for (const host of cluster.hosts) await deploy(host, RIGHT);
    await add(a, 1);
    await cluster.passes(300);
    for (const host of cluster.hosts) Object.assign(host, { machine: wrong }).kill();
    await cluster.start(...cluster.hosts);
    expect(cluster.verdicts).toEqual(Array(size).fill("disk"));
    for (const host of cluster.hosts) await deploy(host, RIGHT);
    await cluster.passes(2_000);
    expect([cluster.verdicts, totals()]).toEqual([Array(size).fill("ready"), Array(size).fill(101)]);
  });
});

it("a rollback may replay to another state, once a peer has contradicted the first", async () => {
  const { cluster, a, b, c, add, deploy } = await running();
  await deploy(c, WRONG.result);
  b.kill();
  await add(a, 1);
  await cluster.passes(3_000);
  await deploy(c, RIGHT, "kill");
  await cluster.passes(3_000);
  expect([a, c].map((host) => [host.member.problem, totalOf(host)])).toEqual([a, c].map(() => [null, 101]));
});

it("the progress file is saved at most five times a second under load, and not for that at rest", async () => {
  const { cluster, a, add } = await running(1);
  let saves = 0;
  a.disk.fail = ({ kind, path }) => (kind === "rename" && path.includes("progress") && saves++, false);
  for (const untilMs = cluster.world.nowMs + 2_000; cluster.world.nowMs < untilMs; await cluster.passes(10))
    await add(a, 1);
  expect(saves).toBeGreaterThan(5);
  expect(saves).toBeLessThanOrEqual(10);
  await cluster.passes(20_000);
  saves = 0;
  await cluster.passes(60_000);
  // Each entry that only advances log time costs two periodic saves.
  expect(saves).toBeLessThanOrEqual(4);
});
