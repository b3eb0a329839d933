import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { Person } from "../kv/revert/person.ts";
import { kv, runSynod } from "./run-synod.ts";

let cluster: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster[Symbol.asyncDispose]());

const run = async (line: string): Promise<string> =>
  String((await kv(cluster.endpoints.join(), line.split(" "))).output);

it("the first write to a new cluster has its author", async () => {
  await cluster.client.put("first", "");
  expect(await cluster.client.get("first")).toMatchObject({ author: expect.any(String), timeMs: expect.any(Number) });
});

it("get, list, export, history and revert take a time without an archive", async () => {
  const { client, endpoints } = cluster;
  await client.put("p/a", "old");
  await pause(5);
  const time = new Date().toISOString();
  await pause(5);
  await client.put("p/a", "new");
  const outputs = await Promise.all(
    ["get p/a", "list p/ --values", "export p/"].map((line) => run(`${line} --time ${time}`)),
  );
  expect(outputs).toEqual(["old", "p/a\told\n", expect.stringContaining('"old"')]);
  expect(await run(`history p/ --since ${time}`)).toMatch(
    /^revision .*\n.*\n.*\n\n {4}changed p\/a\n {6}- old\n {6}\+ new\n$/,
  );
  expect((await run("history p/ --since 1h")).match(/^revision/gm)).toHaveLength(2);
  await new Person({ SYNOD_ENDPOINT: endpoints.join() }).run(`synod kv revert p/ --yes --time ${time}`);
  expect((await client.get("p/a"))?.value).toBe("old");
});

it("both watches show who deleted a key", async () => {
  const { client, endpoints } = cluster;
  await client.put("w/a", "");
  const { revision } = await client.delete("w/a");
  const person = new Person({ SYNOD_ENDPOINT: endpoints.join() });
  const stamp = /"type":"delete","key":"w\/a","timeMs":\d{13},"author":"anonymous"/;
  for (const [line, expected] of [
    [`synod watch w/ --from ${revision}`, /delete +w\/a +by anonymous +at 20\S+Z\n/],
    [`synod watch w/ --from ${revision} --json`, stamp],
  ] as const)
    await person.start(line).says(expected);
  const { body } = await fetch(`${endpoints[0]}/v1/watch?prefix=w/&from=${revision}`);
  let text = "";
  for await (const part of body ?? []) if ((text += Buffer.from(part)).includes("delete")) break;
  expect(text).toMatch(stamp);
});

it("both lists of locks show since when each contender holds or waits", async () => {
  const { client, endpoints } = cluster;
  for (const id of "ab")
    await client.put(`job/${id}`, "", { lease: (await client.grantLease({ id, ttlMs: 600_000 })).id });
  const table = async () => String((await runSynod(endpoints.join(), ["locks"])).output);
  expect(await table()).toMatch(/holds +20\S+Z \(.* ago\) +anonymous.*\n.*waits +20\S+Z \(.* ago\) +anonymous/);
  await client.compact((await client.put("later", "")).revision);
  expect(await table()).toMatch(/holds .* ago or earlier, joined .* ago/);
  const { locks } = (await (await fetch(`${endpoints[0]}/v1/locks`)).json()) as { locks: Record<string, object[]>[] };
  const joined = { author: "anonymous", joinedMs: expect.any(Number) };
  expect(locks).toMatchObject([
    { holders: [{ ...joined, heldSinceMs: expect.any(Number), orEarlier: true }], waiters: [joined] },
  ]);
  expect(locks[0]?.["waiters"]?.[0]).not.toHaveProperty("heldSinceMs");
});

it("the history shows the changed fields of long JSON, and says if it cannot compare", async () => {
  const { client } = cluster;
  const flags = (on: number[]) =>
    Object.fromEntries(Array.from({ length: 400 }, (_, at) => [`flag${at}`, on.includes(at)]));
  for (const on of [[], [3, 390]]) await client.json().put("r/json", flags(on));
  expect(await run("history r/json --limit 1")).toMatch(/\+ +"flag3": true.*\+ +"flag390": true/s);
  for (const line of "ab") await client.put("r/lines", `${line}\n`.repeat(5_000));
  expect(await run("history r/lines --limit 1")).toContain("too different to compare");
});

it("the history keeps hostile, binary and long values off the terminal", async () => {
  const { client } = cluster;
  await client.put("q/\u001B[2J", "\u009B\nrevision 9");
  await client.bytes().put("q/binary", Uint8Array.of(0xff, 0));
  for (const end of "ab") await client.put("q/long", "x".repeat(500_000) + end);
  const output = await run("history q/");
  expect(output.replaceAll("\n", "")).not.toMatch(/\p{Cc}/u);
  expect(output.match(/^revision/gm)).toHaveLength(4);
  expect(output).toMatch(/- …x{30}a\n +\+ …x{30}b\n.*more lines.*2 bytes, not text/s);
  expect(output.length).toBeLessThan(6_000);
});
