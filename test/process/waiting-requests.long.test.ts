import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { LIMITS } from "../../src/base/limits.ts";
import { SynodClient } from "../../src/client/client.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";
import { type SeparateMember, SeparateMembers } from "../harness/process/separate-members.ts";

/** One more than a page holds. */
const COUNT = LIMITS.listedLeases.value + 1;
/** The member starts with about 200 MiB. If it held the objects of all calls, they would add 300 MiB or more. */
const ALLOWED_MIB = 400;

let members: SeparateMembers;
let member: SeparateMember & { readonly etcd: string };

beforeAll(async () => {
  members = await SeparateMembers.create();
  member = await members.addWithEtcd("a", ["--memory-mib", "512"]);
  await members.bootstrap();
  await using client = new SynodClient({ endpoints: [member.url], timeoutMs: 60_000 });
  const numbers = Array.from({ length: COUNT }, (_, index) => (index + 1).toString(16));
  for (let from = 0; from < COUNT; from += 500) {
    const some = numbers.slice(from, from + 500);
    await Promise.all(some.map((id) => client.grantLease({ id, ttlMs: 3_600_000 })));
    await Promise.all(some.map((number) => client.put(`k/${number}`, "", { lease: "1" })));
  }
  for (const name of ["a", "b", "c"]) await client.put(`large/${name}`, "x".repeat(600_000));
});
// A peak covers the whole life of a process, so it would include the garbage that earlier bursts left.
beforeEach(async () => {
  await member.stop();
  await member.start();
  await member.untilServing();
});
afterAll(() => members.remove());

const range = { key: Buffer.from("k/"), range_end: Buffer.from("k0") };
const large = { key: Buffer.from("large/"), range_end: Buffer.from("large0") };
const key = { key: Buffer.from("k/1") };
const many = (part: object): object[] => Array.from({ length: 128 }, () => part);
const reads = many({ request_range: key });

it.each([
  ["Lease/LeaseLeases", "two pages", {}],
  ["Lease/LeaseTimeToLive", "two pages", { ID: 1, keys: true }],
  ["KV/Range", "two pages", range],
  ["KV/Range", "large values", large],
  ["KV/Txn", "two pages", { success: [{ request_range: range }] }],
  ["KV/Txn", "many small reads", { compare: many({ ...key, version: 1 }), success: reads, failure: reads }],
])("a burst of %s for %s stays within the member's memory", async (method, _what, request) => {
  const clients = Array.from({ length: 32 }, () => new GrpcClient(member.etcd));
  const calls = clients.flatMap((client) => Array.from({ length: 100 }, () => client.call(method, request)));
  // All answers would take long. The member may refuse calls, but it must get through some.
  const { promise: enough, resolve } = Promise.withResolvers<void>();
  let answers = 0;
  await Promise.race([enough, Promise.allSettled(calls.map((call) => call.then(() => ++answers === 20 && resolve())))]);
  expect(answers).toBeGreaterThan(0);
  for (const client of clients) client.close();
  expect(members.peakMibOf("a")).toBeLessThan(ALLOWED_MIB);
});
