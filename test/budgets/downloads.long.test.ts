// The bytes that `kv history` and `kv import` exchange with a member must not grow with values that they do not need.
import { expect, it } from "vitest";
import { countTraffic } from "../../bench/features/traffic.ts";
import { rangeOf } from "../../src/api/bytes.ts";
import { recentChanges } from "../../src/kv/revert/recent-changes.ts";
import { connectRaw } from "../../src/cli/connect.ts";
import { kv } from "../cli/run-synod.ts";
import { start } from "../client/start.ts";

interface Measured {
  readonly output: string;
  readonly errors: string;
  readonly bytes: number;
  readonly roundTrips: number;
}

async function measured(url: string, line: string, input?: string): Promise<Measured> {
  using traffic = await countTraffic(url);
  const { code, output, errors } = await kv(traffic.url, line.split(" "), input);
  expect(code, errors).toBe(0);
  return { output: String(output), errors, bytes: traffic.bytes, roundTrips: traffic.roundTrips };
}

/** Compacts to `revision` just before the first read of an old revision. */
function compactBeforeOldReads(service: Awaited<ReturnType<typeof start>>["service"], revision: number): void {
  const read = service.read.bind(service);
  service.read = (...call) => {
    if (call[0].type === "range" && call[0].revision > 0 && service.state.compactRevision < revision)
      service.execute({ type: "compact", revision, retry: { kind: "none" } });
    read(...call);
  };
}

const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);
const keyAt = (at: number): string => `p/${String(at).padStart(4, "0")}`;
/** A value of 10 kB whose first line is `name`. */
const large = (name: string): string => `${name}\n`.padEnd(10_000, "x");
const fileOf = (keys: readonly string[], value: string): string =>
  [...keys.map((key) => ({ key, value })), { exportedKeys: keys.length, revision: 0 }]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join("");

it.for([50, 500])("the history of %i versions downloads only the values that it shows", async (versions) => {
  const { client, url } = await start();
  for (const at of numbers(versions)) await client.put("p/a", large(`v${at}`));
  const { output, errors, bytes } = await measured(url, "history p/ --limit 2");
  expect(output.match(/[-+] v\d+/g)).toEqual([2, 1, 3, 2].map((back, at) => `${"-+"[at % 2]} v${versions - back}`));
  expect(errors).toContain(`Found ${versions} writes`);
  expect(bytes).toBeLessThan(45_000 + 150 * versions);
});

it("the history downloads only the values of the first keys of a large delete", async () => {
  const { client, url } = await start();
  await Promise.all(numbers(300).map((at) => client.put(keyAt(at), large(`v${at}`))));
  await client.transaction({ then: [{ delete: { prefix: "p/" } }] });
  const { output, bytes } = await measured(url, "history p/ --limit 1");
  expect(output).toMatch(/deleted p\/0004\n +- v4\n.*and 295 more keys; in all 300 deleted/s);
  expect(bytes).toBeLessThan(120_000);
});

it("the history stops showing and downloading the keys of a write after 256 KiB", async () => {
  const { client, url } = await start();
  await client.transaction({ then: numbers(5).map((at) => ({ put: keyAt(at), value: "x".repeat(200_000) })) });
  const { output, bytes } = await measured(url, "history p/");
  expect(output).toContain("and 3 more keys");
  expect(bytes).toBeLessThan(410_000);
});

it("the history reads the values of many writes in few round trips", async () => {
  const { client, url } = await start();
  await Promise.all(numbers(2_000).map((at) => client.put(keyAt(at), `v${at}\n`.padEnd(300, "x"))));
  const { output, roundTrips } = await measured(url, "history p/ --limit 2000");
  expect(output.match(/\+ v\d+/g)).toHaveLength(2_000);
  expect(roundTrips).toBeLessThan(20);
});

it("the history gets small values with their versions", async () => {
  const { client, url } = await start();
  await Promise.all(numbers(2_000).map((at) => client.put(keyAt(at), `v${at}`)));
  const { output, bytes } = await measured(url, "history p/ --limit 2000");
  expect(output.match(/\+ v\d+/g)).toHaveLength(2_000);
  expect(bytes).toBeLessThan(2_000 * 60);
});

it.for([
  ["before the command", false],
  ["before it reads the values", true],
] as const)("the history shows what its oldest write replaced, after a compaction %s", async ([, isLate]) => {
  const { client, url, service } = await start();
  await client.put("p/a", large("first"));
  const { revision } = await client.put("p/a", large("second"));
  await client.put("p/a", large("third"));
  if (isLate) compactBeforeOldReads(service, revision);
  else await client.compact(revision);
  const { output, errors } = await measured(url, "history p/ --limit 2");
  expect(output.match(/[-+] \w+/g)).toEqual(["- second", "+ third", "- first", "+ second"]);
  expect(errors).toContain("Found 2 writes");
});

it("the history starts again if the compaction reaches its first revision before it reads the values", async () => {
  const { client, url, service } = await start();
  await client.put("p/a", large("first"));
  const { revision } = await client.put("p/a", large("second"));
  compactBeforeOldReads(service, revision);
  await using raw = connectRaw(url);
  const { shown } = await recentChanges(raw, { range: rangeOf("p/"), limit: 1, sinceMs: 0 }, revision, () => {});
  expect(shown[0]?.text.match(/[-+] \w+/g)).toEqual(["- first", "+ second"]);
});

it.for([300, 3_000])("an import of %i keys downloads at most one page of the values between them", async (count) => {
  const { client, url } = await start();
  const keys = numbers(count).map(keyAt);
  for (const key of keys) await Promise.all([client.put(key, "small"), client.put(`${key}/other`, large(key))]);
  const { output, bytes } = await measured(url, "import", fileOf(keys, "small"));
  expect(output).toContain(`Found ${count} with that value already.`);
  expect(bytes).toBeLessThan(1_100_000 + count * 150);
});

it("an import reads adjacent keys by pages", async () => {
  const { client, url } = await start();
  const keys = numbers(1_280).map(keyAt);
  await Promise.all([...keys, "p/0000/other"].map((key) => client.put(key, "small")));
  const { output, bytes, roundTrips } = await measured(url, "import", fileOf(keys, "small"));
  expect(output).toContain("Found 1280 with that value already.");
  expect(roundTrips).toBeLessThanOrEqual(14);
  expect(bytes).toBeLessThan(1_280 * 50);
});
