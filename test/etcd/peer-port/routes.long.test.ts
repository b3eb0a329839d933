import { expect, it } from "vitest";
import { createApi } from "../../../src/server/http/server.ts";
import { CLIENT_PATH } from "../../../src/api/client-protocol.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { PEER } from "./authority.ts";
import { ask, certified, freeUrl, PATIENCE, start, UPGRADE } from "./members.ts";
import { openGate } from "../../server/http/fake-service.ts";

const OPEN = [
  "GET /healthz",
  "GET /readyz",
  "GET /v1/bootstrap",
  "GET /v1/members",
  "GET /v1/status",
  "HEAD /healthz",
  "HEAD /readyz",
  "HEAD /v1/members",
  "HEAD /v1/status",
  "POST /v1/bootstrap",
  "upgrade /v1/peer",
];

it.each([
  ["a plain caller", "http", () => ({}), {}, OPEN],
  ["a caller under --peer-auto-tls", "https", () => ({ "peer-auto-tls": "true" }), {}, OPEN],
  ["a verified peer", "https", certified, PEER, OPEN],
  ["a caller without the required certificate", "https", certified, {}, []],
])("%s reaches no data and changes no member, on any route or address", async (_who, scheme, flags, caller, open) => {
  const urls = [await freeUrl(scheme), await freeUrl(scheme)] as const;
  const member = await start(urls[0], { ...flags(), "listen-peer-urls": urls.join() });
  await member.ready();
  await member.etcd("kv/put", { key: btoa("secret"), value: btoa("secret") });
  const whole = createApi(member.service, { gate: openGate(member.service) });
  await whole.close();
  const routes = whole.routes.flatMap((route) => (route.head ? [route, { ...route, method: "HEAD" }] : [route]));
  expect(routes.length).toBeGreaterThan(30);
  for (const url of urls) {
    const served: string[] = [];
    for (const { method, path } of routes) {
      const answer = await ask(url + path.replace("*", "secret").replace(":id", "1"), { ...caller, method });
      expect(answer).not.toContain("secret");
      if (!/^40[13] /.test(answer)) served.push(`${method} ${path}`);
    }
    for (const path of new Set([CLIENT_PATH, PEER_PATH, ...routes.map((route) => route.path)])) {
      if (!/^40[134] /.test(await ask(url + path, { ...caller, headers: UPGRADE }))) served.push(`upgrade ${path}`);
    }
    expect(served.sort()).toEqual(open);
  }
});

it("warns once users protect the clients, but nothing protects the peer port", async () => {
  const verifying = await start(await freeUrl(), certified());
  const trusting = await start(await freeUrl(), { "peer-auto-tls": "true" });
  for (const member of [verifying, trusting]) {
    await member.ready();
    await member.etcd("auth/user/add", { name: "root", password: "root" });
    await member.etcd("auth/user/grant", { user: "root", role: "root" });
    expect(member.log()).not.toContain("peers need not");
    await member.etcd("auth/enable");
  }
  await expect.poll(trusting.log, PATIENCE).toContain("peers need not");
  expect(verifying.log()).not.toContain("peers need not");
});
