import { describe, expect, it } from "vitest";
import { MAX_UNSYNCED_BYTES } from "../../../../src/engine/member/health/member-health.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeValue } from "../../../../src/paxos/value.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { put } from "../../../store/helpers.ts";
import { LEADER, LoneMember } from "../lone-member.ts";
import { healthOf, memberOf, HealthCluster } from "./health-cluster.ts";
import type { StoreComputer } from "../../../../src/simulation/simulator/store-program.ts";

const READY = { live: true, ready: true, reason: "ok" };
const STALLED = { live: false, ready: false, reason: "its disk does not respond" };
const unready = (reason: RegExp): object => ({ live: true, ready: false, reason: expect.stringMatching(reason) });
const idOf = (computer: StoreComputer) => memberIdOf(computer.number);

/** An idle cluster in which the disk of one member has hung for ten seconds. */
async function withHungDisk(size: number, learners = 0) {
  const cluster = new HealthCluster(size, learners);
  const [leader, ...others] = await cluster.elect();
  const [healthy] = others;
  const sick = others.at(-1) as StoreComputer;
  cluster.syncMs.set(sick, Infinity);
  await cluster.pass(10_000);
  return { cluster, leader, healthy, sick, others };
}

describe("a follower whose sync never returns", () => {
  it("is found within 10 s in an idle cluster, and returns with its disk", async () => {
    const { cluster, leader, healthy, sick } = await withHungDisk(3);
    expect([leader, healthy, sick].map(healthOf)).toEqual([READY, READY, STALLED]);
    expect([leader, healthy].map((computer) => memberOf(computer).isLive(idOf(sick)))).toEqual([false, false]);
    expect(await cluster.put(leader)).toBe("ok");
    cluster.syncMs.clear();
    await cluster.pass(3_000);
    expect(healthOf(sick)).toEqual(READY);
    expect(memberOf(leader).isLive(idOf(sick))).toBe(true);
    expect(memberOf(sick).state.revision).toBe(memberOf(leader).state.revision);
    healthy.kill();
    expect(await cluster.put(sick)).toBe("ok");
  });

  it("sends its clients elsewhere", async () => {
    const { cluster, sick } = await withHungDisk(3);
    const codes = [
      await cluster.put(sick),
      await cluster.outcome(sick, (member, done) => member.read(done)),
      await cluster.outcome(sick, (member, done) => done(member.status.refusal)),
    ];
    expect(codes).toEqual(Array(3).fill("SYNOD_ERR_DISK_STALLED"));
  });

  it("buffers neither entries nor messages", async () => {
    const { cluster, leader, sick } = await withHungDisk(3);
    const { lastSlot } = memberOf(sick).core.status();
    for (let count = 0; count < 20; count++) expect(await cluster.put(leader)).toBe("ok");
    await cluster.pass(20_000);
    expect(memberOf(sick).core.status().lastSlot).toBe(lastSlot);
    expect(memberOf(sick).queues()["heldMessages"]).toBeLessThanOrEqual(16);
  });

  it("is not asked to lead", async () => {
    const { cluster, leader, sick } = await withHungDisk(3);
    const request = { type: "transfer", target: idOf(sick) } as const;
    const outcome = await cluster.outcome(leader, (member, done) => member.requestMembers(request, done));
    expect(outcome).toBe("SYNOD_ERR_NO_SUCCESSOR");
  });
});

it("a member stores no more entries while too many bytes wait for its disk", async () => {
  const ballot = { round: 1, memberId: LEADER };
  const values = [encodeValue({ kind: "commands", origin: ballot, commands: [put("k", "v")] })];
  const message = { type: "accept", ballot, firstSlot: slot(1), values, chosenThrough: slot(0) } as const;
  const lone = new LoneMember();
  lone.stats = { ...lone.stats, waitingBytes: MAX_UNSYNCED_BYTES.value };
  await lone.receive({ type: "paxos", message });
  expect(lone.member.core.status().lastSlot).toBe(0);
  lone.stats = { ...lone.stats, waitingBytes: MAX_UNSYNCED_BYTES.value - 1 };
  await lone.receive({ type: "paxos", message });
  expect(lone.member.core.status().lastSlot).toBe(1);
});

describe("a membership change", () => {
  it("cannot remove the healthy follower while the other is not live, but can remove the sick one", async () => {
    const { cluster, leader, healthy, sick } = await withHungDisk(3);
    for (const voter of [healthy, leader])
      expect(await cluster.change(leader, { type: "remove", memberId: idOf(voter) })).toBe("SYNOD_ERR_NO_LIVE_QUORUM");
    expect(await cluster.change(leader, { type: "remove", memberId: idOf(sick) })).toBe("ok");
    expect(await cluster.put(leader)).toBe("ok");
  });

  it("cannot promote a learner that is not live", async () => {
    const { cluster, leader, sick } = await withHungDisk(4, 1);
    const promote = { type: "promote", memberId: idOf(sick), replaces: null } as const;
    expect(await cluster.change(leader, promote)).toBe("SYNOD_ERR_LEARNER_LAGS");
    cluster.syncMs.clear();
    await cluster.pass(1_000);
    expect(healthOf(sick)).toEqual(unready(/learner/));
    expect(await cluster.change(leader, promote)).toBe("ok");
  });

  it("can replace the sick voter", async () => {
    const cluster = new HealthCluster(4, 1);
    const [leader, sick, , learner] = await cluster.elect();
    cluster.syncMs.set(sick, Infinity);
    await cluster.pass(10_000);
    const memberId = idOf(learner as StoreComputer);
    expect(await cluster.change(leader, { type: "promote", memberId, replaces: idOf(sick) })).toBe("ok");
  });
});

describe("a leader that cannot commit", () => {
  it.each([3, 5])("is not ready, and neither are its followers (%i voters, idle)", async (size) => {
    const { cluster, leader, sick, others } = await withHungDisk(size);
    const stopped = others.slice(0, (size - 1) / 2);
    for (const computer of stopped) computer.kill();
    await cluster.pass(3_000);
    const running = cluster.computers.filter((computer) => computer !== sick && !stopped.includes(computer));
    for (const computer of running) expect(healthOf(computer)).toEqual(unready(/cannot commit/));
    cluster.syncMs.clear();
    await cluster.pass(3_000);
    for (const computer of running) expect(healthOf(computer)).toEqual(READY);
    expect(await cluster.put(leader)).toBe("ok");
  });
});

it("an entry that a member dropped while its disk hung is chosen when the disk returns", async () => {
  const { cluster, leader, healthy } = await withHungDisk(3);
  healthy.kill();
  expect(await cluster.put(leader)).not.toBe("ok");
  const { lastSlot } = memberOf(leader).core.status();
  cluster.syncMs.clear();
  await cluster.pass(10_000);
  expect(memberOf(leader).appliedSlot).toBeGreaterThanOrEqual(lastSlot);
  expect(healthOf(leader)).toEqual(READY);
});

it("a member without a leader writes no probes, because they would hide that its volume was restored", async () => {
  const cluster = new HealthCluster(3);
  const [leader, one, alone] = await cluster.elect();
  for (const computer of [leader, one]) computer.kill();
  await cluster.pass(2_000);
  const { records } = alone;
  await cluster.pass(10_000);
  expect(alone.records).toBe(records);
});

describe("a follower that is behind", () => {
  it("is not ready until it has caught up, however few slots it lacks", async () => {
    const cluster = new HealthCluster(3);
    const [leader, behind] = await cluster.elect();
    behind.kill();
    for (let count = 0; count < 20; count++) await cluster.put(leader, 200_000);
    const { revision } = memberOf(leader).state;
    cluster.latencyMs = 30;
    behind.start();
    const listed = (): boolean | undefined =>
      memberOf(leader)
        .membersView()
        .progress.find(({ memberId }) => memberId === idOf(behind))?.caughtUp;
    await cluster.pass(60_000, () => behind.member?.health().ready === true || listed() === true);
    expect([healthOf(behind), memberOf(behind).state.revision]).toEqual([READY, revision]);
  });
});

it("a leader whose news from its followers is ever older lags, and so do they", async () => {
  const cluster = new HealthCluster(3);
  const [leader] = await cluster.elect();
  for (; cluster.latencyMs < 4_000; cluster.latencyMs += 10) await cluster.pass(50);
  expect(memberOf(leader).leads).toBe(true);
  expect(cluster.computers.map((computer) => memberOf(computer).lags)).toEqual([true, true, true]);
  cluster.latencyMs = 0.2;
  await cluster.pass(15_000);
  expect(cluster.computers.map(healthOf)).toEqual([READY, READY, READY]);
});

describe("slow is not down: all members stay ready", () => {
  async function expectReadyThroughout(cluster: HealthCluster): Promise<void> {
    for (let round = 0; round < 20; round++) {
      await cluster.put(cluster.computers[round % 3] as StoreComputer);
      await cluster.pass(1_000, () => cluster.computers.some((computer) => !healthOf(computer).ready));
      expect(cluster.computers.map(healthOf)).toEqual([READY, READY, READY]);
    }
  }

  it("with syncs of 1 s and round trips of 300 ms", async () => {
    const cluster = new HealthCluster(3);
    await cluster.elect();
    for (const computer of cluster.computers) cluster.syncMs.set(computer, 1_000);
    cluster.latencyMs = 150;
    await cluster.pass(30_000, () => cluster.computers.some((computer) => !healthOf(computer).live));
    await expectReadyThroughout(cluster);
  });

  it("with full disks", async () => {
    const cluster = new HealthCluster(3);
    const [leader] = await cluster.elect();
    for (const computer of cluster.computers) computer.disk.full = true;
    for (let count = 0; count < 100 && !memberOf(leader).diskFull; count++) await cluster.put(leader, 50_000);
    await cluster.pass(3_000);
    expect(await cluster.put(leader)).toBe("SYNOD_ERR_NO_SPACE");
    await expectReadyThroughout(cluster);
  });
});

it("a follower is not ready if it hears its leader, but the leader does not hear it", async () => {
  const ballot = { round: 1, memberId: LEADER };
  const values = [encodeValue({ kind: "barrier", ballot })];
  const lone = new LoneMember();
  expect(lone.member.health()).toEqual(unready(/no leader/));
  await lone.receive({
    type: "paxos",
    message: { type: "accept", ballot, firstSlot: slot(1), values, chosenThrough: slot(0) },
  });
  expect(lone.member.health()).toEqual(unready(/new leader/));
  await lone.receive({ type: "paxos", message: { type: "heartbeat", ballot, nonce: 1, chosenThrough: slot(1) } });
  expect(lone.member.health()).toEqual(READY);
  await lone.receive({ type: "health", problem: null, behind: false, hears: false });
  expect(lone.member.health()).toEqual(unready(/do not reach the leader/));
});
