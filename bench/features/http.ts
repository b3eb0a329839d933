// The HTTP API beside etcd's JSON gateway, and the views of the console.
import { EventEmitter } from "node:events";
import { requestTo } from "../../src/console/server/link-token.ts";
import { base64, call } from "../systems/etcd-http.ts";
import { type Contend, ETCD_GATEWAY, SYNOD_HTTP } from "../systems/http-locks.ts";
import { entryAt, type Feature, PREFIX, type Program, repeat } from "./feature.ts";

const CALLERS = 20;
const TURNS = 10;
const PAGE = 1_000;
const ETCD_RANGE = { key: base64(PREFIX), range_end: base64(PREFIX.replace(/\/$/, "0")) };

async function send(url: string | URL, init?: RequestInit): Promise<string> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return response.text();
}

const post = (url: string, body: object): Promise<string> => send(url, { method: "POST", body: JSON.stringify(body) });

const each =
  (request: (url: string, key: string, value: string) => unknown): Program =>
  ({ url, size }) =>
    repeat(size, (index) => request(url, ...entryAt(index)), CALLERS);

const allPages =
  (path: string): Program =>
  async ({ url }) => {
    for (let page = { more: true, cursor: "" }; page.more;)
      page = JSON.parse(await send(`${url}${path}&limit=${PAGE}${page.cursor && `&cursor=${page.cursor}`}`));
  };

const allEtcdPages: Program = async ({ url }) => {
  for (let [key, more] = [ETCD_RANGE.key, true]; more;) {
    const page = JSON.parse(await post(`${url}/v3/kv/range`, { ...ETCD_RANGE, key, limit: PAGE }));
    [key, more] = [btoa(`${atob(page.kvs.at(-1).key)}\0`), page.more];
  }
};

/** Writes all keys, and then reads that many events from the watch that `open` begins at their first revision. */
const watchHistory =
  (
    put: (url: string, key: string, value: string) => Promise<number>,
    open: (url: string, from: number) => Promise<Response>,
  ): Program =>
  async ({ url, size, begin }) => {
    let [from, text] = [Infinity, ""];
    await repeat(size, (index) => put(url, ...entryAt(index)).then((at) => (from = Math.min(from, at))), CALLERS);
    await put(url, `${PREFIX}end`, "the last value");
    await begin();
    for await (const part of (await open(url, from)).body ?? [])
      if ((text = text.slice(-20) + Buffer.from(part).toString()).includes(base64("the last value"))) return;
  };

const contend =
  (prepare: Contend): Program =>
  async ({ url, size }) => {
    await repeat(size, async () => repeat(TURNS, await prepare(url, "job")), size);
    return { items: size * TURNS };
  };

const put = async (url: string, key: string, body: string): Promise<number> =>
  JSON.parse(await send(`${url}/v1/kv/${key}`, { method: "PUT", body })).revision;
const etcdPut = async (url: string, key: string, value: string): Promise<number> =>
  Number(JSON.parse(await post(`${url}/v3/kv/put`, { key: base64(key), value: base64(value) })).header.revision);

const REQUESTS = [1_000, "keys"] as const;
const KEYS = [5_000, "keys"] as const;

export const HTTP: readonly Feature[] = [
  { id: "HTTP put", size: REQUESTS, synod: each(put), etcd: each(etcdPut) },
  {
    id: "HTTP get",
    size: REQUESTS,
    given: "keys",
    synod: each((url, key) => send(`${url}/v1/kv/${key}`)),
    etcd: each((url, key) => post(`${url}/v3/kv/range`, { key: base64(key) })),
  },
  { id: "HTTP list", size: KEYS, given: "keys", synod: allPages(`/v1/kv?prefix=${PREFIX}`), etcd: allEtcdPages },
  {
    id: "HTTP transaction",
    size: REQUESTS,
    synod: each((url, key, value) =>
      post(`${url}/v1/transactions`, { if: [{ key, exists: false }], then: [{ put: key, value }] }),
    ),
    etcd: each((url, key, value) =>
      post(`${url}/v3/kv/txn`, {
        compare: [{ key: base64(key), target: "CREATE", create_revision: 0 }],
        success: [{ request_put: { key: base64(key), value: base64(value) } }],
      }),
    ),
  },
  {
    id: "HTTP lease",
    size: [500, "leases"],
    synod: each(async (url) => {
      const { id } = await call<{ id: string }>(url, "/v1/leases", { ttlMs: 60_000 });
      await send(`${url}/v1/leases/${id}`, { method: "DELETE" });
    }),
    etcd: each(async (url) => {
      const { ID } = await call<{ ID: string }>(url, "/v3/lease/grant", { TTL: 60 });
      await post(`${url}/v3/lease/revoke`, { ID });
    }),
  },
  {
    id: "HTTP watch",
    size: [1_000, "events"],
    synod: watchHistory(put, (url, from) => fetch(`${url}/v1/watch?prefix=${PREFIX}&from=${from}`)),
    etcd: watchHistory(etcdPut, (url, from) =>
      fetch(`${url}/v3/watch`, {
        method: "POST",
        body: JSON.stringify({ create_request: { ...ETCD_RANGE, start_revision: from } }),
      }),
    ),
  },
  { id: "HTTP lock", size: [10, "contenders"], item: "turn", synod: contend(SYNOD_HTTP), etcd: contend(ETCD_GATEWAY) },
  { id: "HTTP list of locks", size: [500, "locks"], given: "locks", synod: allPages("/v1/locks?prefix=") },
];

/** Runs the console's server, and asks it for a view as the browser does with each refresh. */
const view =
  (path: string): Program =>
  async ({ url, begin }) => {
    const { serveLive } = await import("../../src/local/dev/live-server.ts");
    const nodes = () => [{ name: "n1", url, state: "running", pid: null } as const];
    const source = Object.assign(new EventEmitter(), { list: nodes, reachable: nodes });
    const options = {
      cluster: "bench",
      command: () => "synod",
      isPlayground: false,
      actionsOf: () => [],
      addRoutes: () => {},
    };
    const request = requestTo((await serveLive(source, options)).consoleLink, `/console/api/${path}`);
    await begin();
    await repeat(TURNS, () => send(request.url, request));
  };

export const CONSOLE: readonly Feature[] = [
  { id: "console, keys", size: KEYS, given: "keys", synod: view(`level?prefix=${PREFIX}`) },
  { id: "console, history", size: KEYS, given: "keys", synod: view(`history?key=${entryAt(0)[0]}`) },
  { id: "console, space", size: KEYS, given: "keys", synod: view(`space?prefix=${PREFIX}`) },
  { id: "console, locks", size: [500, "locks"], given: "locks", synod: view("locks") },
  { id: "console, leases", size: [500, "locks"], given: "locks", synod: view("leases") },
  { id: "console, members", size: KEYS, given: "keys", synod: view("members") },
];
