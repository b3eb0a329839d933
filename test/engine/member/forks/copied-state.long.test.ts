import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MemberSnapshots } from "../../../../src/engine/member/snapshots/member-snapshots.ts";
import { peerCodec } from "../../../../src/engine/member/peers/peer-codec.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { Host } from "./cluster.ts";
import { ALL_READY, ENDS, RIGHT, running, snapshotsOf, totalOf, WRONG } from "./sums.ts";

/** Members drop the log below their snapshots, as they do when it takes too much space. So others must copy those. */
function keepNoLog(): void {
  const spy = vi.spyOn(MemberSnapshots.prototype, "keepLogForVoters").mockImplementation(() => {});
  onTestFinished(() => spy.mockRestore());
}

describe.for(Object.entries(WRONG))("while c is down, a runs one command with another %s", ([, wrong]) => {
  /** Leaves all members stopped. The snapshots of a and b differ, and they have not compared them. */
  async function stopped() {
    const all = await running();
    const { a, b, c, add, deploy } = all;
    await c.stop();
    await deploy(a, wrong);
    for (const host of [a, b]) host.filter = (message) => (message.type === "state" ? null : message);
    await add(b, 1);
    await all.cluster.passes(200);
    for (const host of [a, b]) await host.stop();
    for (const host of [a, b]) Object.assign(host, { machine: RIGHT, filter: c.filter });
    return all;
  }

  it("c replays the log that a has kept, and the right state wins", async () => {
    const { cluster, a, b, c, totals } = await stopped();
    for (const host of [a, c, b]) await cluster.start(host).then(() => cluster.passes(3_000));
    await cluster.passes(10_000);
    expect([cluster.verdicts, totals()]).toEqual([ALL_READY, [101, 101, 101]]);
  });

  it.for(["no restart", ...ENDS, "the loss of its progress file"] as const)(
    "c's copy of a does not outvote b, after %s",
    async (end) => {
      keepNoLog();
      const { cluster, a, b, c, deploy } = await stopped();
      await cluster.start(a, c);
      await cluster.passes(5_000);
      expect(c.member.state.checksum).toBe(a.member.state.checksum);
      if (end === "the loss of its progress file") {
        await c.stop();
        c.disk.corrupt("data/progress.json", Uint8Array.of(0), 0);
        await cluster.start(c);
      } else if (end !== "no restart") await deploy(c, RIGHT, end);
      await cluster.start(b);
      await cluster.passes(20_000);
      expect([cluster.hosts.map(({ member }) => member.problem), totalOf(b)]).toEqual([Array(3).fill("diverged"), 101]);
    },
  );
});

const progressOf = ({ disk }: Host): string => Buffer.from(disk.contents("data/progress.json")).toString();
const isCopy = (host: Host): boolean => progressOf(host).includes("copiedSlot");

it("a copy does not count although its slot is confirmed, until the comparison of its data", async () => {
  keepNoLog();
  const { cluster, a, b, c, add, deploy } = await running();
  await c.stop();
  await deploy(a, WRONG.state);
  await add(b, 1);
  await cluster.passes(200);
  // Members compare their checksums when a link opens. So far, these cover only the results, which agree.
  cluster.cut(a, b);
  cluster.linkAtOnce(a, b);
  // `linkAtOnce` has restored all mocks.
  keepNoLog();
  await cluster.passes(100);
  await b.stop();
  await a.stop();
  const { confirmed } = JSON.parse(progressOf(a)) as { confirmed: { slot: number } };
  expect(snapshotsOf(a)).toEqual([`data/snapshots/${confirmed.slot}.snap`]);
  a.machine = RIGHT;
  await cluster.start(a, c);
  await cluster.passes(5_000);
  expect([totalOf(a), totalOf(c), isCopy(c)]).toEqual([102, 102, true]);
  await cluster.start(b);
  await cluster.passes(20_000);
  expect([a.member.problem, c.member.problem, totalOf(b)]).toEqual(["diverged", "diverged", 101]);
});

it.for(["the log", "a snapshot"])("a member catches up from %s and serves, while one of three is down", async (way) => {
  if (way === "a snapshot") keepNoLog();
  const { cluster, a, b, c, add, deploy, totals } = await running();
  await c.stop();
  await add(a, 1);
  await deploy(a, RIGHT);
  await b.stop();
  await cluster.start(c);
  await add(c, 1);
  await cluster.passes(20_000);
  expect([c.member.problem, totalOf(c), isCopy(c)]).toEqual([null, 102, way === "a snapshot"]);
  await cluster.start(b);
  await cluster.passes(10_000);
  expect([cluster.verdicts, totals(), cluster.hosts.filter(isCopy)]).toEqual([ALL_READY, [102, 102, 102], []]);
});

it("a member stores no snapshot of a peer until it can mark it as a copy", async () => {
  keepNoLog();
  const { cluster, a, b, c, add, deploy } = await running();
  await c.stop();
  await add(a, 1);
  for (const host of [a, b]) await deploy(host, RIGHT);
  c.disk.fail = ({ path }) => path.includes("progress");
  await cluster.start(c);
  expect(totalOf(c)).toBe(100);
  c.disk.fail = () => false;
  await cluster.passes(5_000);
  expect(totalOf(c)).toBe(101);
});

it.for(["each after a comparison", "before any comparison"])(
  "all members are replaced in turn, %s, and the new ones outvote wrong code",
  async (when) => {
    const { cluster, add, deploy } = await running(3, 3);
    const [old, fresh] = [cluster.hosts.slice(0, 3), cluster.hosts.slice(3) as [Host, Host, Host]];
    const { filter } = fresh[0];
    for (const host of old) await deploy(host, RIGHT);
    await cluster.passes(5_000);
    if (when === "before any comparison")
      for (const host of cluster.hosts) host.filter = (message) => (message.type === "state" ? null : message);
    for (const [index, host] of fresh.entries()) {
      const [leaving, via] = [old[index] as Host, old[index + 1] ?? fresh[0]];
      await leaving.stop();
      await cluster.passes(2_000);
      await add(via, 1);
      await cluster.add(via, host, leaving);
      expect(host.member.applier.positions.loadedSlot).toBeGreaterThan(0);
    }
    for (const host of fresh) host.filter = filter;
    await cluster.passes(10_000);
    expect(fresh.filter(isCopy)).toEqual([]);
    await deploy(fresh[2], WRONG.state);
    await add(fresh[0], 1);
    await cluster.passes(10_000);
    expect(fresh.map((host) => [host.member.problem, totalOf(host)])).toEqual(fresh.map(() => [null, 104]));
  },
);

it("the report of a copy differs from other reports only by a last byte", () => {
  const { encode, decode } = peerCodec(RIGHT);
  const at = { slot: slot(1), checksum: 2 };
  const report = { type: "state", ...at, confirmed: at, standing: "sound", asks: false } as const;
  const [plain, copy] = [encode(report, 1), encode({ ...report, isCopy: true }, 1)];
  expect([[...copy], decode(plain, 1), decode(copy, 1)]).toEqual([[...plain, 1], report, { ...report, isCopy: true }]);
});
