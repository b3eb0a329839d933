import { describe, expect, it } from "vitest";
import type { StoreComputer } from "../../../../src/simulation/simulator/store-program.ts";
import { encodeCommand, NO_RETRY } from "../../../../src/store/commands.ts";
import { memberOf, HealthCluster } from "../health/health-cluster.ts";

const HOUR_MS = 3_600_000;
const RENEW = encodeCommand({ type: "renewLease", id: 7n });

/** Three members, with one lease. */
async function start(ttlMs: number) {
  const cluster = new HealthCluster(3);
  const [leader, ...followers] = await cluster.elect();
  const write = (command: Uint8Array) => cluster.outcome(leader, (member, done) => member.writes.submit(command, done));
  const grantedAtMs = cluster.world.nowMs;
  await write(encodeCommand({ type: "grantLease", id: 7n, ttlMs, nonce: 1, retry: NO_RETRY }));
  const hasEnded = (): boolean =>
    cluster.computers.some(
      ({ member }) =>
        member?.core.status().ready &&
        member.appliedSlot === member.core.status().lastSlot &&
        !member.state.hasDeadlines,
    );
  async function livedMs(): Promise<number> {
    await cluster.pass(2 * ttlMs, hasEnded);
    return cluster.world.nowMs - grantedAtMs;
  }
  return { cluster, leader, followers, write, hasEnded, livedMs };
}

function restart(computer: StoreComputer): void {
  computer.kill();
  computer.start();
}

function expectWithin(value: number, least: number, most: number): void {
  expect(value).toBeGreaterThanOrEqual(least);
  expect(value).toBeLessThanOrEqual(most);
}

it("a lease that is renewed in time needs no other entries", async () => {
  const { cluster, leader, write } = await start(15_000);
  await cluster.pass(10_000);
  await write(RENEW);
  const before = memberOf(leader).appliedSlot;
  for (let count = 0; count < 10; count++) await cluster.pass(5_000).then(() => write(RENEW));
  expect(memberOf(leader).appliedSlot - before).toBe(10);
});

it("readers on every member see the time that the log lacks", async () => {
  const { cluster, leader } = await start(HOUR_MS);
  const grantedAtMs = memberOf(leader).state.logTimeMs;
  await cluster.pass(30_000);
  for (const member of cluster.computers.map(memberOf)) {
    expect(member.state.logTimeMs).toBeLessThan(25_000);
    expectWithin(member.logTimeMs - grantedAtMs, 29_700, 30_010);
  }
});

describe("a lease of 100 s that nobody renews", () => {
  const TTL_MS = 100_000;

  it("ends on time", async () => {
    expectWithin(await (await start(TTL_MS)).livedMs(), TTL_MS, TTL_MS + 320);
  });

  it("gains little more than the election from each failover", async () => {
    const { cluster, livedMs } = await start(TTL_MS);
    for (let count = 0; count < 3; count++) {
      await cluster.pass(28_000);
      restart((await cluster.elect())[0]);
    }
    expectWithin(await livedMs(), TTL_MS, TTL_MS + 3 * 1_200);
  });

  it.each([2_000, 12_000])("ends although all members restart every %d ms", async (everyMs) => {
    const { cluster, hasEnded, livedMs } = await start(TTL_MS);
    while (!hasEnded() && cluster.world.nowMs < 4 * TTL_MS) {
      cluster.computers.forEach(restart);
      await cluster.pass(everyMs, hasEnded);
    }
    expectWithin(await livedMs(), TTL_MS, 3 * TTL_MS);
  });

  type Outage = (started: Awaited<ReturnType<typeof start>>) => () => void;
  const hang: Outage = ({ cluster, followers }) => {
    for (const follower of followers) cluster.syncMs.set(follower, Infinity);
    return () => cluster.syncMs.clear();
  };
  const OUTAGES: Record<string, [countedMs: number, begin: Outage]> = {
    "the followers' disks hang": [5_000, hang],
    "all disks hang": [5_000, (all) => hang({ ...all, followers: [all.leader, ...all.followers] })],
    "the followers are down": [
      1_000,
      ({ followers }) => {
        for (const follower of followers) follower.kill();
        return () => followers.forEach((follower) => follower.start());
      },
    ],
    "all members are paused": [
      250,
      ({ cluster }) => {
        for (const computer of cluster.computers) computer.pause();
        return () => cluster.computers.forEach((computer) => computer.resume());
      },
    ],
  };

  it.each(Object.entries(OUTAGES))("gains the time in which %s", async (_, [countedMs, begin]) => {
    const started = await start(TTL_MS);
    await started.cluster.pass(45_000);
    const end = begin(started);
    await started.cluster.pass(60_000);
    end();
    expectWithin((await started.livedMs()) - 60_000, TTL_MS - countedMs, TTL_MS + 3_000);
  });
});
