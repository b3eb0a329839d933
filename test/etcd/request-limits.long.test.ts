import { afterAll, beforeAll, expect, test } from "vitest";
import { LIMITS } from "../../src/base/limits.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { GrpcClient, type Reply } from "../harness/etcd/grpc-client.ts";
import { untilHealthy } from "./until-healthy.ts";

const MOST = LIMITS.highestTxnOps.value;
const LONGEST = LIMITS.keyBytes.value;
const SETTINGS = { generous: [MOST, LIMITS.highestRequestBytes.value], strict: [4, 100_000] };

let members: SeparateMembers;
let generous: GrpcClient;
let strict: GrpcClient;
let gateway: Gateway;

beforeAll(async () => {
  members = await SeparateMembers.create();
  const urls = await Promise.all(
    Object.entries(SETTINGS).map(async ([name, [steps, size]]) => {
      const flags = [`--etcd-max-txn-ops=${steps}`, `--etcd-max-request-bytes=${size}`];
      return (await members.addWithEtcd(name, flags)).etcd;
    }),
  );
  await members.bootstrap();
  for (const url of urls) await untilHealthy(url);
  [generous, strict] = urls.map((url) => new GrpcClient(url)) as [GrpcClient, GrpcClient];
  gateway = new Gateway(urls[0] as string);
});

afterAll(async () => {
  for (const client of [generous, strict]) client.close();
  await members.remove();
});

/** Both the gateway and protobufjs take bytes as base64. */
const under = (directory: string) => ({ key: btoa(`${directory}/`), range_end: btoa(`${directory}0`) });
const puts = (directory: string, length: number, value = "") =>
  Array.from({ length }, (_, at) => ({ request_put: { key: btoa(`${directory}/${at}`), value: btoa(value) } }));
const countOn = async (client: GrpcClient, directory: string): Promise<number> =>
  (await client.call("KV/Range", { ...under(directory), count_only: true })).count;

test("each member has its own limit on operations, and applies what another has accepted", async () => {
  const success = puts("many", MOST);
  const compare = success.map(({ request_put: { key } }) => ({ key }));
  const largest = { compare, success, failure: compare.map((request_range) => ({ request_range })) };
  expect((await generous.call("KV/Txn", largest)).responses).toHaveLength(MOST);
  expect((await gateway.call<Reply>("kv/txn", largest)).responses.at(-1).response_range.count).toBe("1");
  expect(await countOn(strict, "many")).toBe(MOST);
  await expect(generous.call("KV/Txn", { success: puts("many", MOST + 1) })).rejects.toThrow("too many operations");
  await strict.call("KV/Txn", { success: puts("few", 4) });
  await expect(strict.call("KV/Txn", { success: puts("few", 5) })).rejects.toThrow("too many operations");
});

test("each member has its own limit on bytes, but values keep theirs", async () => {
  const put = (size: number): object => ({ key: btoa("big"), value: Buffer.alloc(size) });
  await generous.call("KV/Txn", { success: puts("big", 4, "x".repeat(1_000_000)) });
  await gateway.call("kv/txn", { success: puts("big", 5, "x".repeat(800_000)) });
  expect(await countOn(strict, "big")).toBe(5);
  await expect(generous.call("KV/Put", put(1_600_000))).rejects.toThrow("3 etcdserver: request is too large");
  await expect(strict.call("KV/Put", put(100_000))).rejects.toThrow("3 etcdserver: request is too large");
});

test("the longest key works in every kind of request", async () => {
  const name = "long/".padEnd(LONGEST, "k");
  const [key, after] = [btoa(name), btoa(`${name}\0`)];
  await strict.call("Lease/LeaseGrant", { ID: 1, TTL: 600 });
  const { revision } = (await strict.call("KV/Put", { key, lease: 1 })).header;
  const watch = generous.open("Watch/Watch");
  watch.send({ create_request: { key, range_end: after, start_revision: revision } });
  await watch.next();
  expect((await watch.next()).events[0].kv.key).toBe(name);
  expect((await gateway.call<Reply>("kv/range", under("long"))).kvs[0].key).toBe(key);
  expect((await generous.call("Lease/LeaseTimeToLive", { ID: 1, keys: true })).keys).toEqual([name]);
  expect((await strict.call("Lock/Lock", { name: btoa(name.slice(2)), lease: 1 })).key).toHaveLength(LONGEST);
  await strict.call("Auth/RoleAdd", { name: "role" });
  await strict.call("Auth/RoleGrantPermission", { name: "role", perm: { key, range_end: after } });
  const escaped = "%01".repeat(LONGEST);
  expect((await fetch(`${members.urls[0]}/v1/kv?prefix=${escaped}&after=${escaped}`)).status).toBe(200);
  expect((await strict.call("KV/DeleteRange", { key, range_end: after })).deleted).toBe(1);
  await expect(strict.call("KV/Put", { key: after })).rejects.toThrow("1 to 8,192 bytes");
});

test("as in etcd, a compaction at revision 0 fails only after another one", async () => {
  await strict.call("KV/Compact", { revision: 0 });
  await generous.call("KV/Compact", { revision: 1 });
  await expect(strict.call("KV/Compact", { revision: 0 })).rejects.toThrow("has been compacted");
});
