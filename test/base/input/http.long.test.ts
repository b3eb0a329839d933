import { describe, expect, it } from "vitest";
import type { Route } from "../../../src/server/http/routes.ts";
import { MAX_JSON_PARTS } from "../../../src/base/input/json.ts";
import { MEMBER_ID } from "../../server/http/fake-service.ts";
import { rawSocket, type Running, startApi } from "../../server/http/fixture.ts";
import { AMBIGUOUS_TRANSACTIONS, mistakesIn, wholeTransaction, wrongJson } from "./mistakes.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const member = (digit: string): object => ({ id: digit.repeat(32), name: `m${digit}`, address: "h:1" });
const PLAN = { configuration: 7, force: true };
const HELD = { key: "a/7~synod", token: 1 };

/** A valid body with every field, for each POST route. */
const BODIES: Readonly<Record<string, object>> = {
  "/v1/transactions": wholeTransaction({ base64: "YQ==" }, "7"),
  "/v1/leases": { ttlMs: 5_000, id: "7" },
  "/v1/leases/:id/renew": {},
  "/v1/locks/acquire": { name: "a", id: "7".repeat(32), ttlMs: 5_000, value: "v", limit: 2, wait: false },
  "/v1/locks/renew": HELD,
  "/v1/locks/release": HELD,
  "/v1/archive": {
    name: "a",
    neededAbove: 1,
    archived: { timelineNumber: 1, slot: 1, revision: 1, sinceMs: 1 },
    error: "",
    choose: "",
    warning: "",
    askTime: true,
  },
  "/v1/compactions": { revision: 1 },
  "/v1/bootstrap": {
    memberId: MEMBER_ID,
    bootstrap: {
      cluster: "f".repeat(32),
      origin: bootstrappedAt(0),
      configuration: { voters: [member("1")], learners: [member("2")], removed: ["3".repeat(32)] },
      configurationSlot: 0,
    },
  },
  "/v1/peers": { peers: [{ id: MEMBER_ID, address: "h:1" }] },
  "/v1/reset": { memberId: MEMBER_ID, discardFork: false, force: false },
  "/v1/forks/clear": {},
  "/v1/members": { address: "h:1", id: MEMBER_ID, ...PLAN },
  "/v1/members/:id/promote": { replaces: "m1", ...PLAN },
  "/v1/members/:id/transfer-leadership": {},
};

/** The query of each route that needs one. */
const QUERIES: Readonly<Record<string, string>> = { "/v1/locks/holder": "name=a" };

/** Parameters that take any bytes. All others have a syntax. */
const FREE_PARAMETERS = new Set(["prefix", "key", "after", "name"]);

interface Request {
  readonly query?: string;
  readonly headers?: readonly string[];
  readonly body?: string | Buffer;
}

/** Sends a valid request with these changes, byte for byte, and returns the status. */
async function statusOf({ port }: Running, route: Pick<Route, "method" | "path">, changes: Request): Promise<number> {
  const { method, path } = route;
  const { query = QUERIES[path] ?? "", headers = [] } = changes;
  const { body = method === "POST" ? JSON.stringify(BODIES[path]) : "" } = changes;
  const target = `${path.replace(/:id|\*/, "7")}${query === "" ? "" : `?${query}`}`;
  const lines = [`${method} ${target} HTTP/1.1`, "host: localhost", `content-length: ${Buffer.byteLength(body)}`];
  const socket = await rawSocket(port);
  socket.write(`${[...lines, ...headers].join("\r\n")}\r\n\r\n`);
  socket.write(body);
  for await (const chunk of socket) return Number(String(chunk).split(" ", 2)[1]);
  throw new Error(`${method} ${target} got no response`);
}

/** Returns the wrong requests that some route did not refuse. None of them may reach the member. */
async function notRefused(wrongRequests: (route: Route) => readonly Request[]): Promise<string[]> {
  const running = await startApi();
  const faults = [];
  for (const route of running.api.routes) {
    for (const request of wrongRequests(route)) {
      const status = await statusOf(running, route, request);
      if (status !== 400) faults.push(`${route.method} ${route.path} ${JSON.stringify(request)}: ${status}`);
    }
  }
  const { requests, membership, cluster, resets } = running.service;
  if (requests + membership.calls.length + resets > 0 || cluster !== null) faults.push("a request reached the member");
  return faults;
}

describe("every route", () => {
  it("accepts the request that the following tests spoil", async () => {
    const running = await startApi();
    const posts = running.api.routes.filter(({ method }) => method === "POST");
    expect(posts.map(({ path }) => path).sort()).toEqual(Object.keys(BODIES).sort());
    for (const route of running.api.routes) expect(await statusOf(running, route, {}), route.path).not.toBe(400);
  });

  it("refuses unknown, repeated and malformed query parameters", async () => {
    const wrongQueries = (name: string): string[] => [
      `${name}=1&${name}=1`,
      `${name.toUpperCase()}=1`,
      `${name}=%zz`,
      ...(FREE_PARAMETERS.has(name) ? [] : [name, `${name}=`, `${name}=%201`, `${name}=1.5`, `${name}=z`]),
    ];
    const wrong = ({ access, query = {} }: Route): Request[] =>
      access === "public"
        ? []
        : ["unheardOf=1", ...Object.keys(query).flatMap(wrongQueries)].map((query) => ({ query }));
    expect(await notRefused(wrong)).toEqual([]);
  });

  it("ignores the query if it is public, so that no probe fails for it", async () => {
    const running = await startApi();
    for (const route of running.api.routes.filter(({ access }) => access === "public")) {
      const status = await statusOf(running, route, { query: "verbose&x=%zz&x=y" });
      expect(status, route.path).toBe(await statusOf(running, route, {}));
    }
  });

  it("refuses a mistake in any place of its JSON", async () => {
    const wrong = ({ method, path }: Route): Request[] =>
      method === "POST"
        ? mistakesIn(BODIES[path], wrongJson).map(({ value }) => ({ body: JSON.stringify(value) }))
        : [];
    expect(await notRefused(wrong)).toEqual([]);
  });

  it("refuses JSON that has a field twice", async () => {
    const wrong = ({ method, path }: Route): Request[] => {
      const json = method === "POST" ? JSON.stringify(BODIES[path]) : "";
      return [...json.matchAll(/"\w+":/g)].map(({ 0: field, index }) => ({
        body: `${json.slice(0, index)}${field}null,${json.slice(index)}`,
      }));
    };
    expect(await notRefused(wrong)).toEqual([]);
  });

  it("refuses a body that it would not read", async () => {
    const wrong = ({ method }: Route): Request[] =>
      method === "GET" || method === "DELETE" ? [{ body: '{"prevRevision":1}' }] : [];
    expect(await notRefused(wrong)).toEqual([]);
  });

  it("refuses headers that are ambiguous, or that would change the meaning of a write", async () => {
    const ambiguous = [
      ["authorization: Bearer a", "authorization: Bearer b"],
      ["idempotency-key: a", "idempotency-key: b"],
      ["host: 127.0.0.1"],
    ];
    const ofWrites = [
      ['if-match: "1"'],
      ["if-none-match: *"],
      ["content-encoding: gzip"],
      ["content-range: bytes 1-2/9"],
      ["synod-mod-revision: 1"],
      ["synod-lease: 7"],
    ];
    const wrong = ({ method }: Route): Request[] =>
      [...ambiguous, ...(method === "GET" ? [] : ofWrites)].map((headers) => ({ headers }));
    expect(await notRefused(wrong)).toEqual([]);
  });
});

describe("POST /v1/transactions", () => {
  const refusesAll = async (bodies: readonly (string | Buffer)[]): Promise<void> => {
    const wrong = ({ path }: Route): Request[] => (path === "/v1/transactions" ? bodies.map((body) => ({ body })) : []);
    expect(await notRefused(wrong)).toEqual([]);
  };

  it("refuses the same ambiguous transactions as the library", async () => {
    await refusesAll(AMBIGUOUS_TRANSACTIONS.map((request) => JSON.stringify(request)));
  });

  it("refuses an empty body, instead of saying that it succeeded", async () => {
    await refusesAll([""]);
  });

  it("refuses malformed base64, instead of deleting every key", async () => {
    const texts = ["a", "", "=", "smFsy", "YQ=", "YQ===", "YR==", "Y Q==", "YQ==YQ==", "-_-_"];
    await refusesAll(texts.map((base64) => JSON.stringify({ then: [{ delete: { prefix: { base64 } } }] })));
  });

  it("refuses text that is not UTF-8, a field that hides in escapes, and too much JSON", async () => {
    await refusesAll([
      Buffer.from('{"then":[{"put":"a","value":"caf\xe9"}]}', "latin1"),
      '{"if":[{"key":"a\\\\","exists":true}],"\\u0069f":[]}',
      `${"[".repeat(MAX_JSON_PARTS + 1)}${"]".repeat(MAX_JSON_PARTS + 1)}`,
    ]);
  });

  it("takes base64 without padding, and strings that look like JSON", async () => {
    const { url } = await startApi();
    const value = '{"a":1,"a":2}\\';
    const body = JSON.stringify({ then: [{ put: { base64: "YQ" }, value }] });
    await fetch(`${url}/v1/transactions`, { method: "POST", body });
    expect(await (await fetch(`${url}/v1/kv/a`)).text()).toBe(value);
  });
});

it("a list takes a cursor or a key to start after, but not both", async () => {
  expect(
    await statusOf(await startApi(), { method: "GET", path: "/v1/kv" }, { query: "cursor=1~YQ~Yg~&after=b" }),
  ).toBe(400);
});

it("a key that is not percent-encoded does not become another key", async () => {
  const running = await startApi();
  expect(await statusOf(running, { method: "PUT", path: "/v1/kv/é" }, {})).toBe(400);
  expect(await statusOf(running, { method: "GET", path: "/v1/kv" }, { query: "prefix=é" })).toBe(400);
});

it.each(["[0]:1", "a%:1", "a|b:1", "a\\b:1", "999.1.1.1:1", "h:0", "h:65536"])(
  "%s is refused as an address",
  async (address) => {
    const wrong = ({ path, method }: Route): Request[] => {
      const json = method === "POST" ? JSON.stringify(BODIES[path]) : "";
      return json.includes('"h:1"') ? [{ body: json.replace('"h:1"', JSON.stringify(address)) }] : [];
    };
    expect(await notRefused(wrong)).toEqual([]);
  },
);
