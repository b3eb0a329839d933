import { spawn } from "node:child_process";
import { once } from "node:events";
import { hostname } from "node:os";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { MAX_VALUE_BYTES } from "../../src/api/numbers.ts";
import type { Entry } from "../../src/index.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { holdRecipes } from "../console/recipes.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { MAIN } from "../harness/paths.ts";
import { kv, runSynod } from "./run-synod.ts";

const cluster = await startCluster();
const { client } = cluster;
const url = cluster.endpoints.join(",");
afterAll(() => cluster.close());
beforeEach(async () => void (await client.delete({ allKeys: true }, { ownKeys: true })));

const printed = async (...args: string[]): Promise<string> => String((await kv(url, args)).output);
const entries = (): Promise<Entry<Buffer>[]> => Readable.from(client.bytes().list("")).toArray();
const keys = async (): Promise<string[]> => (await entries()).map(({ key }) => key);
const pairs = async (): Promise<string[][]> => (await entries()).map(({ key, value }) => [key, value.toString("hex")]);
const putAll = (names: string[], value = "v") => Promise.all(names.map((key) => client.put(key, value)));

describe("synod kv", () => {
  it("deletes a prefix, but not the empty one of an unset variable", async () => {
    await putAll(["a/1", "a/2", "ab"]);
    expect((await kv(url, ["del", "--prefix", ""])).code).toBe(2);
    expect(await printed("del", "--prefix", "a/")).toMatch(/^revision \d+ \(deleted 2 keys\)\n$/);
    expect(await keys()).toEqual(["ab"]);
  });

  it("writes a key with a TTL, which outlives the command", async () => {
    const args = ["put", "k", "v", "--ttl", "5m", "--prev-revision", "0"];
    expect([(await kv(url, args)).code, (await kv(url, args)).code]).toEqual([0, 21]);
    expect((await client.lease((await client.get("k"))?.lease ?? "")).lease?.ttlMs).toBe(300_000);
    const leases = String((await runSynod(url, ["lease", "list", "--json"])).output);
    expect(JSON.parse(leases)).toMatchObject({ ttlMs: 300_000, keys: ["k"], more: false });
  });

  it("reads every page at the given revision", async () => {
    await putAll(["a", "b"], "v".repeat(MAX_VALUE_BYTES));
    const at = `--revision=${(await client.put("c", "old")).revision}`;
    await putAll(["c", "d"], "new");
    expect(await printed("get", "c", at)).toBe("old");
    expect((await printed("list", "--values", at)).slice(-7)).toBe("\nc\told\n");
    expect(await printed("export", "c", at)).toContain('"old"');
  });

  it("lists each value on one line that a terminal can show", async () => {
    await client.put("a", "one\ntwo\u001B");
    await client.bytes().put("b", Uint8Array.of(0xff));
    expect(await printed("list", "--values")).toBe("a\tone\\ntwo\\x1b\nb\tbase64:/w==\n");
  });

  it("runs a transaction, and its exit code says which branch ran", async () => {
    const take = JSON.stringify({
      if: [{ key: "k", exists: false }],
      then: [{ put: "k", value: "v" }],
      else: [{ get: "k" }],
    });
    expect((await kv(url, ["txn"], take)).code).toBe(0);
    const { code, output } = await kv(url, ["txn"], take);
    expect(String(output)).toMatch(/\(a condition failed\)\nread 1 of 1 key\nk\tv\n$/);
    expect(code).toBe(21);
  });

  it("prints the previous values that a transaction asks for", async () => {
    await putAll(["a", "b"], "old");
    const then = [
      { put: "a", value: "new", returnPrevious: true },
      { delete: "b", returnPrevious: true },
    ];
    const { output } = await kv(url, ["txn"], JSON.stringify({ then }));
    expect(String(output)).toContain("wrote 1 key, which was\told\ndeleted 1 key\nb\told\n");
  });

  it.each([
    [["put", "new", "v", "--ttl=60"], ""],
    [["del", "--prefix", "k"], ""],
    [["txn"], '{"then":[{"delete":"kept"}]}'],
    [["import"], '{"key":"new","value":""}\n{"exportedKeys":1,"revision":1}'],
  ])("refuses %j under a lost lock", async (args, input) => {
    await putAll(["kept"]);
    const { code, errors } = await kv(url, [...args, "--lock-key=job/1", "--fencing-token=1"], input);
    expect([code, errors]).toEqual([21, expect.stringMatching(/^SYNOD_ERR_LOCK_LOST/m)]);
    expect(await keys()).toEqual(["kept"]);
  });
});

describe("an export", () => {
  it("brings back any bytes, but no key on a granted lease, and nothing if it is cut", async () => {
    await putAll(
      Array.from({ length: 250 }, (_, index) => `many/${index}`),
      "",
    );
    await putAll(["..", "\uFEFFa\nb"], "\uFEFFgrün\r\n");
    await putAll(["large/1", "large/2"], "\0".repeat(MAX_VALUE_BYTES));
    await client.bytes().put(Uint8Array.of(0xff, 0), Uint8Array.of(0xfe, 0x0a));
    const before = await pairs();
    await client.put("session", "v", { lease: (await client.grantLease({ ttlMs: 600_000 })).id });
    const { output, errors } = await kv(url, ["export"]);
    expect(errors).toMatch(/Exported 256 keys .* will skip 1 key/);
    await client.delete({ allKeys: true });

    const cut = await kv(url, ["import"], output.subarray(0, output.lastIndexOf("{")));
    expect(cut).toMatchObject({ code: 1, errors: expect.stringContaining("incomplete") });
    expect(await keys()).toEqual([]);
    expect(String((await kv(url, ["import"], output)).output)).toMatch(/^Imported 255 keys. Skipped 1 key /);
    expect(await pairs()).toEqual(before);
  });

  it("shows one moment, although keys change while it waits for its reader", async () => {
    await putAll(["a", "b"], "v".repeat(MAX_VALUE_BYTES));
    await client.put("c", "old");
    const { stdout } = spawn(process.execPath, [MAIN, "kv", "export", "--endpoint", url]);
    await once(stdout, "readable");
    await putAll(["c", "d"], "new");
    expect((await text(stdout)).slice(-100)).toContain('{"key":"c","value":"old"}\n{"exportedKeys":3,');
  });
});

it("synod kv lists, exports and imports synod's own keys, but puts no data there", async () => {
  const tick = () => client.oncePerTick("job", () => {}, { everyMs: 3_600_000 });
  await tick();
  expect(await printed("list")).toContain("job.last-tick~synod");
  const exported = await printed("export");
  expect(await printed("del", "job.last-tick~synod")).toMatch(/^revision \d+\n$/);
  await kv(url, ["import"], exported);
  expect(await tick()).toBe(false);
  for (const command of [["kv", "put"], ["register"]])
    expect((await runSynod(url, [...command, "a/1~synod", "data"])).errors).toMatch(
      /^SYNOD_ERR_BAD_REQUEST.*leave it out/,
    );
});

it("synod locks shows semaphores, partitions and several locks, and tells two processes apart", async () => {
  await holdRecipes(client, 2, 1);
  const { output } = await runSynod(url, ["lock", "work/z", "--", process.execPath, MAIN, "locks", "work/"]);
  const rows = String(output)
    .trim()
    .split("\n")
    .slice(1)
    .map((line) => line.split(/ {2,}/).toSpliced(3, 4).join("|").replace(`${hostname()}[${process.pid}]`, "me"));
  expect(rows).toEqual([
    "work/a|lock, with work/b|holds|me",
    "work/b|lock, with work/a|holds|me",
    "work/orders|partition 0|holds|worker-0",
    "work/orders|partition 1|holds|worker-0",
    "work/orders|worker|holds|worker-0",
    "work/pool|semaphore of 2|holds|me",
    "work/pool|semaphore of 2|holds|me",
    "work/pool|semaphore of 2|waits|me",
    expect.stringContaining(`work/z|lock|holds|${hostname()}[`),
  ]);
  expect((await client.range("work/")).count).toBe(0);
});

it("synod locks shows holders and waiters in their order, and no other keys", async () => {
  const held = await holdLock(client, "jobs", { value: "first", ttlMs: 600_000 });
  // These keys are those of etcd's clients. They sort against the order of their arrival.
  for (const id of ["b", "a"])
    await client.put(`jobs/${id}`, id, { lease: (await client.grantLease({ id, ttlMs: 600_000 })).id });
  await client.put("jobs/c", "data", { lease: "a" });
  const table = String((await runSynod(url, ["locks"])).output);
  expect(table).toMatch(/^LOCK.*\njobs +lock +holds .* first\njobs +lock +waits .* b\njobs +lock +waits .* a\n$/);
  const lock = JSON.parse(String((await runSynod(url, ["locks", "jo", "--json"])).output));
  expect(lock).toMatchObject({
    name: "jobs",
    holders: [{ token: held.token }],
    waiters: [{ value: "b" }, { value: "a" }],
  });
  expect(String((await runSynod(url, ["locks", "jobs/a", "--json"])).output)).toBe("");
  await held.release();
});

it.each([
  [["export"], ""],
  [["list", "--json"], ""],
  [["txn", "--json"], '{"then":[{"get":"\u009B2J\u202E"}]}'],
])("the JSON of %j escapes what would control a terminal", async (args, input) => {
  await putAll(["\u009B2J\u202E"]);
  expect(String((await kv(url, args, input)).output)).toContain(String.raw`"key":"\u009b2J\u202e"`);
});

it.each(["lock", "elect"])("synod %s refuses to wait for the lock under which it runs", async (command) => {
  const inner = [process.execPath, MAIN, command, "job", "--", "true"];
  const { code, errors } = await runSynod(url, ["lock", "job", "--", ...inner]);
  expect([code, errors]).toEqual([125, expect.stringContaining("wait for itself")]);
});

it("synod lock takes a second lock whose name is a prefix of the first", async () => {
  const inner = [process.execPath, MAIN, "lock", "job", "--", "true"];
  expect((await runSynod(url, ["lock", "job/part", "--", ...inner])).code).toBe(0);
});
