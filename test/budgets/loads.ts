import { expect } from "vitest";
import type { SynodClient } from "../../src/client/client.ts";
import { CountedCluster, type Counts } from "./counted-cluster.ts";

type Work = (client: SynodClient, cluster: CountedCluster) => Promise<unknown>;

interface Load {
  readonly name: string;
  readonly through?: "leader" | "follower";
  /** The work runs this often in a row, and the counts are for one time. */
  readonly times?: number;
  readonly shrink?: number;
  /** This is not counted. */
  readonly prepare?: Work;
  readonly work: Work;
}

/** The default names the host and the process, so its length varies. */
const HOLDER = { value: "holder" };

const keyOf = (index: number): string => `k${String(index).padStart(7, "0")}`;
const put = (client: SynodClient, index = 0, bytes = 256) => client.put(keyOf(index), "v".repeat(bytes));
const read = (client: SynodClient) => client.get(keyOf(0));
const hundred = (call: (index: number) => Promise<unknown>) =>
  Promise.all(Array.from({ length: 100 }, (_, index) => call(index)));
const minute: Work = (_, cluster) => cluster.sleep(60_000);

async function repeat(times: number, call: () => Promise<unknown>): Promise<void> {
  for (let count = 0; count < times; count++) await call();
}

function throughBoth(name: string, times: number, work: Work): Load[] {
  return (["leader", "follower"] as const).map((through) => ({ name: `${name}, ${through}`, through, times, work }));
}

export const LOADS: readonly Load[] = [
  ...throughBoth("put", 100, (client) => put(client)),
  ...throughBoth("put and 50 ms of rest", 20, (client, cluster) => put(client).then(() => cluster.sleep(50))),
  ...throughBoth("100 puts at once", 30, (client) => hundred((index) => put(client, index))),
  {
    name: "10,000 puts of 1 KiB, with snapshots",
    shrink: 64,
    async work(client, cluster) {
      // Without a rest, the puts would fill the small quota between two compactions.
      await hundred((index) => repeat(100, () => put(client, index, 1_024).then(() => cluster.sleep(10))));
      expect(cluster.snapshots).toBeGreaterThan(5);
    },
  },
  ...throughBoth("read", 100, read),
  ...throughBoth("100 reads at once", 10, (client) => hundred(() => read(client))),
  ...throughBoth("lock and release", 20, (client) => client.withLock("name", () => {}, HOLDER)),
  {
    name: "100 handovers among 10 contenders",
    async work(client, cluster) {
      const clients = [
        client,
        ...Array.from({ length: 9 }, (_, at) => cluster.connect(cluster[at % 2 ? "leader" : "follower"])),
      ];
      await Promise.all(clients.map((each) => repeat(10, () => each.withLock("name", () => {}, HOLDER))));
    },
  },
  ...throughBoth("put with a TTL", 100, (client) => client.put(keyOf(0), "v".repeat(256), { ttlMs: 60_000 })),
  {
    name: "100 puts at once and 100 ms of rest",
    times: 20,
    work: (client, cluster) => hundred((index) => put(client, index)).then(() => cluster.sleep(100)),
  },
  { name: "idle minute", work: minute },
  {
    name: "idle minute, a lease of an hour",
    // A new leader logs the time more often.
    prepare: (client, cluster) => client.grantLease({ ttlMs: 3_600_000 }).then(() => cluster.sleep(50_000)),
    work: minute,
  },
  {
    name: "idle minute, a held lock",
    prepare: (client) =>
      new Promise((held) => void client.withLock("name", (lock) => new Promise(() => held(lock)), HOLDER)),
    work: minute,
  },
  {
    name: "handover and the next put",
    through: "follower",
    async work(client, cluster) {
      const { leader } = cluster;
      leader.whenAwake(leader.boot, () => leader.member?.transferLeadership(null, { stopping: true }));
      await put(client);
      expect(cluster.leader.number).not.toBe(leader.number);
    },
  },
];

/** Runs a load on a new cluster that has come to rest. The client has its session already. */
export async function count(
  { through = "leader", times = 1, shrink, prepare, work }: Load,
  size: number,
): Promise<Counts> {
  const cluster = new CountedCluster(size, shrink);
  await cluster.run(() => cluster.sleep(2_000));
  const client = cluster.connect(cluster[through]);
  await cluster.run(async () => {
    await put(client);
    await prepare?.(client, cluster);
    await cluster.sleep(2_020);
  });
  const counts = await cluster.run(() => repeat(times, () => work(client, cluster)));
  return Object.fromEntries(Object.entries(counts).map(([name, sum]) => [name, sum / times])) as Counts;
}
