import { expect, it } from "vitest";
import { LogTail } from "../../../src/server/service/log-tail.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import type { Position } from "../../../src/store/position.ts";
import { SlowCluster } from "../../engine/member/slow-cluster.ts";
import { put } from "../../store/helpers.ts";

const positionOf = ({ state: { slot, revision, checksum } }: StoreMember): Position => ({ slot, revision, checksum });

it("continues only a position of its own log, and for two readers at a time", async () => {
  const cluster = await SlowCluster.start("rtt=2");
  const { leader } = cluster;
  const [tail, after] = [new LogTail(leader), positionOf(leader)];
  await cluster.write(leader, put("k", "v"));
  for (const other of [{ checksum: after.checksum + 1 }, { revision: after.revision + 1 }, { slot: after.slot + 99 }])
    expect(await tail.read({ ...after, ...other })).toMatchObject({ outcome: "forked", entries: [] });
  const served = { value: { outcome: "complete", to: positionOf(leader) } };
  const reads = await Promise.allSettled([after, after, after].map((position) => tail.read(position)));
  expect(reads).toMatchObject([served, served, { reason: { code: "SYNOD_ERR_BUSY" } }]);
});

it("continues a position from before a restart of all members", async () => {
  const cluster = await SlowCluster.start("rtt=2");
  await cluster.write(cluster.leader, put("k", "archived"));
  const after = positionOf(cluster.leader);
  await cluster.write(cluster.leader, put("k", "new"));
  await cluster.pass(1_000);
  const to = positionOf(cluster.leader);
  for (const start of cluster.members.map((member) => cluster.kill(member))) start();
  await cluster.until(() => cluster.members.some(({ leads }) => leads));
  const read = new LogTail(cluster.leader).read(after);
  await cluster.pass(100);
  expect(await read).toMatchObject({ outcome: "complete", to, entries: [to] });
});

it("reports a gap, not a fork, for the slots that a received snapshot has skipped", async () => {
  const cluster = await SlowCluster.start("rtt=2", { snapshotBytes: 200_000 });
  const { leader, followers } = cluster;
  const restart = cluster.kill(followers[0]);
  await cluster.write(leader, put("k", "v"));
  const skipped = positionOf(leader);
  for (let count = 0; count < 8; count++) await cluster.write(leader, put("k", "v".repeat(100_000)));
  // After a restart, the others no longer have the old log in memory.
  await cluster.pass(1_000);
  const others = cluster.members.map((member) => cluster.kill(member));
  restart();
  await cluster.until(() => cluster.members.length === 1);
  const [member] = cluster.followers;
  const tail = new LogTail(member);
  for (const start of others) start();
  await cluster.until(() => member.state.revision === leader.state.revision);
  expect(await tail.read(skipped)).toEqual({ outcome: "gap", to: positionOf(member), entries: [] });
});
