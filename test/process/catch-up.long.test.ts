import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { type Disk, type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { get, metric, put } from "../harness/process/http.ts";

const WRITES = 120;
const VALUE_BYTES = 4_096;

const valueOf = (round: number, number: number): string => `round ${round}, value ${number} `.padEnd(VALUE_BYTES, "x");
const keyOf = (number: number): string => `k${number % 40}`;

/** Writes far more data than members retain in their logs. */
async function writeMuch(url: string, round: number): Promise<void> {
  for (let number = 0; number < WRITES; number += 10) {
    const answers = await Promise.all(
      Array.from({ length: 10 }, (_, at) => put(url, keyOf(number + at), valueOf(round, number + at))),
    );
    expect(answers.map(({ status, body }) => (status === 200 ? status : body))).toEqual(answers.map(() => 200));
  }
}

/** The slot of the newest snapshot in the directory of a member; 0 without one. */
async function newestSnapshot(cluster: TestCluster, name: string): Promise<number> {
  const names = await readdir(join(cluster.dataDir(name), "snapshots"));
  return Math.max(0, ...names.map((file) => Number(/^(\d+)\.snap$/.exec(file)?.[1] ?? 0)));
}

async function expectRound(url: string, round: number): Promise<void> {
  for (let number = WRITES - 40; number < WRITES; number++) {
    expect(
      (await get(url, keyOf(number))).body === valueOf(round, number),
      `${keyOf(number)} through ${url} has the value of round ${round}`,
    ).toBe(true);
  }
}

describe.each<Disk>(["real", "volatile"])(
  "on a %s disk a member that missed more than the others retain in their logs",
  (disk) => {
    const title = "catches up from a snapshot, even if it is killed meanwhile, and then counts for a majority";
    it(title, () =>
      withCluster({ nodes: 3, disk }, async (cluster) => {
        const { name: leader, url } = await cluster.leader();
        const [behind = "", other = ""] = cluster.names.filter((name) => name !== leader);
        await writeMuch(url, 1);
        await cluster.untilServing(behind);
        const { applied } = await cluster.status(behind);
        await cluster.kill(behind);
        await writeMuch(url, 2);
        await writeMuch(url, 3);
        expect(await newestSnapshot(cluster, leader)).toBeGreaterThan(applied);
        expect(await newestSnapshot(cluster, other)).toBeGreaterThan(applied);

        await cluster.start(behind);
        await cluster.kill(behind);
        await cluster.start(behind);
        await cluster.untilServing(behind);
        expect(await newestSnapshot(cluster, behind)).toBeGreaterThan(applied);
        await expectRound(cluster.node(behind).url, 3);

        await cluster.kill(leader);
        await cluster.leader();
        await expectRound(cluster.node(behind).url, 3);
        await writeMuch(cluster.node(behind).url, 4);
        await expectRound(cluster.node(other).url, 4);
      }),
    );
  },
);

describe("members that have not taken a snapshot yet", () => {
  const MIB = 1024 * 1024;
  const LARGE = { nodes: 3, disk: "real", segmentBytes: 8 * MIB, snapshotBytes: 256 * MIB, memoryMib: 4_096 } as const;
  const fill = (round: number): string => `round ${round} `.padEnd(MIB / 4, "x");

  /** Writes a quarter of a MiB in each round. */
  async function overwrite(url: string, from: number, to: number): Promise<void> {
    for (let round = from; round < to; round++) expect((await put(url, `k${round % 4}`, fill(round))).status).toBe(200);
  }

  it("send a member what it missed from their disks, even after they restarted", () =>
    withCluster(LARGE, async (cluster) => {
      const { name: leader, url } = await cluster.leader();
      const [behind = "", other = ""] = cluster.names.filter((name) => name !== leader);
      await cluster.kill(behind);
      await overwrite(url, 0, 80);
      await cluster.kill(other);
      await cluster.start(other);
      await cluster.untilServing(other);
      await overwrite((await cluster.leader()).url, 80, 120);
      await until("the member has applied everything", async () =>
        (await get(cluster.node(other).url, "k3")).body === fill(119) ? null : "not yet",
      );
      await cluster.kill(leader);

      await cluster.start(behind);
      await cluster.untilServing(behind);
      expect((await get(cluster.node(behind).url, "k3")).body === fill(119)).toBe(true);
      expect(await metric(cluster.node(other).url, "synod_wal_read_bytes_total")).toBeGreaterThan(20 * MIB);
      for (const name of cluster.names) expect(await newestSnapshot(cluster, name)).toBe(0);
    }));
});
