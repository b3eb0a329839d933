import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { LogReport } from "../../../../src/engine/member/peers/log-report.ts";
import { MAX_EPOCHS } from "../../../../src/engine/member/apply/log-outline.ts";
import { encodePeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import { IDLE_PROGRESS_SAVED_MS, PROGRESS_SAVED_MS } from "../../../../src/engine/member/sweeper.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { put } from "../../../store/helpers.ts";
import { ForkCluster, type Host } from "./cluster.ts";
import { EMPTY_LOG_REPORT } from "./report.ts";

const A_IS_OUT = ["forked", "ready !1", "ready !1"];

async function bootstrapped(size = 3) {
  const cluster = new ForkCluster(size);
  await cluster.start(...cluster.hosts);
  const [a, b, c, d, e] = cluster.hosts as [Host, Host, Host, Host, Host];
  await cluster.write(a, "common");
  await cluster.passes(600);
  return { cluster, a, b, c, d, e };
}

/** A and B acknowledge writes while C is down. B's directory then goes back in time. Only A still runs. */
async function rolledBack({ leader = "a" as "a" | "b", writes = 11, restMs = 600 } = {}) {
  const all = await bootstrapped();
  const { cluster, b, c } = all;
  await cluster.elect(all[leader]);
  c.kill();
  const copy = b.copy();
  await cluster.passes(IDLE_PROGRESS_SAVED_MS);
  await cluster.write(all[leader], "lost", writes);
  await cluster.passes(restMs);
  b.kill();
  b.disk = copy;
  return all;
}

async function restart(cluster: ForkCluster, ...hosts: Host[]): Promise<void> {
  for (const host of hosts) host.kill();
  await cluster.start(...hosts);
}

function tell({ member }: Host, from: Host, report: Partial<LogReport>): void {
  member.receive(
    from.member.self,
    encodePeerMessage({ ...EMPTY_LOG_REPORT, name: String(from.number), ...report }, STORE.results),
  );
}

describe.each(["a", "b"] as const)("B went back in time after %s had led, and B and C went on", (leader) => {
  it.each([
    ["they chose only a barrier", 0],
    ["A is ahead", 3],
    ["A is level", 10],
    ["A is behind their snapshots", 150],
  ])("A serves no read and keeps its writes when %s", async (_, writes) => {
    const { cluster, a, b, c } = await rolledBack({ leader });
    a.kill();
    await cluster.start(b, c);
    await cluster.write(c, "new", writes);
    await cluster.passes(600);
    if (writes > 100) await restart(cluster, b, c);
    await a.start();
    expect(c.member.core.status().snapshotSlot > a.member.core.status().lastSlot).toBe(writes > 100);
    expect(await cluster.answer((done) => a.member.read(done))).toBe("SYNOD_ERR_FORKED");
    await cluster.passes(3_000);
    expect(cluster.verdicts).toEqual(A_IS_OUT);
    expect([a.has("lost10"), a.has("new0"), b.has("lost10"), c.has("lost10")]).toEqual([true, false, false, false]);
    await cluster.write(b, "later");
  });

  it.each([false, true])("A keeps a write that it holds only as a vote (it reaches only C: %s)", async (onlyC) => {
    const { cluster, a, b, c } = await rolledBack({ leader, writes: 1, restMs: 0 });
    a.kill();
    await cluster.start(b, c);
    await cluster.write(c, "new", 50);
    await cluster.passes(PROGRESS_SAVED_MS);
    await restart(cluster, b, c);
    if (onlyC) cluster.cut(a, b);
    await cluster.start(a);
    await cluster.passes(2_000);
    expect(cluster.verdicts).toEqual(A_IS_OUT);
    expect(a.has("new0")).toBe(false);
  });

  it("A is found when a partition ends", async () => {
    const { cluster, a, b, c } = await rolledBack({ leader });
    cluster.cut(a, b, c);
    await cluster.start(b, c);
    await cluster.write(c, "new");
    cluster.network.heal();
    await cluster.passes(4_000);
    expect(cluster.verdicts).toEqual(A_IS_OUT);
  });
});

it.each([false, true])("only B is fenced if nothing conflicts (A reaches only C: %s)", async (onlyC) => {
  const { cluster, a, b, c } = await rolledBack();
  if (onlyC) cluster.cut(a, b);
  await restart(cluster, a, c);
  await cluster.start(b);
  expect(cluster.verdicts).toEqual(["ready", "copied", "ready"]);
  expect(c.has("lost10")).toBe(true);
});

it("a fork is found although B used the same ballot on both sides", async () => {
  const { cluster, a, b, c } = await bootstrapped();
  const leadWith = async (other: Host, prefix: string, writes: number) => {
    const copy = other.copy();
    const own = b.copy();
    await cluster.start(b, other);
    for (let tries = 0; tries < 20 && !b.member.leads; tries++) {
      for (const host of [b, other]) host.kill();
      [b.disk, other.disk] = [own, copy];
      [b.disk, other.disk] = [b.copy(), other.copy()];
      await cluster.start(b, other);
    }
    await cluster.write(b, prefix, writes);
    await cluster.passes(600);
    const { ballot } = b.member.core.status();
    for (const host of [b, other]) host.kill();
    return { ballot, own };
  };
  for (const host of cluster.hosts) host.kill();
  const first = await leadWith(a, "lost", 3);
  b.disk = first.own;
  expect((await leadWith(c, "new", 150)).ballot).toEqual(first.ballot);
  await cluster.start(b, c);
  await cluster.start(a);
  await cluster.passes(2_000);
  expect(cluster.verdicts).toEqual(A_IS_OUT);
});

it("both sides wait while neither has a quorum, and the alarm then lasts until it is cleared", async () => {
  const { cluster, a, b, c } = await rolledBack();
  a.kill();
  await cluster.start(b, c);
  b.kill();
  await cluster.start(a);
  await cluster.passes(4_000);
  expect([a, c].map(({ member }) => [member.problem, member.forks.length])).toEqual([
    ["forked", 1],
    ["forked", 1],
  ]);
  await cluster.start(b);
  await cluster.passes(4_000);
  await cluster.write(b, "snapshot", 150);
  await restart(cluster, b, c);
  expect(cluster.verdicts).toEqual(A_IS_OUT);
  const fork = { id: a.member.self, name: "1" };
  b.member.writes.submit(encodeCommand({ type: "setForkAlarm", fork, raised: false }), () => {});
  await cluster.passes(3_000);
  expect(cluster.verdicts).toEqual(["forked", "ready", "ready"]);
});

describe("a copy from before the cluster grew has a quorum of its own", () => {
  /**
   * The last initial member goes back in time. The initial members between the first and the last have missed the
   * growth.
   */
  async function grown(initialMembers: number) {
    const cluster = new ForkCluster(initialMembers + 2, initialMembers);
    const [old, added] = [cluster.hosts.slice(0, initialMembers), cluster.hosts.slice(initialMembers)];
    const [first, last] = [old[0], old.at(-1)] as [Host, Host];
    await cluster.start(...old);
    await cluster.elect(first);
    for (const host of old.slice(1, -1)) host.kill();
    const copy = last.copy();
    for (const host of added) await cluster.add(first, host);
    await cluster.write(first, "grown");
    await cluster.passes(PROGRESS_SAVED_MS);
    for (const host of cluster.hosts) if (host.reachable) host.kill();
    last.disk = copy;
    await cluster.start(...old.slice(-2));
    await cluster.write(last, "stale");
    return { cluster, hosts: cluster.hosts as [Host, Host, Host, Host, Host] };
  }

  it.each([0, 5_000])("a single-member cluster gives way, when the others start %i ms apart", async (apartMs) => {
    const { cluster, hosts } = await grown(1);
    const [a, b, c] = hosts;
    await b.start();
    await cluster.passes(apartMs);
    await cluster.start(c);
    await cluster.passes(4_000);
    expect(cluster.verdicts).toEqual(A_IS_OUT);
    expect([a.has("stale0"), b.has("grown0")]).toEqual([true, true]);
  });

  it("two of three initial members give way to three of five members", async () => {
    const { cluster, hosts } = await grown(3);
    const [a, b, c, d, e] = hosts;
    await cluster.start(a, d, e);
    await cluster.passes(6_000);
    expect(c.member.status.fence?.kind).toBe("forked");
    expect(await cluster.answer((done) => b.member.read(done))).toMatch("SYNOD_ERR_");
    expect(a.member.forks).toHaveLength(2);
    await cluster.write(a, "later");
  });
});

it("A keeps its writes although the others have forgotten its epoch", async () => {
  const { cluster, a, b, c } = await rolledBack({ restMs: PROGRESS_SAVED_MS });
  a.kill();
  await cluster.start(b, c);
  for (let round = 0; round < MAX_EPOCHS + 30; round++) await cluster.elect(round % 2 === 0 ? b : c);
  await cluster.write(b, "snapshot", 150);
  await restart(cluster, b, c);
  await cluster.start(a);
  await cluster.passes(2_000);
  expect(cluster.verdicts).toEqual(A_IS_OUT);
  expect(a.has("lost10")).toBe(true);
});

it("two of five members keep their side", async () => {
  const { cluster, a, b, c, d, e } = await bootstrapped(5);
  await cluster.elect(a);
  for (const host of [d, e]) host.kill();
  const copy = c.copy();
  await cluster.write(a, "lost", 5);
  await cluster.passes(PROGRESS_SAVED_MS);
  for (const host of [a, b, c]) host.kill();
  c.disk = copy;
  await cluster.start(c, d, e);
  await cluster.start(a, b);
  await cluster.passes(2_000);
  expect(cluster.verdicts).toEqual(["forked", "forked", "ready !1 !2", "ready !1 !2", "ready !1 !2"]);
});

it.each(["a", "b"] as const)(
  "a state that differs on the same log is a fork, even when idle (%s leads)",
  async (leader) => {
    const all = await bootstrapped();
    const { cluster, a, b } = all;
    await cluster.elect(all[leader]);
    a.member.state.apply(a.member.appliedSlot, put("only here", "v"));
    await cluster.write(b, "next");
    await cluster.passes(6_000);
    expect(cluster.verdicts).toEqual(A_IS_OUT);
    expect(a.has("only here")).toBe(true);
  },
);

it("a false claim of a fork and of a quorum does not stop the real quorum", async () => {
  const { cluster, a, b, c } = await bootstrapped();
  await cluster.elect(b);
  const lie = encodePeerMessage({ ...EMPTY_LOG_REPORT, name: "1", differsAt: slot(1), alarmed: true }, STORE.results);
  for (let round = 0; round < 40; round++) {
    for (const host of [b, c]) host.receive(a.number, lie);
    await cluster.write(c, "served");
    await cluster.passes(200);
  }
  expect(cluster.verdicts).toEqual(A_IS_OUT);
});

it.each([2, MAX_EPOCHS + 2])(
  "an honest member with an overruled vote catches up after %i elections",
  async (elections) => {
    const { cluster, a, b, c } = await bootstrapped();
    await cluster.elect(a);
    cluster.cut(a, b, c);
    a.member.writes.submit(put("never chosen", "v"), () => {});
    await cluster.passes(2_000);
    for (let round = 0; round < elections; round++) await cluster.elect(round % 2 === 0 ? b : c);
    await cluster.write(b, "new", 150);
    cluster.network.heal();
    await restart(cluster, a);
    await cluster.passes(2_000);
    expect(cluster.verdicts).toEqual(["ready", "ready", "ready"]);
    expect([a.has("new149"), a.has("never chosen")]).toEqual([true, false]);
  },
);

it("corruption does not make one side of a fork disposable", async () => {
  const { cluster, a, b, c } = await rolledBack();
  a.kill();
  await cluster.start(b, c);
  await a.start();
  await cluster.passes(100);
  a.member.fence({ kind: "corrupt", reason: "a bit has flipped" });
  expect(a.member.status.fence?.kind).toBe("forked");
});

it.each([0, 0.2, 0.4, 0.6, 0.8, 1, 100])(
  "no log is spliced if A links %d ms after B or C began to campaign",
  async (afterMs) => {
    const { cluster, a, b, c } = await rolledBack();
    cluster.cut(a, b, c);
    for (const host of [b, c]) await host.start();
    const { round } = c.member.core.status().ballot;
    await cluster.passes(5_000, () => [b, c].some(({ member }) => member.core.status().ballot.round > round));
    await cluster.passes(afterMs);
    cluster.linkAtOnce(a, c);
    await cluster.passes(20);
    const foundAtOnce = c.member.forks;
    await cluster.passes(5_000);
    expect(c.member.forks).toEqual(foundAtOnce);
    expect(a.has("lost10")).toBe(true);
    if (afterMs === 0) expect(cluster.verdicts).toEqual(["ready", "copied", "ready"]);
    expect([c.has("lost10"), c.member.forks.length]).toEqual(c.has("lost0") ? [true, 0] : [false, 1]);
  },
);

it("a member that chooses past a peer's report finds the fork without another report", async () => {
  const { cluster, a, b, c } = await rolledBack();
  cluster.cut(a, b);
  a.filter = () => null;
  c.filter = (message) => (message.type === "logReport" ? { ...message, boots: [] } : null);
  await cluster.start(c);
  expect(c.member.forks).toEqual([]);
  c.filter = (message, from) => (from === a.number ? null : message);
  await cluster.start(b);
  expect(c.member.forks).toMatchObject([{ name: "1" }]);
});

it("members report each election at once", async () => {
  const { cluster, a, b, c } = await bootstrapped();
  let reported: unknown;
  a.filter = (message) => {
    if (message.type === "logReport") reported = message.epochs.at(-1)?.origin;
    return message;
  };
  await cluster.elect(a);
  for (const host of [b, c, b]) {
    await cluster.elect(host);
    expect(reported).toEqual(host.member.core.status().ballot);
  }
});

it("A protects its overruled vote without the help of its peers", async () => {
  const { cluster, a, b, c } = await rolledBack({ leader: "b", writes: 1, restMs: 0 });
  a.kill();
  await cluster.start(b, c);
  await cluster.write(c, "new", 50);
  for (const host of [b, c]) host.filter = (message, from) => (from === a.number ? null : message);
  await cluster.start(a);
  expect(a.member.problem).toBe("forked");
});

it("the state of a peer that is always ahead is compared too", async () => {
  const { cluster, a, b } = await bootstrapped();
  await cluster.elect(b);
  b.filter = (message) => (message.type === "logReport" ? null : message);
  const reportAhead = () => tell(b, a, { applied: { slot: slot(b.member.appliedSlot + 1), checksum: 1 } });
  reportAhead();
  await cluster.write(b, "next");
  reportAhead();
  expect(b.member.forks).toMatchObject([{ name: "1" }]);
});

it("a voter counts for the alarm only once it has passed the slot of the fork", async () => {
  const { cluster, a, b } = await bootstrapped();
  await cluster.elect(b);
  a.filter = () => null;
  tell(b, a, { differsAt: slot(b.member.appliedSlot + 1) });
  await cluster.passes(3_000);
  expect(b.member.state.forks).toEqual([]);
  await cluster.write(b, "past");
  await cluster.passes(3_000);
  expect(b.member.state.forks).toMatchObject([{ name: "1" }]);
});

it("a fork does not fence at once, outlasts its link, and ends when the peer agrees", async () => {
  const { cluster, a, b, c } = await bootstrapped();
  c.kill();
  b.filter = () => null;
  tell(b, a, { differsAt: slot(1), alarmed: true });
  await cluster.passes(990);
  a.kill();
  await cluster.passes(3_000);
  expect(b.member.problem).toBe("forked");
  b.filter = (message) => message;
  await cluster.start(a);
  await cluster.start(c);
  expect(cluster.verdicts).toEqual(["ready", "ready", "ready"]);
});

it("the docs name the time within which a copy can escape", () => {
  const page = readFileSync(new URL("../../../../docs/explanation/forks.md", import.meta.url), "utf8");
  expect(page).toContain(`within about ${PROGRESS_SAVED_MS / 1_000} s`);
  expect(page).toContain(`${IDLE_PROGRESS_SAVED_MS / 1_000} s if`);
});
