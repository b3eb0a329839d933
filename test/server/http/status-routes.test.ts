import { describe, expect, it } from "vitest";
import { MEMBER_ID } from "./fake-service.ts";
import { errorOf, json, startApi } from "./fixture.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

const CLUSTER = "f".repeat(32);
const MEMBER = { id: MEMBER_ID, name: "m1", address: "127.0.0.1:7001" };
const BOOTSTRAP = {
  cluster: CLUSTER,
  origin: bootstrappedAt(0),
  configuration: { voters: [MEMBER], learners: [], removed: [] },
};

function post(url: string, body: unknown): Promise<Response> {
  return fetch(url, { method: "POST", body: JSON.stringify(body), headers: { "content-type": "application/json" } });
}

describe("bootstrap", () => {
  it("accepts a bootstrap record, and the same one again, and shows the cluster", async () => {
    const { url } = await startApi();
    const identity = { name: "m1", id: MEMBER_ID, machine: "store", newestStateVersion: 2 };
    expect((await json(fetch(`${url}/v1/bootstrap`))).body).toEqual({ ...identity, cluster: null });
    for (let time = 0; time < 2; time++) {
      const bootstrapped = await json(post(`${url}/v1/bootstrap`, { memberId: MEMBER_ID, bootstrap: BOOTSTRAP }));
      expect(bootstrapped).toEqual({ status: 200, body: { ...identity, cluster: CLUSTER } });
    }
    const other = { ...BOOTSTRAP, cluster: "e".repeat(32) };
    expect(await errorOf(post(`${url}/v1/bootstrap`, { memberId: MEMBER_ID, bootstrap: other }))).toMatchObject({
      status: 409,
      body: { code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED" },
    });
  });

  it("is refused if it names another member", async () => {
    const { url, service } = await startApi();
    const refused = await errorOf(post(`${url}/v1/bootstrap`, { memberId: "a".repeat(32), bootstrap: BOOTSTRAP }));
    expect(refused).toMatchObject({ status: 409, body: { code: "SYNOD_ERR_WRONG_MEMBER_ID" } });
    expect(service.cluster).toBeNull();
  });

  const tooMany = Array.from({ length: 10 }, () => MEMBER);
  const bootstrap = (member: object): object => ({
    cluster: CLUSTER,
    origin: bootstrappedAt(0),
    configuration: { voters: [member], learners: [], removed: [] },
  });
  const twice = { voters: [MEMBER], learners: [MEMBER], removed: [] };
  it.each([
    [null],
    [[]],
    ["text"],
    [{}],
    [{ memberId: MEMBER_ID }],
    [{ memberId: "x", bootstrap: BOOTSTRAP }],
    [{ memberId: MEMBER_ID, bootstrap: { ...BOOTSTRAP, cluster: "F".repeat(32) } }],
    [{ memberId: MEMBER_ID, bootstrap: { cluster: CLUSTER } }],
    [
      {
        memberId: MEMBER_ID,
        bootstrap: {
          cluster: CLUSTER,
          origin: bootstrappedAt(0),
          configuration: { voters: [], learners: [], removed: [] },
        },
      },
    ],
    [
      {
        memberId: MEMBER_ID,
        bootstrap: { cluster: CLUSTER, origin: bootstrappedAt(0), configuration: { voters: [MEMBER] } },
      },
    ],
    [{ memberId: MEMBER_ID, bootstrap: bootstrap({ ...MEMBER, name: "a,b" }) }],
    [{ memberId: MEMBER_ID, bootstrap: bootstrap({ ...MEMBER, address: 1 }) }],
    [{ memberId: MEMBER_ID, bootstrap: { cluster: CLUSTER, origin: bootstrappedAt(0), configuration: twice } }],
    [
      {
        memberId: MEMBER_ID,
        bootstrap: {
          cluster: CLUSTER,
          origin: bootstrappedAt(0),
          configuration: { voters: tooMany, learners: [], removed: [] },
        },
      },
    ],
  ])("rejects the invalid body %j", async (body) => {
    const { url, service } = await startApi();
    expect(await errorOf(post(`${url}/v1/bootstrap`, body))).toMatchObject({
      status: 400,
      body: { code: "SYNOD_ERR_BAD_REQUEST" },
    });
    expect(service.cluster).toBeNull();
  });

  it.each([
    ["invalid JSON", "{", "application/json"],
    ["another content type", "{}", "text/plain"],
    ["an empty body", "", "application/json"],
    ["a body that is too large", `"${"x".repeat(70_000)}"`, "application/json"],
  ])("refuses %s", async (_what, body, type) => {
    const { url } = await startApi();
    const refused = await errorOf(
      fetch(`${url}/v1/bootstrap`, { method: "POST", body, headers: { "content-type": type } }),
    );
    expect(refused).toMatchObject({ status: 400, body: { code: "SYNOD_ERR_BAD_REQUEST" } });
  });
});

describe("probes and metrics", () => {
  it("/readyz answers 200 or 503, as the member says, and /healthz always 200", async () => {
    const { url, service } = await startApi();
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    expect((await fetch(`${url}/readyz`)).status).toBe(200);
    service.ready = { live: true, ready: false, reason: "no leader is known" };
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    expect(await json(fetch(`${url}/readyz`))).toEqual({
      status: 503,
      body: { live: true, ready: false, reason: "no leader is known" },
    });
    service.ready = { live: false, ready: false, reason: "its disk does not respond" };
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
  });

  it("/metrics has the member's metrics", async () => {
    const { url } = await startApi();
    const answer = await fetch(`${url}/metrics`);
    expect(answer.headers.get("content-type")).toContain("text/plain; version=0.0.4");
    expect(await answer.text()).toContain("synod_is_leader 1");
  });

  it("/v1/status has the member's status, and takes no parameters", async () => {
    const { url, service } = await startApi();
    expect((await json(fetch(`${url}/v1/status`))).body).toEqual(service.status());
    expect((await fetch(`${url}/v1/status?pretty`)).status).toBe(400);
  });
});
