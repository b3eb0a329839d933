import { describe, expect, it } from "vitest";
import { type Entry, SynodError, type TransactionRequest } from "../../src/index.ts";
import { kv } from "../cli/run-synod.ts";
import { start, type Started } from "./start.ts";

const numbered = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}${1_000 + index}`);
const [LARGE, JOBS, TINY] = [numbered("large/", 4), numbered("jobs/", 300), numbered("tiny/", 2_500)];
const sizeOf = (key: string) => (key.startsWith("large") ? 600_000 : key.startsWith("jobs") ? 10_000 : 1);
const sized = (keys: string[]) => keys.map((key) => `${key} ${sizeOf(key)}`);

async function filled(): Promise<Started> {
  const started = await start();
  for (const key of [...LARGE, ...JOBS, ...TINY, "small"]) started.service.change([key], "x".repeat(sizeOf(key)));
  return started;
}

interface Result {
  type: string;
  results?: readonly Result[];
  items?: readonly Entry[];
  previous?: unknown;
}

/** For each step that returns a list, its keys with the sizes of their values. */
const listsIn = (results: readonly Result[], encoding: BufferEncoding): string[][] =>
  results.flatMap((result) => {
    if (result.type === "transaction") return listsIn(result.results ?? [], encoding);
    const items = result.type === "put" ? null : (result.items ?? (result.previous as Entry[]));
    return items === null ? [] : [items.map(({ key, value }: Entry) => `${key} ${Buffer.byteLength(value, encoding)}`)];
  });

const post = (url: string, request: object) =>
  fetch(`${url}/v1/transactions`, {
    method: "POST",
    headers: { "idempotency-key": "once" },
    body: JSON.stringify(request),
  });

const INTERFACES = {
  "the client": async ({ client }: Started, request: TransactionRequest) =>
    listsIn((await client.transaction(request, { idempotencyKey: "once" })).results, "utf8"),
  HTTP: async ({ url }: Started, request: TransactionRequest) =>
    listsIn((await (await post(url, request)).json()).results, "base64"),
  "synod kv txn": async ({ url }: Started, request: TransactionRequest) => {
    const { output } = await kv(url, ["txn", "--json", "--idempotency-key", "once"], JSON.stringify(request));
    return listsIn(JSON.parse(String(output)).results, "base64");
  },
};

const then = [
  ...[...LARGE, "small", "missing"].map((get) => ({ get })),
  { range: { prefix: "tiny/" } },
  { range: { prefix: "jobs/" }, limit: 250, order: { by: "modRevision", descending: true } },
  { range: { prefix: "jobs/" }, limit: 3, filter: { minModRevision: 10 } },
  { put: "large/1001", value: "new" },
  { range: { prefix: "large/" } },
  { delete: "large/1002", returnPrevious: true },
  { transaction: { then: [{ delete: { prefix: "jobs/" }, returnPrevious: true }, { range: { prefix: "jobs/" } }] } },
] as const;
const expected = [
  ...[...LARGE, "small"].map((key) => sized([key])),
  [],
  sized(TINY),
  sized(JOBS.toReversed().slice(0, 250)),
  sized(JOBS.slice(4, 7)),
  sized(LARGE).with(1, "large/1001 3"),
  sized(["large/1002"]),
  sized(JOBS),
  [],
];

describe("a transaction that reads more than fits into one answer", () => {
  it.for(Object.entries(INTERFACES))("returns all of it through %s, also when it is repeated", async ([, run]) => {
    const started = await filled();
    expect(await run(started, { then })).toEqual(expected);
    expect(await run(started, { then })).toEqual(expected);
  });

  it("has a cursor over HTTP where its own limit ends a range", async () => {
    const { url } = await filled();
    const { results } = await (await post(url, { then: [{ range: { prefix: "jobs/" }, limit: 298 }] })).json();
    const [{ items, more, cursor, revision }] = results;
    expect([items.length, more]).toEqual([298, true]);
    const rest = await (await fetch(`${url}/v1/kv?prefix=jobs/&cursor=${cursor}&revision=${revision}`)).json();
    expect(rest.items.map(({ key }: Entry) => key)).toEqual(JOBS.slice(298));
  });

  it("says that it ran, if the rest cannot be read", async () => {
    const { client, url, service } = await filled();
    const { revision } = service.state;
    const read = service.read.bind(service);
    service.read = (query, consistency, done) =>
      query.type === "range" ? done(new SynodError("SYNOD_ERR_COMPACTED")) : read(query, consistency, done);
    const request = { then: LARGE.map((get) => ({ get })) };
    const lost = { code: "SYNOD_ERR_RESULT_LOST", details: { revision, succeeded: true } };
    await expect(client.transaction(request)).rejects.toMatchObject(lost);
    const response = await post(url, request);
    expect([response.status, await response.json()]).toMatchObject([410, lost]);
  });

  it("sees a lock's key that a delete of the data around it has left", async () => {
    const { client, service } = await filled();
    const lock = "jobs/1~synod";
    service.change([lock], "held");
    const steps = [{ delete: { prefix: "jobs/" } }, ...LARGE.slice(1).map((get) => ({ get }))];
    const { results } = await client.transaction({ then: [...steps, { get: lock }, { delete: lock }] });
    expect(results[4]).toMatchObject({ items: [{ key: lock, value: "held" }] });
  });
});

it.for(["--json", "--values", "--local"])("synod kv list %s prints every key", async (flag) => {
  const { url } = await filled();
  const { code, output, errors } = await kv(url, ["list", "tiny/", flag]);
  expect({ code, errors }).toEqual({ code: 0, errors: "" });
  expect(String(output).match(/tiny\/\d+|KEY/g)).toEqual(flag === "--local" ? ["KEY", ...TINY] : TINY);
});

it.for(["", "&prefix=q/", "&revision=0"])(
  "a list over HTTP goes on at its moment, and to its end, with a cursor%s",
  async (prefix) => {
    const { url, service } = await start();
    service.change(["q/b", "q/c", "q/z", "secret"]);
    const pages = [await (await fetch(`${url}/v1/kv?prefix=q/&limit=1`)).json()];
    service.change(["q/a"]);
    service.change(["q/z"], "");
    while (pages.at(-1).more)
      pages.push(await (await fetch(`${url}/v1/kv?limit=1&cursor=${pages.at(-1).cursor}${prefix}`)).json());
    expect(pages.map(({ items, revision }) => `${items[0].key} ${revision}`)).toEqual(["q/b 2", "q/c 2", "q/z 2"]);
  },
);

it("a sorted or filtered range has no cursor, because the list would go on with other keys", async () => {
  const { url, service } = await start();
  service.change(["a", "b", "c"]);
  const selections = [{}, { order: { by: "key", descending: true } }, { filter: { minModRevision: 1 } }];
  const steps = selections.map((selection) => ({ range: { start: "a" }, limit: 1, ...selection }));
  const { results } = await (await post(url, { then: steps })).json();
  expect(results.map(({ more, cursor }: Record<string, unknown>) => [more, cursor !== undefined])).toEqual([
    [true, true],
    [true, false],
    [true, false],
  ]);
});

it("a range between two writes has no cursor, because no revision shows what it saw", async () => {
  const { url, service } = await start();
  service.change(["r/1", "r/2"]);
  const range = { range: { prefix: "r/" }, limit: 1 };
  const steps = [range, { put: "log", value: "" }, { transaction: { then: [range] } }, { delete: "r/2" }];
  const { results } = await (await post(url, { then: steps })).json();
  expect([results[0].cursor, results[2].results[0].cursor]).toEqual([expect.any(String), undefined]);
});

const CLEAR = { then: [{ delete: { prefix: "jobs" } }] };

it.for([
  ["synod kv del", (url: string) => kv(url, ["del", "--prefix", "jobs"])],
  ["synod kv txn", (url: string) => kv(url, ["txn"], JSON.stringify(CLEAR))],
  ["HTTP", (url: string) => post(url, CLEAR)],
] as const)("a delete of a prefix through %s ends no lock, and repeats no tick", async ([, clear]) => {
  const { client, url } = await start();
  const tick = () => client.oncePerTick("jobs-report", () => {}, { everyMs: 3_600_000, at: new Date(now) });
  const now = Date.now();
  await Promise.all([tick(), client.put("jobs/1", "data")]);
  await client.withLock("jobs", async (lock) => {
    await clear(url);
    await lock.client.put("done", "yes");
  });
  expect([await client.get("jobs/1"), await tick()]).toEqual([null, false]);
});
