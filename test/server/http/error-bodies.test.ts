import { expect, it, onTestFinished } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { serveStatus } from "../../../src/cli/child-command/status-server.ts";
import { serveHealth } from "../../../src/controller/health-server.ts";
import type { ProbeServer } from "../../../src/net/listener/probe-server.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { key } from "../../security/cluster-key/keys.ts";
import { rawExchange, startApi } from "./fixture.ts";
import { startKeyedApi } from "./key-gate.ts";
import { PROTOCOL_LINE } from "../../support/client-socket.ts";

const UPGRADE = `Connection: upgrade\r\nUpgrade: websocket\r\n${PROTOCOL_LINE}`;

async function urlOf(starting: Promise<ProbeServer>): Promise<string> {
  const server = await starting;
  onTestFinished(() => server.close());
  return server.url;
}

const SERVERS = {
  member: async () => (await startApi()).url,
  "member with a key": async () => (await startKeyedApi(new KeyRing([key(1)]))).url,
  "member without a leader": async () => {
    const { url, service } = await startApi();
    service.ready = { live: true, ready: false, reason: "no leader" };
    service.refuse = () => new SynodError("SYNOD_ERR_NO_LEADER");
    service.thrown = new Error("a bug");
    return url;
  },
  sidecar: () => urlOf(serveStatus("127.0.0.1:0", () => ({}))),
  controller: () => {
    const metrics = () => Promise.reject(new Error("a bug"));
    return urlOf(serveHealth({ host: "127.0.0.1", port: 0, notReady: () => "starting", metrics }));
  },
};

it.each<[server: keyof typeof SERVERS, request: string, status: number, headers?: string]>([
  ["member", "GET /v1/kv/missing", 404],
  ["member", "GET /v1/kv?limt=1", 400],
  ["member", "GET /v1/%zz", 400],
  ["member", "PUT /v1/kv/a?prevRevision=7", 412],
  ["member", "POST /v1/locks/acquire", 400],
  ["member", "GET /v1/unknown", 404],
  ["member", "PATCH /v1/kv/a", 405],
  ["member", "GET /v1/status", 400, "not a header\r\n"],
  ["member", "GET /v1/unknown", 404, UPGRADE],
  ["member", "GET /v1/client", 400, UPGRADE],
  ["member with a key", "POST /v1/reset", 401],
  ["member without a leader", "PUT /v1/kv/a", 503],
  ["member without a leader", "GET /readyz", 503],
  ["member without a leader", "GET /v1/status", 500],
  ["sidecar", "GET /unknown", 404],
  ["sidecar", "POST /", 405],
  ["controller", "GET /unknown", 404],
  ["controller", "GET /readyz", 503],
  ["controller", "GET /metrics", 500],
])("a %s answers %s with %i and one whole line of JSON", async (server, request, status, headers = "") => {
  const { port } = new URL(await SERVERS[server]());
  // HTTP/1.0 has no chunks, so the body is all that follows the headers.
  const response = await rawExchange(Number(port), `${request} HTTP/1.0\r\nHost: localhost\r\n${headers}\r\n`);
  const [head = "", body = ""] = response.split("\r\n\r\n");
  expect(head).toMatch(new RegExp(`^HTTP/1.1 ${status} .*content-type: application/json`, "is"));
  expect(body).toBe(`${JSON.stringify(JSON.parse(body))}\n`);
  expect(Number(/content-length: (\d+)/i.exec(head)?.[1] ?? body.length)).toBe(body.length);
});
