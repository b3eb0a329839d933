import { describe, expect, it, vi } from "vitest";
import { SnapshotTaker } from "../../../../src/engine/member/snapshots/snapshot-taker.ts";
import { resultOf } from "../../../../src/replica/apply.ts";
import { encode } from "../../../../src/replica/state/encoding.ts";
import { SEED } from "../../../harness/seed.ts";
import { randomRestarts } from "./random-restarts.ts";
import { ALL_READY, code, ENDS, NEXT, RIGHT, running, snapshotsOf, totalOf, WRONG } from "./sums.ts";

describe("one member", () => {
  it.for(Object.entries(WRONG))(
    "keeps its state through a clean stop, if new code has another %s",
    async ([, next]) => {
      const { cluster, a, add, deploy, totals } = await running(1);
      await add(a, 1);
      await deploy(a, next);
      expect([cluster.verdicts, totals()]).toEqual([["ready"], [101]]);
    },
  );

  it.for(Object.entries(WRONG))("refuses a replay with another %s, and keeps nothing of it", async ([, next]) => {
    const { cluster, a, deploy, totals } = await running(1);
    await deploy(a, next, "kill");
    expect(a.member.status.fence?.reason).toContain("Start the code that ran last");
    await deploy(a, RIGHT);
    await deploy(a, next);
    expect([cluster.verdicts, totals()]).toEqual([["ready"], [100]]);
  });

  it("needs no old branch once the version has risen, although the first snapshot fails", async () => {
    const { cluster, a, deploy, totals } = await running(1);
    a.disk.fail = ({ path }) => path.includes(".snap");
    await deploy(a, NEXT);
    expect([a.member.state.version, snapshotsOf(a)]).toEqual([2, []]);
    a.disk.fail = () => false;
    await cluster.passes(3_000);
    await deploy(a, WRONG.state, "kill");
    expect([cluster.verdicts, totals()]).toEqual([["ready"], [100]]);
  });
});

describe.for(Object.entries(WRONG))("code with another %s", ([, wrong]) => {
  const cases = ENDS.flatMap((end) =>
    ["leader", "follower"].flatMap((role) => [100, 1_500, 8_000].map((ms) => ({ end, role, ms }))),
  );

  it.for(cases)("is rolled back with a $end of the $role after $ms ms", async ({ end, role, ms }) => {
    const { cluster, a, c, add, deploy, totals } = await running();
    await deploy(c, wrong);
    if (role === "leader") await cluster.elect(c);
    await add(a, 1);
    await cluster.passes(ms);
    await deploy(c, RIGHT, end);
    await cluster.passes(6_000);
    expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [101, 101, 101]]);
  });

  it("takes the majority's state after a crash, in place of its own replay", async () => {
    const { cluster, c, deploy, totals } = await running();
    await deploy(c, wrong, "kill");
    await cluster.passes(4_000);
    expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [100, 100, 100]]);
  });

  it("cannot rewrite the past by crashing into all members", async () => {
    const { cluster, deploy, totals } = await running();
    for (const host of cluster.hosts) Object.assign(host, { machine: wrong }).kill();
    await cluster.start(...cluster.hosts);
    expect(cluster.verdicts).toEqual(["disk", "disk", "disk"]);
    for (const host of cluster.hosts) await deploy(host, RIGHT);
    expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [100, 100, 100]]);
  });
});

describe("a member that differs for the second time", () => {
  it("raises the alarm, answers nothing, does not lead, and writes no snapshot, but votes", async () => {
    const { cluster, a, b, c, add, outvote } = await running();
    await outvote(c);
    const snapshots = snapshotsOf(c);
    expect(cluster.verdicts).toEqual(["ready !3", "ready !3", "diverged !3"]);
    expect(await add(c, 1)).toBe("SYNOD_ERR_DIVERGED");
    expect(await cluster.answer((done) => c.member.read(done))).toBe("SYNOD_ERR_DIVERGED");
    expect(c.member.status.refusal?.code).toBe("SYNOD_ERR_DIVERGED");
    a.member.transferLeadership(c.member.self);
    await cluster.passes(3_000, () => c.member.leads);
    cluster.cut(a, b);
    b.filter = (message) => (message.type === "paxos" && message.message.type === "preVoteReply" ? null : message);
    a.kill();
    await cluster.passes(3_000, () => c.member.leads);
    expect(c.member.leads).toBe(false);
    b.filter = (message) => message;
    for (let count = 0; count < 200; count++) await add(b, 1);
    expect(totalOf(b)).toBe(302);
    await c.stop();
    expect(snapshotsOf(c)).toEqual(snapshots);
  });

  it("fences itself before its log fills the disk", async () => {
    const { cluster, c, outvote } = await running();
    await outvote(c);
    vi.spyOn(SnapshotTaker.prototype, "isOverdue", "get").mockReturnValueOnce(true);
    await cluster.passes(900_000, () => c.member.status.fence !== null);
    expect(cluster.verdicts).toEqual(["ready !3", "ready !3", "disk"]);
  });

  it("sends no snapshot", async () => {
    const { cluster, c, outvote, a } = await running();
    await outvote(c);
    const sent = new Set<string>();
    a.filter = (message) => (sent.add(message.type), message);
    const request = { type: "snapshotRequest", minSlot: 1, slot: 0, offset: 0, length: 0 };
    c.filter = (message) => (message.type === "ping" ? (request as typeof message & typeof request) : message);
    await cluster.passes(12_000);
    expect(sent).not.toContain("snapshotChunk");
  });

  it("keeps the version from rising, until it has the right code", async () => {
    const { cluster, a, b, c, deploy, outvote, totals } = await running();
    await outvote(c);
    for (const host of [a, b]) await deploy(host, NEXT);
    await cluster.passes(5_000);
    await deploy(a, RIGHT);
    for (const host of [c, a]) await deploy(host, NEXT);
    await cluster.passes(2_000);
    expect([cluster.verdicts, totals(), c.member.state.version]).toEqual([ALL_READY, [102, 102, 102], 2]);
  });
});

it("a leader that differs gives no result once it knows, and steps down", async () => {
  const { cluster, a, b, c, add, deploy } = await running();
  await deploy(c, WRONG.result);
  await cluster.elect(c);
  const results: unknown[] = [];
  for (const untilMs = cluster.world.nowMs + 3_000; cluster.world.nowMs < untilMs; await cluster.passes(20)) {
    const outcome = await add(a, 1);
    if (c.member.problem === "diverged" && typeof outcome !== "string") results.push(resultOf(outcome.outcome));
  }
  expect([new Set(results), a.member.leads || b.member.leads]).toEqual([new Set([1]), true]);
});

it("the right leader keeps its ballot while a follower differs", async () => {
  const { a, c, outvote } = await running();
  const { ballot } = a.member.core.status();
  await outvote(c);
  expect(a.member.core.status().ballot).toEqual(ballot);
});

it.for(["a rollback", "the third member"])("two that differ serve nothing and take nothing, until %s", async (cure) => {
  const { cluster, a, b, c, add, deploy } = await running();
  await deploy(c, WRONG.state);
  b.kill();
  await add(a, 1);
  await cluster.passes(20_000);
  const seen = () => [a, c].map((host) => `${host.member.problem} ${totalOf(host)}`);
  expect(seen()).toEqual(["diverged 101", "diverged 102"]);
  await (cure === "a rollback" ? deploy(c, RIGHT) : cluster.start(b));
  await cluster.passes(8_000);
  expect(seen()).toEqual(["null 101", "null 101"]);
});

it("a leader that may have diverged gives no result, and the alarm rises if the third member cannot decide", async () => {
  const { cluster, a, b, c, add, deploy } = await running();
  await deploy(c, WRONG.result);
  for (const host of [a, c])
    host.filter = (message, from) => (from === b.number && message.type === "state" ? null : message);
  await add(a, 1);
  await cluster.passes(2_000);
  expect([a.member.leads, await add(b, 1)]).toEqual([true, "SYNOD_ERR_OUTCOME_UNKNOWN"]);
  await cluster.passes(6_000);
  expect(cluster.verdicts[2]).toBe("diverged !1 !3");
});

it("a member repairs its state while the leader takes snapshots faster than they are confirmed", async () => {
  const { cluster, a, c, add, deploy } = await running();
  await deploy(
    c,
    code((state, by) => ((state.total += by), by && 7)),
  );
  await add(a, 1);
  for (let count = 0; count < 1_400; count++) await add(a, 0).then(() => cluster.passes(5));
  expect(cluster.verdicts).toEqual(ALL_READY);
});

it("a member takes no snapshot that only the leader vouches for", async () => {
  const { cluster, a, c, add, deploy } = await running();
  await deploy(c, WRONG.result);
  await add(a, 1);
  await cluster.passes(300);
  const confirmedThrough = a.member.appliedSlot + 1;
  a.filter = (message) => (message.type === "state" && message.slot > confirmedThrough ? null : message);
  await cluster.passes(12_000);
  expect([snapshotsOf(a).length, totalOf(c)]).toEqual([1, 102]);
});

it("a rollback repairs a second member that was updated in spite of the alarm", async () => {
  const { cluster, a, b, c, add, deploy, outvote, totals } = await running();
  await outvote(c);
  await deploy(b, WRONG.result);
  await add(a, 1);
  await cluster.passes(5_000);
  for (const host of [b, c]) await deploy(host, RIGHT);
  expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [103, 103, 103]]);
});

it("wrong code on a majority wins", async () => {
  const { cluster, a, b, c, add, deploy, totals } = await running();
  for (const host of [b, c]) await deploy(host, WRONG.state);
  await add(a, 1);
  await cluster.passes(8_000);
  expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [102, 102, 102]]);
});

it("a member whose log differs is a fork, although the ballots agree", async () => {
  const { cluster, a, c, add } = await running();
  const [five, six] = [5, 6].map((by) => Buffer.from(encode(by + 0.123, "command"))) as [Buffer, Buffer];
  const receive = c.receive.bind(c);
  c.receive = (from, sent) => {
    const bytes = Buffer.from(sent);
    if (bytes.includes(five)) six.copy(bytes, bytes.indexOf(five));
    receive(from, bytes);
  };
  await add(a, 5.123);
  await cluster.passes(12_000);
  expect([c.member.status.fence?.kind, totalOf(c)]).toEqual(["forked", 106.123]);
});

it.for([42, 1_444, SEED, SEED + 1, SEED + 2])(
  "wrong code on a minority loses nothing through random restarts, SYNOD_SEED=%i",
  (seed) => randomRestarts(seed),
);
