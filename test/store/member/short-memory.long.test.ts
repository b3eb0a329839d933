import { describe, expect, it } from "vitest";
import type { Watch } from "../../../src/store/watch-types.ts";
import { LARGE_MEMORY } from "../../../src/engine/member/memory-plan.ts";
import { encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import type { Operation } from "../../../src/store/transactions/transaction.ts";
import { outcomeOf, SlowCluster } from "../../engine/member/slow-cluster.ts";
import * as step from "../../etcd/builders.ts";
import { put } from "../helpers.ts";

const QUOTA = 4_000_000;
/** One percent of the quota. */
const VALUE = "v".repeat(QUOTA / 100);
const LEASE = 7n;

const start = (): Promise<SlowCluster> =>
  SlowCluster.start("rtt=2", { memory: { ...LARGE_MEMORY, quotaBytes: QUOTA } });
const run = (...steps: Operation[]): Uint8Array =>
  encodeCommand({ type: "transaction", transaction: step.run(...steps), retry: NO_RETRY });
const share = ({ memory }: StoreMember): number => memory.own.usedBytes / QUOTA;

async function write(cluster: SlowCluster, command: Uint8Array): Promise<void> {
  expect((await cluster.write(cluster.leader, command)).outcome).not.toMatch(/SYNOD_ERR|refused/);
  await cluster.pass(60);
}

async function overwrite(cluster: SlowCluster, times: number): Promise<void> {
  for (let count = 0; count < times; count++) await write(cluster, put("p/0", VALUE));
}

/** Returns the number of keys. */
async function fill(cluster: SlowCluster, wanted: number): Promise<number> {
  await write(cluster, encodeCommand({ type: "grantLease", id: LEASE, ttlMs: 9_000, nonce: 1, retry: NO_RETRY }));
  let keys = 0;
  while (share(cluster.leader) < wanted) await write(cluster, run(step.put(`p/${keys++}`, VALUE, LEASE)));
  return keys;
}

async function compactAll(cluster: SlowCluster): Promise<void> {
  await write(cluster, encodeCommand({ type: "compact", revision: cluster.leader.state.revision, retry: NO_RETRY }));
}

/** A watch that takes a batch of changes only when the test allows it. */
class Reader {
  changes = 0;
  end: string | null = null;
  #isReady = false;
  readonly #watch: Watch;

  constructor(member: StoreMember, prefix = "p/") {
    this.#watch = member.watch(
      { ...step.prefix(prefix), from: null },
      {
        take: ({ changes }) => {
          if (changes.length === 0) return true;
          if (!this.#isReady) return false;
          this.#isReady = false;
          this.changes += changes.length;
          return true;
        },
        ended: ({ code }) => (this.end = code),
      },
    );
  }

  readOne(): void {
    this.#isReady = true;
    this.#watch.resume();
  }
}

describe.each<[string, (cluster: SlowCluster, keys: number) => Promise<unknown>]>([
  ["a prefix", (cluster) => write(cluster, run(step.del(step.prefix("p/"))))],
  [
    "many steps",
    (cluster, length) => write(cluster, run(...Array.from({ length }, (_, at) => step.del(step.key(`p/${at}`))))),
  ],
  ["an expired lease", (cluster) => cluster.until(() => cluster.leader.state.counts.leases === 0)],
])("a mass delete by %s", (_, remove) => {
  it.each([
    { used: 0.85, canUndo: true },
    { used: 1, canUndo: false },
  ])("reaches slow watchers on all members, at $used of the quota", async ({ used, canUndo }) => {
    const cluster = await start();
    const keys = await fill(cluster, used);
    const before = cluster.leader.state.revision;
    const readers = cluster.members.map((member) => new Reader(member));
    await remove(cluster, keys);
    for (let round = 0; round < 8; round++) {
      await write(cluster, put("other", ""));
      for (const reader of readers) reader.readOne();
    }
    expect(readers).toMatchObject(readers.map(() => ({ changes: keys, end: null })));
    expect(cluster.leader.state.compactRevision <= before).toBe(canUndo);
    for (const member of cluster.members) expect(share(member) > 0.5).toBe(canUndo);
  });
});

it("only as much history goes as is needed, also under a new leader and after a restart", async () => {
  const cluster = await start();
  await overwrite(cluster, 100);
  const restart = cluster.kill(cluster.leader);
  await cluster.until(() => cluster.serves);
  restart();
  await overwrite(cluster, 20);
  expect(cluster.members).toHaveLength(3);
  for (const member of cluster.members) expect(share(member)).toBeCloseTo(0.79, 1);
});

it("a flood of writes loses no more history than it must", async () => {
  const cluster = await start();
  for (let count = 0; count < 200; count++) {
    await cluster.write(cluster.leader, put("p/0", VALUE));
    await cluster.pass(8);
  }
  expect(share(cluster.leader)).toBeGreaterThan(0.7);
});

it("a burst of writes waits for history to make room, and overtakes only the stuck watchers", async () => {
  const cluster = await start();
  const { leader, members } = cluster;
  const [stuck, idle] = [members.map((member) => new Reader(member)), members.map((member) => new Reader(member, "q"))];
  const outcomes: string[] = [];
  const next = (): void =>
    leader.writes.submit(
      put("p/0", VALUE.repeat(4)),
      (outcome) => void (outcomes.push(outcomeOf(outcome)) < 80 && next()),
    );
  cluster.call(leader, next);
  await cluster.until(() => outcomes.length === 80);
  expect(new Set(outcomes)).toEqual(new Set(["written"]));
  for (const reader of stuck) reader.readOne();
  expect(stuck.map(({ end }) => end)).toEqual(Array(3).fill("SYNOD_ERR_COMPACTED"));
  expect(idle.map(({ end }) => end)).toEqual([null, null, null]);
});

it("a compaction by hand refuses new watches at once, and waits a minute for a stuck one", async () => {
  const cluster = await start();
  const [one, other] = cluster.followers;
  const [slow, stuck] = [new Reader(one), new Reader(other)];
  await overwrite(cluster, 6);
  await compactAll(cluster);
  const late = { ...step.prefix("p/"), from: { revision: 4, skip: 0 } };
  expect(() => one.watch(late, { take: () => true, ended: () => {} })).toThrow("compacted");
  for (const ms of [40_000, 40_000]) {
    await cluster.pass(ms);
    slow.readOne();
  }
  stuck.readOne();
  await cluster.pass(200);
  expect([slow.changes, slow.end, stuck.end]).toEqual([6, null, "SYNOD_ERR_COMPACTED"]);
  for (const { state } of cluster.members) expect(state.bytes.history).toBeLessThan(2 * VALUE.length);
});

it("a response holds compacted history on a member without watches, until it ends", async () => {
  const cluster = await start();
  const [member] = cluster.followers;
  const { revision } = member.state;
  const release = member.holdHistory(revision);
  await overwrite(cluster, 3);
  await compactAll(cluster);
  expect(member.state.heldRevision).toBe(revision);
  release();
  await cluster.until(() => member.state.heldRevision === revision + 3);
});

it("a stuck watcher costs no retention", async () => {
  const cluster = await start();
  const stuck = new Reader(cluster.leader);
  await overwrite(cluster, 80);
  for (let count = 0; count < 40; count++) {
    await overwrite(cluster, 1);
    expect(cluster.leader.state.bytes.uncompacted).toBeGreaterThan(0.74 * QUOTA);
  }
  stuck.readOne();
  expect(stuck.end).toBe("SYNOD_ERR_COMPACTED");
});

it("a state with much data still keeps a tenth of the quota as history", async () => {
  const cluster = await start();
  for (let key = 0; share(cluster.leader) < 0.8; key++) await write(cluster, put(`p/${key}`, VALUE));
  await overwrite(cluster, 20);
  expect(cluster.leader.state.bytes.history / QUOTA).toBeCloseTo(0.1, 1);
});
