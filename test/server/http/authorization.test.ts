import { describe, expect, it } from "vitest";
import type { Key } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { fetchWith, type FetchOptions } from "../../../src/security/credentials/authenticated-fetch.ts";
import { key, keyText } from "../../security/cluster-key/keys.ts";
import { jsonRoutes } from "../../../src/server/http/server.ts";
import { FakeService, MEMBER_ID } from "./fake-service.ts";
import { errorOf, startApi } from "./fixture.ts";
import { startKeyedApi } from "./key-gate.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const MEMBER = { id: MEMBER_ID, name: "m1", address: "127.0.0.1:7001" };
const BOOTSTRAP = {
  cluster: "f".repeat(32),
  origin: bootstrappedAt(0),
  configuration: { voters: [MEMBER], learners: [], removed: [] },
};

/** All routes that change members or leadership, each with a valid body. */
const GUARDED: readonly (readonly [method: string, path: string, body: object | null])[] = [
  ["POST", "/v1/bootstrap", { memberId: MEMBER_ID, bootstrap: BOOTSTRAP }],
  ["POST", "/v1/peers", { peers: [{ id: MEMBER_ID, address: "h:1" }] }],
  ["POST", "/v1/forks/clear", {}],
  ["POST", "/v1/reset", { memberId: MEMBER_ID }],
  ["POST", "/v1/members", { address: "h:1" }],
  ["POST", "/v1/members/:id/promote", {}],
  ["DELETE", "/v1/members/:id", null],
  ["POST", "/v1/members/:id/transfer-leadership", {}],
];

/** Routes that change only keys and their history, as `PUT /v1/kv/{key}` does. */
const OPEN: readonly string[] = [
  "POST /v1/transactions",
  "POST /v1/leases",
  "POST /v1/leases/:id/renew",
  "DELETE /v1/leases/:id",
  "POST /v1/compactions",
];

function call<Answer>(
  url: string,
  [method, path, body]: (typeof GUARDED)[number],
  headers: Record<string, string>,
  send: (url: string, options: FetchOptions) => Promise<Answer>,
): Promise<Answer> {
  const form: Record<string, string> = body === null ? {} : { "content-type": "application/json" };
  return send(url + path.replace(":id", "node-1"), {
    method,
    headers: { ...form, ...headers },
    ...(body === null ? {} : { body: JSON.stringify(body) }),
  });
}

describe("a cluster with a key", () => {
  const ring = new KeyRing([key(2), key(1)]);

  it.each(GUARDED)("requires a proof of it for %s %s", async (...guarded) => {
    const { url, service } = await startKeyedApi(ring);
    for (const headers of [{}, { authorization: `Bearer ${keyText(1)}` }, { authorization: "Bearer" }]) {
      const response = call(url, guarded, headers as Record<string, string>, fetch);
      expect((await response).headers.get("www-authenticate")).toBe("Bearer");
      expect(await errorOf(call(url, guarded, headers as Record<string, string>, fetch))).toMatchObject({
        status: 401,
        body: { code: "SYNOD_ERR_UNTRUSTED", retryable: false },
      });
    }
    const holderOf = (held: Key): ReturnType<typeof fetchWith> => fetchWith({ keys: new KeyRing([held]) });
    await expect(call(url, guarded, {}, holderOf(key(3)))).rejects.toMatchObject({ code: "SYNOD_ERR_UNTRUSTED" });
    expect([service.membership.calls, service.cluster, service.resets]).toEqual([[], null, 0]);
    for (const accepted of [key(1), key(2)])
      expect((await call(url, guarded, {}, holderOf(accepted))).status).toBe(200);
  });

  it("refuses a request before it reads the body", async () => {
    const { url } = await startKeyedApi(ring);
    const refused = fetch(`${url}/v1/members`, {
      method: "POST",
      body: "no JSON",
      headers: { "content-type": "application/json" },
    });
    expect((await errorOf(refused)).status).toBe(401);
  });

  it("requires no key for other requests", async () => {
    const { url } = await startKeyedApi(ring);
    expect((await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "1" })).status).toBe(200);
    for (const path of ["/v1/kv/a", "/v1/status", "/v1/members", "/v1/bootstrap", "/healthz", "/readyz", "/metrics"]) {
      expect((await fetch(url + path)).status).toBe(200);
    }
  });
});

describe("the table of routes", () => {
  it("requires the cluster's key for every route that changes more than keys", () => {
    const changing = jsonRoutes(new FakeService()).filter(({ method }) => method !== "GET");
    const named = (access: string): string[] =>
      changing.filter((route) => route.access === access).map(({ method, path }) => `${method} ${path}`);
    expect(named("clusterKey").toSorted()).toEqual(GUARDED.map(([method, path]) => `${method} ${path}`).toSorted());
    expect(named("client")).toEqual(OPEN);
    expect(changing).toHaveLength(GUARDED.length + OPEN.length);
  });
});

describe("a cluster without a key", () => {
  it.each(GUARDED)("requires no key for %s %s", async (...guarded) => {
    const { url } = await startApi();
    expect((await call(url, guarded, {}, fetch)).status).toBe(200);
  });
});
