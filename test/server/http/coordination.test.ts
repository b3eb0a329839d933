import { describe, expect, it } from "vitest";
import { errorOf, json, type JsonAnswer, startApi } from "./fixture.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

function post(url: string, path: string, body: unknown, headers: Record<string, string> = {}): Promise<JsonAnswer> {
  return json(
    fetch(url + path, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
    }),
  );
}

const put = (url: string, path: string, body: string): Promise<JsonAnswer> =>
  json(fetch(`${url}/v1/kv/${path}`, { method: "PUT", body }));

const get = (url: string, path: string): Promise<JsonAnswer> => json(fetch(url + path));

describe("POST /v1/transactions", () => {
  it("runs the branch that the conditions choose, and returns a result for each step", async () => {
    const { url } = await startApi();
    await post(url, "/v1/leases", { id: "a1", ttlMs: 10_000 });
    const request = {
      if: [{ key: "leader", exists: false }],
      then: [
        { put: "leader", value: "node-1", lease: "a1", returnPrevious: true },
        { range: { prefix: "" }, only: "keys", limit: 5 },
      ],
      else: [{ get: "leader" }],
    };
    const record = { createRevision: 2, modRevision: 2, version: 1, lease: "a1" };
    const range = { type: "range", revision: 2, count: 1, more: false };
    expect(await post(url, "/v1/transactions", request)).toEqual({
      status: 200,
      body: {
        revision: 2,
        succeeded: true,
        results: [
          { type: "put", revision: 2 },
          { ...range, items: [{ key: "leader", value: "", ...record }] },
        ],
        repeated: false,
      },
    });
    expect((await post(url, "/v1/transactions", request)).body).toEqual({
      revision: 2,
      succeeded: false,
      results: [{ ...range, items: [{ key: "leader", value: base64("node-1"), ...record }] }],
      repeated: false,
    });
  });

  it("accepts bytes as base64, ranges, comparisons and nested transactions", async () => {
    const { url } = await startApi();
    for (const key of ["a/1", "a/2", "b"]) await put(url, key, "5");
    const { body } = await post(url, "/v1/transactions", {
      if: [
        { key: { base64: base64("b") }, value: { base64: base64("5") } },
        { prefix: "a/", modRevision: { less: 4 } },
        { start: "a", end: "z", value: { not: { base64: "/w==" } } },
        { start: "c", exists: false },
        { key: "b", lease: "0" },
      ],
      then: [
        { delete: { prefix: "a/" }, returnPrevious: true },
        { transaction: { if: [{ key: "a/1", exists: true }], then: [{ put: { base64: "/w==" }, value: "" }] } },
      ],
    });
    expect(body).toMatchObject({
      succeeded: true,
      revision: 5,
      results: [
        { deleted: 2, previous: [{ key: "a/1", value: base64("5") }, { key: "a/2" }] },
        { type: "transaction", succeeded: true, results: [{ type: "put", revision: 5 }] },
      ],
    });
    expect((await get(url, "/v1/kv")).body).toMatchObject({ items: [{ key: "b" }, { keyBase64: "/w==" }] });
  });

  it("is not executed twice with the same Idempotency-Key", async () => {
    const { url } = await startApi();
    const request = { then: [{ put: "a", value: "1" }, { get: "a" }] };
    const headers = { "idempotency-key": "k" };
    expect((await post(url, "/v1/transactions", request, headers)).body).toMatchObject({
      repeated: false,
      results: [{}, { items: [{ key: "a" }] }],
    });
    expect((await post(url, "/v1/transactions", request, headers)).body).toMatchObject({
      revision: 2,
      repeated: true,
      results: [{}, { items: [{ key: "a" }], count: 1 }],
    });
  });

  it("with a guard runs only while the lock is held", async () => {
    const { url } = await startApi();
    await put(url, "lock", "");
    const guarded = (token: number): Promise<JsonAnswer> =>
      post(url, "/v1/transactions", { then: [{ put: "a", value: "1" }], guard: { key: "lock", token } });
    expect(await guarded(1)).toMatchObject({ status: 412, body: { code: "SYNOD_ERR_LOCK_LOST" } });
    expect(await guarded(2)).toEqual({
      status: 200,
      body: { revision: 3, succeeded: true, results: [{ type: "put", revision: 3 }], repeated: false },
    });
  });

  it.each<[string, unknown, string]>([
    ["an unknown field", { iff: [] }, "iff"],
    ["no list", { then: {} }, "then must be a list"],
    ["an unknown step", { then: [{ get: "a" }, {}] }, "then[1] needs one of put"],
    ["a step with the fields of another", { then: [{ put: "a", value: "", limit: 1 }] }, "then[0]"],
    ["a put without a value", { then: [{ put: "a" }] }, "then[0].value"],
    ["a condition without an operand", { if: [{ key: "a" }] }, "if[0] needs one of exists"],
    ["a condition with two operands", { if: [{ key: "a", exists: true, version: 1 }] }, "if[0] needs one of exists"],
    ["an unknown comparison", { if: [{ key: "a", version: { equals: 1 } }] }, "equals"],
    ["two comparisons", { if: [{ key: "a", version: { less: 3, greater: 1 } }] }, "if[0].version needs one of"],
    ["a key and a prefix", { then: [{ range: { key: "a", prefix: "a" } }] }, "then[0].range needs one of key"],
    ["an end before its start", { then: [{ delete: { start: "b", end: "a" } }] }, "does not come after its start"],
    ["a number as a lease", { then: [{ put: "a", value: "", lease: 7 }] }, "then[0].lease"],
    ["broken base64", { then: [{ put: "a", value: { base64: "*" } }] }, "then[0].value"],
    ["an incomplete guard", { guard: { key: "a" } }, "guard.token"],
    ["a guard that needs no lock", { guard: { key: "nobody", token: 0 } }, "must be the lock's fencing token"],
  ])("refuses %s, and says where it is", async (_what, body, place) => {
    const { url, service } = await startApi();
    const answer = await post(url, "/v1/transactions", body);
    expect(answer).toMatchObject({ status: 400, body: { code: "SYNOD_ERR_BAD_REQUEST" } });
    expect((answer.body as { message: string }).message).toContain(place);
    expect(service.requests).toBe(0);
  });

  it("refuses an invalid transaction, and one that is nested too deeply", async () => {
    const { url, service } = await startApi();
    const step = { put: "a", value: "" };
    expect(await post(url, "/v1/transactions", { then: [step, step] })).toMatchObject({
      status: 400,
      body: { code: "SYNOD_ERR_TRANSACTION", message: expect.stringContaining('puts the key "a" twice') },
    });
    let nested: object = {};
    for (let depth = 0; depth < 10_000; depth++) nested = { then: [{ transaction: nested }] };
    expect(await post(url, "/v1/transactions", nested)).toMatchObject({ status: 400 });
    expect(service.requests).toBe(0);
  });
});

describe("a JSON body", () => {
  it("can have any content type, as `curl --data` sends it, and can be absent", async () => {
    const { url } = await startApi();
    const send = (path: string, body: string, type: string): Promise<JsonAnswer> =>
      json(fetch(url + path, { method: "POST", body, headers: { "content-type": type } }));
    const granted = await send("/v1/leases", '{"ttlMs":1000,"id":"7"}', "application/x-www-form-urlencoded");
    expect(granted).toMatchObject({ status: 200, body: { id: "7" } });
    expect(await send("/v1/leases/7/renew", "", "application/json")).toMatchObject({ status: 200, body: { id: "7" } });
    expect(await send("/v1/leases", "ttlMs=1000", "application/x-www-form-urlencoded")).toMatchObject({
      status: 400,
      body: { code: "SYNOD_ERR_BAD_REQUEST", message: "The JSON is malformed at line 1, column 1." },
    });
  });
});

describe("leases", () => {
  it("are granted, listed, renewed and revoked", async () => {
    const { url } = await startApi();
    const granted = await post(url, "/v1/leases", { ttlMs: 10_000 });
    const { id } = granted.body as { id: string };
    expect(id).toMatch(/^[0-9a-f]{1,16}$/);
    expect(granted).toEqual({ status: 200, body: { id, ttlMs: 10_000, remainingMs: 10_000 } });
    await put(url, `a?lease=${id}`, "1");
    expect((await fetch(`${url}/v1/kv/a`)).headers.get("synod-lease")).toBe(id);
    const lease = { id, ttlMs: 10_000, remainingMs: 10_000 };
    expect((await get(url, "/v1/leases")).body).toEqual({ revision: 2, leases: [lease], more: false });
    expect((await get(url, `/v1/leases/${id}`)).body).toEqual({
      revision: 2,
      ...lease,
      keys: [{ key: "a" }],
      more: false,
    });
    expect((await post(url, `/v1/leases/${id}/renew`, {})).body).toEqual({ id, ttlMs: 10_000 });
    expect(await json(fetch(`${url}/v1/leases/${id}`, { method: "DELETE" }))).toEqual({
      status: 200,
      body: { revision: 3, deleted: 1 },
    });
    expect((await fetch(`${url}/v1/kv/a`)).status).toBe(404);
  });

  it("that do not exist are answered with 404", async () => {
    const { url } = await startApi();
    const missing = { status: 404, body: { code: "SYNOD_ERR_NO_SUCH_LEASE" } };
    expect(await get(url, "/v1/leases/77")).toMatchObject(missing);
    expect(await post(url, "/v1/leases/77/renew", {})).toMatchObject(missing);
    expect(await json(fetch(`${url}/v1/leases/77`, { method: "DELETE" }))).toMatchObject(missing);
    expect(await put(url, "a?lease=77", "1")).toMatchObject(missing);
  });

  it("can have an id of the caller's choice, once", async () => {
    const { url } = await startApi();
    const grant = (): Promise<JsonAnswer> => post(url, "/v1/leases", { id: "FFFFFFFFFFFFFFFF", ttlMs: 1_000 });
    expect(await grant()).toMatchObject({ status: 200, body: { id: "ffffffffffffffff" } });
    expect(await grant()).toMatchObject({ status: 409, body: { code: "SYNOD_ERR_LEASE_EXISTS" } });
  });

  it.each<[unknown, string]>([
    [{}, "SYNOD_ERR_BAD_REQUEST"],
    [{ ttlMs: 999 }, "SYNOD_ERR_TTL"],
    [{ ttlMs: -1 }, "SYNOD_ERR_TTL"],
    [{ ttlMs: 1e18 }, "SYNOD_ERR_TTL"],
    [{ ttlMs: 30 * 24 * 3_600_000 + 1 }, "SYNOD_ERR_TTL"],
    [{ ttlMs: 1_000.5 }, "SYNOD_ERR_TTL"],
    [{ ttlMs: 1_000, id: "12345678901234567" }, "SYNOD_ERR_BAD_REQUEST"],
    [{ ttlMs: 1_000, id: "0" }, "SYNOD_ERR_BAD_REQUEST"],
  ])("are refused for %j", async (body, code) => {
    const { url, service } = await startApi();
    expect(await post(url, "/v1/leases", body)).toMatchObject({ status: 400, body: { code } });
    expect(service.requests).toBe(0);
  });
});

describe("a write with a guard", () => {
  it("happens only while the lock is held", async () => {
    const { url } = await startApi();
    await put(url, "locks%2Fa", "");
    const lost = { status: 412, body: { code: "SYNOD_ERR_LOCK_LOST" } };
    expect(await put(url, "a?lockKey=locks%2Fa&fencingToken=3", "1")).toMatchObject(lost);
    expect(await put(url, "a?lockKey=locks%2Fb&fencingToken=2", "1")).toMatchObject(lost);
    expect(await put(url, "a?lockKey=locks%2Fa&fencingToken=2", "1")).toEqual({ status: 200, body: { revision: 3 } });
    const remove = (query: string): Promise<JsonAnswer> => json(fetch(`${url}/v1/kv/a?${query}`, { method: "DELETE" }));
    expect(await remove("lockKey=locks%2Fa&fencingToken=3")).toMatchObject(lost);
    expect(await remove("lockKey=locks%2Fa&fencingToken=2")).toEqual({
      status: 200,
      body: { revision: 4, deleted: 1 },
    });
  });

  it("also obeys prevRevision, and a refusal changes nothing", async () => {
    const { url } = await startApi();
    await put(url, "lock", "");
    await put(url, "a", "1");
    const refused = { status: 412, body: { code: "SYNOD_ERR_PRECONDITION", details: { revision: 3 } } };
    const query = "a?lockKey=lock&fencingToken=2&prevRevision=9";
    expect(await put(url, query, "2")).toMatchObject(refused);
    expect(await json(fetch(`${url}/v1/kv/${query}`, { method: "DELETE" }))).toMatchObject(refused);
    expect(await (await fetch(`${url}/v1/kv/a`)).text()).toBe("1");
    expect(await put(url, query.replace("9", "3"), "2")).toEqual({ status: 200, body: { revision: 4 } });
  });

  it("does not claim to know the revision when a refusal is repeated", async () => {
    const { url } = await startApi();
    await put(url, "lock", "");
    await put(url, "a", "1");
    const write = (): Promise<JsonAnswer> =>
      json(
        fetch(`${url}/v1/kv/a?lockKey=lock&fencingToken=2&prevRevision=9`, {
          method: "PUT",
          body: "2",
          headers: { "idempotency-key": "k" },
        }),
      );
    expect(await write()).toMatchObject({ status: 412, body: { details: { revision: 3 } } });
    const again = await write();
    expect(again).toMatchObject({ status: 412, body: { code: "SYNOD_ERR_PRECONDITION" } });
    expect(again.body).not.toHaveProperty("details");
  });

  it.each(["lockKey=a", "fencingToken=1", "lockKey=a&fencingToken=x", "lockKey=nobody&fencingToken=0"])(
    "is refused for %s",
    async (query) => {
      const { url, service } = await startApi();
      expect(await put(url, `a?${query}`, "1")).toMatchObject({ status: 400, body: { code: "SYNOD_ERR_BAD_REQUEST" } });
      expect(service.requests).toBe(0);
    },
  );
});

describe("a request that is repeated with its Idempotency-Key", () => {
  it.each([
    ["POST", "/v1/leases", { ttlMs: 10_000 }],
    ["POST", "/v1/leases", { ttlMs: 10_000, id: "b2" }],
    ["DELETE", "/v1/leases/a1", undefined],
    ["POST", "/v1/compactions", { revision: 2 }],
  ])("gets its first answer again: %s %s %j", async (method, path, body) => {
    const { url } = await startApi();
    await put(url, "a", "1");
    await post(url, "/v1/leases", { id: "a1", ttlMs: 10_000 });
    const headers = { "idempotency-key": "k", ...(body && { "content-type": "application/json" }) };
    const send = (): Promise<JsonAnswer> =>
      json(fetch(url + path, { method, headers, body: body ? JSON.stringify(body) : null }));
    const first = await send();
    expect(first.status).toBe(200);
    expect(await send()).toEqual(first);
  });
});

describe("history", () => {
  it("can be read until it is compacted", async () => {
    const { url } = await startApi();
    for (const value of ["1", "2", "3"]) await put(url, "a", value);
    await put(url, "b", "1");
    const old = async (revision: number): Promise<string> =>
      (await fetch(`${url}/v1/kv/a?revision=${revision}`)).text();
    expect([await old(2), await old(3), await old(5)]).toEqual(["1", "2", "3"]);
    expect((await get(url, "/v1/kv?revision=4")).body).toMatchObject({ revision: 5, count: 1, items: [{ key: "a" }] });
    expect(await post(url, "/v1/compactions", { revision: 3 })).toEqual({ status: 200, body: { compactRevision: 3 } });
    expect(await errorOf(fetch(`${url}/v1/kv/a?revision=2`))).toMatchObject({
      status: 410,
      body: { code: "SYNOD_ERR_COMPACTED", details: { compactRevision: 3 } },
    });
    expect(await old(3)).toBe("2");
    expect(await post(url, "/v1/compactions", { revision: 3 })).toMatchObject({ status: 410 });
    expect(await post(url, "/v1/compactions", { revision: 6 })).toMatchObject({
      status: 400,
      body: { code: "SYNOD_ERR_FUTURE_REVISION" },
    });
    expect((await fetch(`${url}/v1/kv/a?revision=6`)).status).toBe(400);
  });
});

describe("GET /v1/kv", () => {
  it("can leave out values or all items", async () => {
    const { url } = await startApi();
    for (const key of ["a", "b", "c"]) await put(url, key, "1");
    expect((await get(url, "/v1/kv?only=keys&limit=2")).body).toMatchObject({
      count: 3,
      more: true,
      items: [{ key: "a", value: "" }, { key: "b" }],
    });
    expect((await get(url, "/v1/kv?only=count")).body).toEqual({ revision: 4, count: 3, items: [], more: false });
    expect((await get(url, "/v1/kv?only=values")).status).toBe(400);
  });
});
