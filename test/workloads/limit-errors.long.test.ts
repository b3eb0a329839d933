import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { limitError } from "../../src/base/limit-errors.ts";
import { type ClientOptions, SynodClient } from "../../src/index.ts";
import { MemoryAccounting } from "../../src/net/memory-accounting/accounting.ts";
import type { ApiOptions } from "../../src/server/http/server.ts";
import { MAIN } from "../harness/paths.ts";
import { Program } from "../harness/program.ts";
import { ROOT } from "../../tools/programs.ts";
import { errorOf, startApi } from "../server/http/fixture.ts";
import { clientSocket } from "../support/client-socket.ts";

const TIMEOUT_MS = 4_000;

function connect(url: string, options: ClientOptions = {}): SynodClient {
  const client = new SynodClient({ endpoints: [url], timeoutMs: TIMEOUT_MS, ...options });
  client.on("warning", () => {});
  onTestFinished(() => client.close({ timeoutMs: 100 }));
  return client;
}

/** Makes a call twice, so that the second one waits within the client. */
function second(client: SynodClient, call: (client: SynodClient) => Promise<unknown>): Promise<unknown> {
  call(client).catch(() => {});
  return call(client);
}

function warningOf(client: SynodClient, call: (client: SynodClient) => Promise<unknown>): Promise<unknown> {
  call(client).catch(() => {});
  return new Promise((resolve) => client.on("warning", resolve));
}

/** Each path ends with what its user sees. */
const PATHS: Record<string, (url: string) => Promise<unknown>> = {
  get: (url) => connect(url).get("a"),
  put: (url) => connect(url).put("a", "1"),
  list: (url) => connect(url).list("a").next(),
  mirror: (url) => connect(url).mirror("a"),
  lease: (url) => connect(url).grantLease({ ttlMs: 5_000 }),
  "a get while other members are down": (url) => connect(`${url},127.0.0.1:1,127.0.0.1:2`).get("a"),
  "a queued get": (url) => second(connect(url, { maxOutstanding: 1 }), (client) => client.get("a")),
  "a queued update": (url) => second(connect(url), (client) => client.update("a", () => "1")),
  "a lock with waitMs": (url) => connect(url, { timeoutMs: 60_000 }).withLock("a", () => {}, { waitMs: TIMEOUT_MS }),
  "a lock that keeps waiting": (url) => warningOf(connect(url), (client) => client.withLock("a", () => {})),
  watch: (url) => warningOf(connect(url), (client) => client.watch("a").begun),
  HTTP: async (url) => (await errorOf(fetch(`${url}/v1/kv/a`))).body.message,
  async CLI(url) {
    const program = new Program([process.execPath, MAIN, "kv", "get", "a"], { SYNOD_ENDPOINT: url });
    await program.says(/SYNOD_ERR_.*\n/);
    program.child.kill();
    await program.ended;
    return program.output;
  },
};

/** Opens WebSockets until the member refuses one. */
async function fullOfClients(options: Partial<ApiOptions>): Promise<string> {
  const { url, endpoint } = await startApi(options);
  for (;;) {
    const socket = clientSocket(endpoint);
    onTestFinished(() => socket.terminate());
    if ((await once(socket, "open").catch(() => null)) === null) return url;
  }
}

async function refusingRequests(): Promise<string> {
  const { url, service } = await startApi();
  service.refuse = () => limitError("pendingWrites");
  service.watch = () => {
    throw limitError("pendingWrites");
  };
  return url;
}

it("the limit and the advice reach the user on every path", async () => {
  const members = [
    [await fullOfClients({ maxConnections: 60 }), /"Connections to one member".*Reuse one client/],
    [
      await fullOfClients({ accounting: new MemoryAccounting(2 * 1024 * 1024) }),
      /"Memory for clients".*Reuse one client/,
    ],
    [await refusingRequests(), /"Unanswered writes".*Send fewer/],
  ] as const;
  const checks = members.flatMap(([url, expected]) =>
    Object.entries(PATHS).map(async ([name, path]) => {
      expect.soft(await path(url).then(String, String), name).toMatch(expected);
    }),
  );
  await Promise.all(checks);
});

const manyHeaders = Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`h${index}`, "x"]));

it.each<[string, RequestInit]>([
  ["at most 256 headers. Send fewer", { headers: manyHeaders }],
  ["at most 65536 bytes. Shorten them", { headers: { long: "x".repeat(66_000) } }],
  ["more than 100000 parts. Split", { body: `[${"0,".repeat(100_000)}0]` }],
])("an oversized HTTP request is told: %s", async (text, init) => {
  const { url } = await startApi();
  const headers = { "content-type": "application/json" };
  const { body } = await errorOf(fetch(`${url}/v1/transactions`, { method: "POST", headers, ...init }));
  expect(body.message).toContain(text);
});

it("no source uses the default message of SYNOD_ERR_BUSY, which names no limit", () => {
  const isBare = (file: string): boolean => readFileSync(file, "utf8").includes('SynodError("SYNOD_ERR_BUSY")');
  expect(globSync(join(ROOT, "src/**/*.ts")).filter(isBare)).toEqual([]);
});
