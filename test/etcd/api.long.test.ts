import { execFile, spawn } from "node:child_process";
import { rm } from "node:fs/promises";
import { request } from "node:http";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { ClientConnection } from "../../src/client/connection.ts";
import { endpointUrl } from "../../src/client/open-socket.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import { SynodClient } from "../../src/index.ts";
import { TestCluster, until } from "../harness/process/cluster.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { findEtcd } from "./etcd-process.ts";
import { GrpcClient, type OpenCall, type Reply } from "../harness/etcd/grpc-client.ts";

const cluster = new TestCluster({
  nodes: 3,
  disk: "real",
  etcd: true,
  electionTimeoutMs: 2_000,
  snapshotBytes: 2 ** 26,
});
/** The member that the tests talk to. A follower has more ways to be wrong than the leader. */
let follower = "";
let url = "";
let client: GrpcClient;

beforeAll(async () => {
  await cluster.startAll();
  const leader = await cluster.leader();
  for (const name of cluster.names) await cluster.untilServing(name);
  follower = cluster.names.find((name) => name !== leader.name) ?? "";
  url = cluster.node(follower).etcd ?? "";
  client = new GrpcClient(url);
});

afterAll(async () => {
  client.close();
  await cluster.shutdown();
  await rm(cluster.directory, { recursive: true, force: true });
});

const bytes = (text: string): Buffer => Buffer.from(text);
const under = (directory: string) => ({ key: bytes(`${directory}/`), range_end: bytes(`${directory}0`) });
const keysOf = (kvs: Reply[] = []): string[] => kvs.map(({ key }) => key);
const put = (key: string, value: string, more = {}): Promise<Reply> =>
  client.call("KV/Put", { key: bytes(key), value: bytes(value), ...more });

/** Five values that do not fit into one page of the state. */
async function putLarge(directory: string): Promise<string[]> {
  const keys = [1, 2, 3, 4, 5].map((number) => `${directory}/${number}`);
  for (const key of keys) await put(key, "x".repeat(600_000));
  return keys;
}

async function watch(create_request: object, metadata = {}): Promise<OpenCall> {
  const call = client.open("Watch/Watch", metadata);
  call.send({ create_request });
  expect(await call.next()).toMatchObject({ created: true });
  return call;
}

describe("keys", () => {
  test("ranges, transactions and deletes return all records, whatever their size", async () => {
    const keys = await putLarge("large");
    const range = under("large");
    expect(keysOf((await client.call("KV/Range", range)).kvs)).toEqual(keys);
    const sorted = await client.call("KV/Range", { ...range, sort_order: 2, limit: 3 });
    expect([keysOf(sorted.kvs), sorted.more, sorted.count]).toEqual([keys.slice(2).reverse(), true, 5]);
    const success = [
      { request_range: range },
      { request_delete_range: { key: bytes("large/2") } },
      { request_delete_range: { ...range, prev_kv: true } },
    ];
    const { responses } = await client.call("KV/Txn", { success });
    expect(keysOf(responses[0].response_range.kvs)).toEqual(keys);
    expect(keysOf(responses[2].response_delete_range.prev_kvs)).toEqual(keys.toSpliced(1, 1));
  });

  test("a read-only transaction compares and returns every page of a range", async () => {
    const keys = await putLarge("pages");
    await put("pages/6", "a");
    const compare = [{ ...under("pages"), target: 3, result: 1, value: bytes("b") }];
    const { responses } = await client.call("KV/Txn", { compare, failure: [{ request_range: under("pages") }] });
    expect(keysOf(responses[0].response_range.kvs)).toEqual([...keys, "pages/6"]);
  });

  test("a put returns a previous value above 1 MiB, and refuses a request above 1.5 MiB", async () => {
    await put("previous", "x".repeat(1_400_000));
    expect((await put("previous", "", { prev_kv: true })).prev_kv.value).toHaveLength(1_400_000);
    await expect(put("previous", "x".repeat(1_600_000))).rejects.toThrow("3 etcdserver: request is too large");
  });

  test("a follower never falls behind the writes that it has acknowledged", async () => {
    for (let round = 0; round < 30; round++) {
      await put("own", `before ${round}`);
      const { kvs } = await client.call("KV/Range", { key: bytes("own"), serializable: true });
      expect(kvs[0].value).toBe(`before ${round}`);
      await put("own", "before the watch");
      const call = await watch({ key: bytes("own") });
      await put("own", "after");
      expect((await call.next()).events[0].kv.value).toBe("after");
      call.cancel();
      const { revision } = (await put("own", "first")).header;
      await put("own", "second");
      const history = await watch({ key: bytes("own"), start_revision: revision });
      const values: string[] = [];
      while (values.length < 2) for (const { kv } of (await history.next()).events) values.push(kv.value);
      expect(values).toEqual(["first", "second"]);
      history.cancel();
    }
  });
});

describe("watches", () => {
  test("a large revision arrives in one response, or in fragments on request", async () => {
    await putLarge("whole");
    const whole = await watch({ ...under("whole"), prev_kv: true });
    const inParts = await watch({ ...under("whole"), prev_kv: true, fragment: true });
    await client.call("KV/DeleteRange", under("whole"));
    expect((await whole.next()).events).toHaveLength(5);
    const fragments = [await inParts.next()];
    while (fragments.at(-1).fragment) fragments.push(await inParts.next());
    expect(fragments.map(({ events }) => events.length)).toEqual([2, 2, 1]);
  });

  test("no response joins two large revisions, or splits one", async () => {
    const revisions: number[] = [];
    const success = Array.from({ length: 12 }, (_, index) => ({
      request_put: { key: bytes(`several/${index}`), value: Buffer.alloc(100 * 1024) },
    }));
    for (let count = 0; count < 10; count++) revisions.push((await client.call("KV/Txn", { success })).header.revision);
    const call = await watch({ ...under("several"), start_revision: revisions[0] });
    for (const [index, revision] of revisions.entries()) {
      const { header, events } = await call.next();
      expect(events.map(({ kv }: Reply) => kv.mod_revision)).toEqual(success.map(() => revision));
      expect(header.revision).toBeGreaterThanOrEqual(revision);
      expect(header.revision).toBeLessThan(revisions[index + 1] ?? Infinity);
    }
  });

  test("a client that reads late misses nothing, even after it has closed its side", async () => {
    const call = await watch(under("late"));
    call.halfClose();
    const keys = [...(await putLarge("late")), ...(await putLarge("late"))];
    const seen: string[] = [];
    while (seen.length < keys.length) for (const { kv } of (await call.next()).events) seen.push(kv.key);
    expect(seen).toEqual(keys);
  });

  test("an idle watch learns the store's revision, on request and by itself", async () => {
    const asking = await watch({ key: bytes("idle") });
    const { revision } = (await put("other", "")).header;
    asking.send({ progress_request: {} });
    expect(await asking.next()).toMatchObject({ watch_id: -1, header: { revision } });
    const notified = await watch({ key: bytes("idle"), progress_notify: true });
    expect(await notified.next()).toEqual({ header: expect.objectContaining({ revision }) });
    notified.cancel();
  });

  test("a change at the compacted revision has no previous value", async () => {
    await put("edge", "1");
    const { revision } = (await put("edge", "2")).header;
    await client.call("KV/Compact", { revision });
    const call = await watch({ key: bytes("edge"), start_revision: revision, prev_kv: true });
    expect((await call.next()).events).toEqual([{ kv: expect.objectContaining({ value: "2" }) }]);
    await put("edge", "3");
    expect((await call.next()).events[0].prev_kv.value).toBe("2");
  });

  test("a refused or compacted watch does not end its stream", async () => {
    await put("other", "");
    const { revision } = (await put("other", "")).header;
    await client.call("KV/Compact", { revision });
    const call = await watch({ key: bytes("a"), watch_id: 7 });
    call.send({ create_request: { key: bytes("a"), watch_id: 7 } });
    expect(await call.next()).toMatchObject({ watch_id: -1, created: true, canceled: true });
    call.send({ create_request: { key: bytes("a"), start_revision: revision - 1 } });
    expect(await call.next()).toMatchObject({ created: true });
    expect(await call.next()).toMatchObject({ canceled: true, compact_revision: revision });
    call.send({ cancel_request: { watch_id: 7 } });
    expect(await call.next()).toMatchObject({ watch_id: 7, canceled: true });
  });
});

describe("leases, locks and elections", () => {
  const grant = (ID: number): Promise<Reply> => client.call("Lease/LeaseGrant", { ID, TTL: 600 });
  const untilQueued = (name: string, count: number): Promise<void> =>
    until(`${count} are queued`, async () =>
      (await client.call("KV/Range", under(name))).count === count ? null : "no",
    );

  test("a renewal returns the TTL, or none once the lease is gone", async () => {
    await grant(1);
    expect(await client.call("Lease/LeaseKeepAlive", { ID: 1 })).toMatchObject({ ID: 1, TTL: 600 });
    await client.call("Lease/LeaseRevoke", { ID: 1 });
    expect((await client.call("Lease/LeaseKeepAlive", { ID: 1 })).TTL).toBeUndefined();
    expect((await client.call("Lease/LeaseTimeToLive", { ID: 1 })).TTL).toBe(-1);
  });

  test("leases are listed by their expiry, and generated ids ascend", async () => {
    const ids: number[] = [];
    for (const TTL of [900, 700, 700, 700, 700, 800]) ids.push((await client.call("Lease/LeaseGrant", { TTL })).ID);
    const listed: number[] = (await client.call("Lease/LeaseLeases")).leases.map(({ ID }: Reply) => ID);
    expect(listed.filter((id) => ids.includes(id))).toEqual([...ids.slice(1), ids[0]]);
    expect(ids).toEqual(ids.toSorted((a, b) => a - b));
  });

  test("lists of leases and of their keys can be longer than a page of the state", async () => {
    const ids = Array.from({ length: 10_100 }, (_, index) => 100_000 + index);
    for (let done = 0; done < ids.length; done += 100) {
      const batch = ids.slice(done, done + 100);
      await Promise.all(batch.map(grant));
      const success = batch.map((id) => ({ request_put: { key: bytes(`leased/${id}`), lease: 100_000 } }));
      await client.call("KV/Txn", { success });
    }
    const { leases } = await client.call("Lease/LeaseLeases");
    const listed: number[] = leases.map(({ ID }: Reply) => ID);
    expect(listed.filter((id) => id >= 100_000 && id < 200_000).sort((a, b) => a - b)).toEqual(ids);
    const { keys, grantedTTL } = await client.call("Lease/LeaseTimeToLive", { ID: 100_000, keys: true });
    expect([keys, grantedTTL]).toEqual([ids.map((id) => `leased/${id}`), 600]);
  });

  test("a lock skips waiters that gave up or lost their lease", async () => {
    for (const id of [10, 11, 12, 13]) await grant(id);
    const name = bytes("lock");
    expect((await client.call("Lock/Lock", { name, lease: 10 })).key).toBe("lock/a");
    const impatient = client.open("Lock/Lock");
    impatient.send({ name, lease: 11 });
    const expired = client.call("Lock/Lock", { name, lease: 12 }).catch((error: Error) => error.message);
    const next = client.call("Lock/Lock", { name, lease: 13 });
    await untilQueued("lock", 4);
    impatient.cancel();
    await client.call("Lease/LeaseRevoke", { ID: 12 });
    expect(await expired).toBe("2 mutex: session is expired");
    await untilQueued("lock", 2);
    const { revision } = (await client.call("Lock/Unlock", { key: bytes("lock/a") })).header;
    expect(await next).toMatchObject({ key: "lock/d", header: { revision } });
  });

  test("a call that ends late leaves the place to its repeat, and a repeat can give it up", async () => {
    for (const id of [14, 15, 16]) await grant(id);
    const name = bytes("again");
    const versionOf = async (key: string) => (await client.call("KV/Range", { key: bytes(key) })).kvs?.[0]?.version;
    const waitFor = async (lease: number, version: number) => {
      const call = client.open("Lock/Lock");
      call.send({ name, lease });
      await expect.poll(() => versionOf(`again/${lease.toString(16)}`)).toBe(version);
      return call;
    };
    await client.call("Lock/Lock", { name, lease: 14 });
    const [late, repeat] = [await waitFor(15, 1), await waitFor(15, 2)];
    for (const call of [late, await waitFor(16, 1), await waitFor(16, 2)]) call.cancel();
    await expect.poll(() => versionOf("again/10")).toBeUndefined();
    await client.call("Lock/Unlock", { key: bytes("again/e") });
    expect([(await repeat.next()).key, await versionOf("again/f")]).toEqual(["again/f", 2]);
  });

  test("an observer sees each leader and each proclaimed value", async () => {
    for (const id of [20, 21]) await grant(id);
    const name = bytes("vote");
    const won = (await client.call("Election/Campaign", { name, lease: 20, value: bytes("a") })).leader;
    const leader = { ...won, name, key: bytes(won.key) };
    const observer = client.open("Election/Observe");
    observer.send({ name });
    expect((await observer.next()).kv.value).toBe("a");
    const second = client.call("Election/Campaign", { name, lease: 21, value: bytes("c") });
    await client.call("Election/Proclaim", { leader, value: bytes("b") });
    await client.call("Election/Resign", { leader });
    await second;
    expect([(await observer.next()).kv.value, (await observer.next()).kv.value]).toEqual(["b", "c"]);
    await expect(client.call("Election/Proclaim", { leader })).rejects.toThrow("election: not leader");
  });
});

describe("the JSON gateway", () => {
  const post = (path: string, body: string, headers = {}): Promise<Response> =>
    fetch(`${url}/v3/${path}`, { method: "POST", body, headers });

  test("keeps all digits of a lease id", async () => {
    const response = await post("lease/grant", '{"ID": 9007199254740993, "TTL": 600}');
    expect(await response.json()).toMatchObject({ ID: "9007199254740993", TTL: "600" });
  });

  test("sends one line for each request of a stream", async () => {
    const text = await (await post("lease/keepalive", '{"ID": 98, "note": "}"}{"ID": "99"}')).text();
    expect(text.match(/.+/g)?.map((line) => JSON.parse(line).result.ID)).toEqual(["98", "99"]);
  });

  test.each(['{"key": 5}', '{"key": "a b"}', '{"key": "YQ==", "limit": "ten"}', '{"key": ', "[]", ""])(
    "refuses the request %j",
    async (body) => {
      const response = await post("kv/range", body);
      expect([response.status, await response.json()]).toMatchObject([400, { code: 3 }]);
    },
  );

  test("a probe lists its checks on request", async () => {
    const text = async (path: string): Promise<string> => (await fetch(url + path)).text();
    expect(await text("/livez?verbose")).toBe("[+]serializable_read ok\nok\n");
    expect(await text("/livez?verbose&exclude=serializable_read")).toBe("ok\n");
    expect(await text("/readyz/non_learner")).toBe("ok\n");
  });

  test("an alarm request without a type changes nothing", async () => {
    expect((await post("maintenance/alarm", '{"action": "ACTIVATE"}')).status).toBe(200);
    expect((await client.call("Maintenance/Alarm")).alarms).toBeUndefined();
  });

  test("refuses web pages", async () => {
    for (const origin of ["http://evil.test", "null"])
      expect((await post("kv/put", '{"key": "YQ=="}', { origin })).status).toBe(403);
  });

  test.each([
    ["POST", "/v3/maintenance/status", 200],
    ["GET", "/version", 200],
    ["GET", "/health", 200],
    ["GET", "/v3/maintenance/status", 501],
  ])("%s %s with an unknown host name gets %i", async (method, path, expected) => {
    const options = { method, headers: { host: "etcd:2379" } };
    const status = await new Promise((resolve) =>
      request(url + path, options, (response) => resolve(response.resume().statusCode)).end(),
    );
    expect(status).toBe(expected);
  });
});

test.skipIf(findEtcd() === null)("etcdctl works (needs `etcdctl` on PATH)", async () => {
  const etcdctl = async (line: string): Promise<string> => {
    const flags = ["--endpoints", url, "--dial-timeout=30s", "--command-timeout=30s"];
    const { stdout, stderr } = await promisify(execFile)("etcdctl", [...flags, ...line.split(" ")]);
    return stdout + stderr;
  };
  const [, lease] = (await etcdctl("lease grant 600")).split(" ");
  expect(await etcdctl(`put greeting hello --lease ${lease}`)).toBe("OK\n");
  expect(await etcdctl("get greeting")).toBe("greeting\nhello\n");
  expect(await etcdctl(`lease timetolive ${lease} --keys`)).toContain("attached keys([greeting])");
  expect(await etcdctl("lock job echo locked")).toBe("locked\n");
  const members = await etcdctl("member list");
  for (const { etcd } of cluster.list()) expect(members).toContain(etcd);
  expect((await etcdctl("endpoint health --cluster")).match(/is healthy/g)).toHaveLength(3);
  expect((await etcdctl("endpoint status --cluster")).match(/, true, false, /g)).toHaveLength(1);
});

test.skipIf(findEtcd() === null).for([["lock"], ["elect", "theirs"]])(
  "etcdctl %s and synod's client exclude each other",
  async ([verb = "", ...value]) => {
    const name = `shared-${verb}`;
    await using synod = new SynodClient({ endpoints: [cluster.node(follower).url], timeoutMs: 60_000 });
    // etcdctl would wait forever for a record that lay under the name.
    await synod.oncePerTick(name, () => {}, { everyMs: 3_600_000 });
    const ours = await holdLock(synod, name, { ttlMs: 600_000 });
    const etcdctl = spawn("etcdctl", ["--endpoints", url, "--dial-timeout=30s", verb, name, ...value]);
    onTestFinished(() => void etcdctl.kill("SIGKILL"));
    let output = "";
    etcdctl.stdout.on("data", (data) => (output += data));
    await expect.poll(async () => (await synod.range(`${name}/`, { ownKeys: true })).count).toBe(2);
    await expect(synod.withLock(name, () => {}, { waitMs: 5_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_LOCK_HELD",
    });
    expect(output).toBe("");
    await ours.release();
    await expect.poll(() => output).toContain((await synod.leader(name))?.key);
    // etcdctl would wait for data that is older than its key.
    for (let number = 0; number < 20; number++) await synod.put(`${name}/0${number}`, "");
    await expect(synod.withLock(name, () => {}, { waitMs: 0 })).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
    etcdctl.kill("SIGINT");
    await synod.withLock(name, () => {});
  },
);

test("a put succeeds after the cluster has evicted the member's session", async () => {
  const put = () => client.call("KV/Put", { key: bytes("evicted"), value: bytes("1") });
  for (let count = 0; count < 2; count++) await put();
  const connection = await new Promise<ClientConnection>((resolve) => {
    const made: ClientConnection = new ClientConnection(endpointUrl(cluster.node(follower).url), {
      onOpen: () => resolve(made),
    });
  });
  onTestFinished(() => connection.cut("the test has ended"));
  for (let session = 1; session <= 100; session++)
    await new Promise((resolve) => connection.write(encodeCommand({ type: "closeSession", session }), resolve));
  await put();
  const { kvs } = await client.call("KV/Range", { key: bytes("evicted") });
  expect(String((kvs as { version: unknown }[])[0]?.version)).toBe("3");
});
