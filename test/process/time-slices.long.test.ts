import { afterAll, beforeAll, expect, test } from "vitest";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";
import { fillForCatalogue } from "../stress/catalogue.ts";
import { SeparateMembers } from "../harness/process/separate-members.ts";

const bytes = (text: string): Buffer => Buffer.from(text);
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const SMALL = { key: bytes("m/"), range_end: bytes("m0") };
const DESCEND = 2;

let members: SeparateMembers;
let url: string;
let client: GrpcClient;

beforeAll(async () => {
  members = await SeparateMembers.create();
  url = (await members.addWithEtcd("a")).etcd;
  await members.bootstrap();
  client = new GrpcClient(url);
  await fillForCatalogue(url);
});

afterAll(async () => {
  client.close();
  await members.remove();
});

test("one write reaches 10,000 watches with the same start, and they end with their connection", async () => {
  const other = new GrpcClient(url);
  const watch = other.open("Watch/Watch");
  const ends = times(10_000, (index) => bytes(`x${index}`));
  for (const range_end of ends) watch.send({ create_request: { key: bytes("w"), range_end } });
  for (const _ of ends) expect((await watch.next()).canceled).toBeUndefined();
  await client.call("KV/Put", { key: bytes("w1") });
  for (const _ of ends) expect((await watch.next()).events).toHaveLength(1);
  other.close();
  await expect
    .poll(async () => (await fetch(`${members.urls[0]}/metrics`)).text())
    .toMatch(/^synod_watches(\{.*\})? 0$/m);
});

test("the gateway answers each of 20,000 requests in one body", async () => {
  const response = await fetch(`${url}/v3/lease/keepalive`, { method: "POST", body: '{"ID":1}'.repeat(20_000) });
  expect((await response.text()).match(/"TTL"/g)).toHaveLength(20_000);
});

test("200 sorted ranges are all answered, and another connection's range does not wait for them", async () => {
  const sorted = { ...SMALL, sort_order: DESCEND, sort_target: 4, limit: 10 };
  const attacker = new GrpcClient(url);
  let answered = 0;
  const flood = times(200, () => attacker.call("KV/Range", sorted).finally(() => (answered += 1)));
  await Promise.race(flood);
  expect((await client.call("KV/Range", sorted)).kvs).toHaveLength(10);
  expect(answered).toBeLessThan(100);
  for (const { kvs } of await Promise.all(flood)) expect(kvs).toHaveLength(10);
  attacker.close();
});
