import { expect, it } from "vitest";
import { start } from "../client/start.ts";
import { kv, runSynod } from "./run-synod.ts";

const DAY_MS = 86_400_000;
const linesOf = (output: Buffer) =>
  String(output)
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
const fileOf = (...lines: object[]) =>
  [...lines, { exportedKeys: lines.length, revision: 0 }].map((line) => `${JSON.stringify(line)}\n`).join("");

/** The second id is among those that the state gives to the leases of keys with a TTL. */
const GRANTED = ["a", "4000000000000005"];

it.for(GRANTED)("an export brings back a key with a TTL, and only marks one on the lease %s", async (id) => {
  const { client, url, service } = await start();
  service.execute({ type: "grantLease", id: BigInt(`0x${id}`), ttlMs: 60_000, nonce: 0, retry: { kind: "none" } });
  await client.put("k/plain", "1");
  await client.put("k/process", "2", { lease: id });
  await client.put("k/trial", "3", { ttlMs: 30 * DAY_MS });
  const { output, errors } = await kv(url, ["export", "k/"]);
  expect(linesOf(output)).toEqual([
    { key: "k/plain", value: "1" },
    { key: "k/process", value: "2", leased: true },
    { key: "k/trial", value: "3", ttlMs: 30 * DAY_MS },
    { exportedKeys: 3, revision: 4 },
  ]);
  expect(errors).toMatch(/^Exported 3 keys at revision 4\. An import will skip 1 key /);

  await kv(url, ["del", "--prefix", "k/"]);
  expect(String((await kv(url, ["import"], output)).output)).toMatch(/^Imported 2 keys\. Skipped 1 key /);
  const [plain, trial, ...others] = (await client.range("k/")).items;
  expect([plain, trial, others]).toMatchObject([{ key: "k/plain", lease: null }, { key: "k/trial", value: "3" }, []]);
  expect(await client.lease(trial?.lease ?? "")).toMatchObject({ lease: { ttlMs: 30 * DAY_MS } });
});

it.for([
  ["got another TTL", "old", { ttlMs: 2 * DAY_MS }, { ttlMs: 2 * DAY_MS }],
  ["became permanent", "old", {}, {}],
  ["got another value and TTL", "new", { ttlMs: 2 * DAY_MS }, { leased: true }],
  ["got a permanent value", "new", {}, { leased: true }],
] as const)("an export has a key that %s after its revision", async ([, value, options, fields]) => {
  const { client, url } = await start();
  const { revision } = await client.put("session", "old", { ttlMs: DAY_MS });
  await client.put("session", value, options);
  const { output } = await kv(url, ["export", "--revision", String(revision)]);
  expect(linesOf(output)[0]).toEqual({ key: "session", value: "old", ...fields });
});

it("an import overwrites a key that gets a new TTL before each of its writes", async () => {
  const { client, url, service } = await start();
  await client.put("busy", "old", { ttlMs: DAY_MS });
  const write = service.write.bind(service);
  service.write = (command, done) => {
    const put = { type: "put", key: Buffer.from("busy"), value: Buffer.from("old"), lease: 0n, ttlMs: DAY_MS } as const;
    const transaction = { compares: [], success: [{ ...put, returnPrevious: false }], failure: [] };
    if (Buffer.from(command).includes("imported"))
      service.execute({ type: "transaction", transaction, retry: { kind: "none" } });
    write(command, done);
  };
  const { output } = await kv(url, ["import", "--yes"], fileOf({ key: "busy", value: "imported" }));
  expect([String(output), (await client.get("busy"))?.value]).toEqual([
    expect.stringMatching(/\nImported 1 key.\n$/),
    "imported",
  ]);
});

it("an import asks about a key that gets a new value and TTL before each read, and then writes it", async () => {
  const { client, url, service } = await start();
  const read = service.read.bind(service);
  service.read = (...call) => {
    const put = {
      type: "put",
      key: Buffer.from("busy"),
      value: Buffer.from(`${service.requests}`),
      lease: 0n,
    } as const;
    const transaction = { compares: [], success: [{ ...put, ttlMs: DAY_MS, returnPrevious: false }], failure: [] };
    service.execute({ type: "transaction", transaction, retry: { kind: "none" } });
    read(...call);
  };
  const { output } = await kv(url, ["import", "--yes"], fileOf({ key: "busy", value: "imported" }));
  service.read = read;
  expect(String(output)).toMatch(/^--- a\/busy\tTTL[^]*Imported 1 key\.\n$/);
  expect((await client.get("busy"))?.value).toBe("imported");
});

it("an import leaves a key on a granted lease alone, even if it gets one after the comparison", async () => {
  const { client, url, service } = await start();
  const { id } = await client.grantLease({ ttlMs: 60_000 });
  await client.put("early", "alive", { lease: id });
  for (const key of ["expired", "late", "session"]) await client.put(key, "old", { ttlMs: DAY_MS });
  const write = service.write.bind(service);
  service.write = (command, done) => {
    service.write = write;
    const then = [{ put: "late", value: "alive", lease: id }, { delete: "expired" }];
    void client.transaction({ then }).then(() => write(command, done));
  };
  const file = fileOf(...["early", "expired", "late", "session"].map((key) => ({ key, value: "imported" })));
  const { code, output } = await kv(url, ["import", "--yes"], file);
  expect([code, String(output)]).toEqual([0, expect.stringMatching(/Imported 2 keys\. Skipped 2/)]);
  expect((await client.range("")).items).toMatchObject([
    { key: "early", value: "alive", lease: id },
    { key: "expired", value: "imported", lease: null },
    { key: "late", value: "alive", lease: id },
    { key: "session", value: "imported", lease: null },
  ]);
});

it("an import asks before a key gains, loses or shortens its TTL, but not when it is repeated", async () => {
  const { client, url } = await start();
  const [lasting, expiring] = [fileOf({ key: "a", value: "1" }), fileOf({ key: "a", value: "1", ttlMs: DAY_MS })];
  const codes = [];
  for (const file of [expiring, expiring, fileOf({ key: "a", value: "1", ttlMs: 2_000 }), lasting])
    codes.push((await kv(url, ["import"], file)).code);
  await client.put("a", "1");
  codes.push((await kv(url, ["import"], expiring)).code);
  expect(codes).toEqual([0, 0, 1, 1, 1]);
});

it.for([{ ttlMs: 0 }, { ttlMs: 31 * DAY_MS }, { ttlMs: "5000" }, { leased: "yes" }, { ttlMs: DAY_MS, leased: true }])(
  "an import with %j in a line changes nothing",
  async (fields) => {
    const { url, service } = await start();
    const { errors } = await kv(url, ["import"], fileOf({ key: "a", value: "" }, { key: "b", value: "", ...fields }));
    expect(errors).toMatch(/^SYNOD_ERR_BAD_REQUEST: Line 2 .*(ttlMs|leased)/);
    expect(service.state.counts.keys).toBe(0);
  },
);

it("synod lease list prints more leases than fit into one answer", async () => {
  const { url, service } = await start();
  for (let id = 1n; id <= 10_001n; id++)
    service.execute({ type: "grantLease", id, ttlMs: 60_000, nonce: 0, retry: { kind: "none" } });
  const { output, errors } = await runSynod(url, ["lease", "list", "--json"]);
  expect([new Set(linesOf(output).map(({ id }) => id)).size, errors]).toEqual([10_001, ""]);
});
