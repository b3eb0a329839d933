import { expect, onTestFinished, test } from "vitest";
import { type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";
import { peakMib } from "../harness/program.ts";

const MEMORY_MIB = 512;
const KIB = 1024;
const key = Buffer.from("large");
const PREFIX = { key: Buffer.from("m/"), range_end: Buffer.from("m0") };

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));

/** Runs an attack through a follower. Then all members must have survived it, and must survive a restart. */
function attack(send: (client: GrpcClient) => Promise<void>): Promise<void> {
  return withCluster({ nodes: 3, disk: "real", etcd: true, memoryMib: MEMORY_MIB }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const leader = await cluster.leader();
    const client = new GrpcClient(cluster.list().find(({ name }) => name !== leader.name)?.etcd ?? "");
    onTestFinished(() => client.close());
    await send(client);
    await expectServing(cluster);
    for (const name of cluster.names) await cluster.kill(name);
    await Promise.all(cluster.names.map((name) => cluster.start(name)));
    await expectServing(cluster);
  });
}

async function expectServing(cluster: TestCluster): Promise<void> {
  for (const name of cluster.names) {
    await cluster.untilServing(name);
    expect(peakMib(cluster.node(name).pid)).toBeLessThan(MEMORY_MIB);
  }
}

/** Each call must be served, or refused because the cluster is busy or full. */
async function expectServedOrRefused(calls: readonly Promise<unknown>[]): Promise<void> {
  const outcomes = await Promise.all(
    calls.map((call) =>
      call.then(
        () => "served",
        ({ message }: Error) => message,
      ),
    ),
  );
  expect(outcomes).toContain("served");
  expect(outcomes.filter((outcome) => !/^served|too many requests|space exceeded/.test(outcome))).toEqual([]);
}

test("all transactions that lose a compare and read a large value are answered", () =>
  attack(async (client) => {
    const lost = { compare: [{ key, target: 2, mod_revision: 1 }] };
    for (const [count, bytes, range] of [
      [24, 1_000 * KIB, { key }],
      [250, 100 * KIB, { key }],
      [24, 1_000 * KIB, { key, range_end: Buffer.from("largf") }],
    ] as const) {
      await client.call("KV/Put", { key, value: Buffer.alloc(bytes, "x") });
      const update = { ...lost, success: [{ request_put: { key } }], failure: [{ request_range: range }] };
      const answers = await Promise.all(times(count, () => client.call("KV/Txn", update)));
      const sizes = answers.map(({ responses }) => responses[0].response_range.kvs[0].value.length as number);
      expect(sizes).toEqual(times(count, () => bytes));
    }
  }));

test("hundreds of small puts that keep a large value stop no member", () =>
  attack(async (client) => {
    await client.call("KV/Put", { key, value: Buffer.alloc(1_024 * KIB) });
    await expectServedOrRefused(times(600, () => client.call("KV/Put", { key, ignore_value: true })));
  }));

test("a transaction that scans too many keys is refused, and those within the budget let other writes pass", () =>
  attack(async (client) => {
    const put = (name: string): object => ({ request_put: { key: Buffer.from(name) } });
    // Sent all at once, the last of these would wait past their deadline on a slow machine.
    for (let row = 0; row < 200; row++)
      await client.call("KV/Txn", { success: times(100, (at) => put(`m/${row}/${at}`)) });
    const scan = (compares: number): Promise<unknown> =>
      client.call("KV/Txn", { compare: times(compares, () => ({ ...PREFIX, result: 1 })), success: [put("mark")] });
    await expect(scan(128)).rejects.toThrow(/SYNOD_ERR_TOO_EXPENSIVE/);
    let ended = 0;
    const scans = times(300, () => scan(2).finally(() => (ended += 1)));
    const served = expectServedOrRefused(scans);
    await client.call("KV/Put", { key });
    expect(ended).toBeLessThan(scans.length / 2);
    await served;
  }));
