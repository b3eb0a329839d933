import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect, type TLSSocket } from "node:tls";
import { SignJWT, UnsecuredJWT, decodeJwt } from "jose";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { proveKeys } from "../../../src/security/cluster-key/call-proof.ts";
import { channelId } from "../../../src/security/cluster-key/channel-id.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { followStream } from "../../../src/client/admin/event-stream.ts";
import { fetchWith, readBody } from "../../../src/security/credentials/authenticated-fetch.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { key } from "../cluster-key/keys.ts";
import { STEP_TIMEOUT_MS, until } from "../../harness/process/cluster.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { Wire } from "../../process/wire.ts";
import { Issuer, nowS } from "./issuer.ts";
import { ACCESS, ca, FILES, issuer, KEY, keys, secret, SecureCluster } from "./secure-cluster.ts";

let cluster: SecureCluster;

beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.start(["a", "b"]);
  await cluster.bootstrap();
});
afterEach(() => cluster.setAccess());
afterAll(() => cluster.members.remove());

const port = (): number => Number(new URL(cluster.url).port);

async function openTls(): Promise<TLSSocket> {
  const socket = connect({ host: "127.0.0.1", port: port(), rejectUnauthorized: false });
  await once(socket, "secureConnect");
  return socket;
}

function get(socket: TLSSocket, path: string, headers: string): Promise<string> {
  socket.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n${headers}\r\n\r\n`);
  return text(socket);
}

describe("an unauthenticated client", () => {
  it("gets 426 over plain HTTP and 401 over TLS, except from probes", async () => {
    const plain = await fetch(`${cluster.url}/v1/kv/a`, { headers: { authorization: `Bearer ${secret("all")}` } });
    expect(`${plain.status} ${await plain.text()}`).toMatch(/^426 .*https/);
    expect(await cluster.call(undefined, "GET /v1/kv/a")).toMatch(/^401 .*UNAUTHENTICATED/);
    for (const path of ["/healthz", "/metrics"]) expect((await fetch(cluster.url + path)).status).toBe(200);
    await expect(cluster.client(null).get("a")).rejects.toMatchObject({ code: "SYNOD_ERR_TLS_REQUIRED" });
    await expect(cluster.client("x").put("a", "")).rejects.toMatchObject({ code: "SYNOD_ERR_UNAUTHENTICATED" });
  });

  it("is served and counted under Accept, and loses its connection at Require", async () => {
    await cluster.setAccess({ clients: "Accept" });
    const client = cluster.client(null);
    await client.put("plain", "1");
    const watch = client.watch({ prefix: "quiet/" });
    await watch.begun;
    expect((await fetch(`${cluster.url}/v1/backup`)).status).toBe(401);
    expect(await (await fetch(`${cluster.url}/metrics`)).text()).toMatch(/^synod_plain_requests_total [1-9]/m);
    await cluster.setAccess();
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: "SYNOD_ERR_TLS_REQUIRED" });
  });
});

describe("a ServiceAccount token", () => {
  it.each([
    [{ aud: ["https://kubernetes.default.svc"] }, /audience/],
    [{ aud: ["synod.dev/shop/other"] }, /audience/],
    [{ iss: "https://other.test" }, /issuer/],
    [{ sub: "system:node:shop:worker" }, /not a ServiceAccount/],
    [{ exp: nowS() + 25 * 3600 }, /24 hours/],
    [{ iat: nowS() + 48 * 3600, exp: nowS() + 49 * 3600 }, /24 hours/],
    [{ exp: nowS() - 1 }, /expired at .* clock shows/],
    [{ nbf: nowS() + 3000 }, /valid from .* clock shows/],
  ])("is refused with wrong claims, case %#", async (claims, reason) => {
    const response = await cluster.call(await issuer.token("shop:worker", claims), "GET /v1/status");
    expect(response).toMatch(/^401 /);
    expect(response).toMatch(reason);
  });

  it("is refused if it is forged, oversized or sent twice", async () => {
    const good = await issuer.token("shop:worker");
    const publicKey = Buffer.from(issuer.keys.publicKey.export({ type: "spki", format: "pem" }));
    for (const token of [
      new UnsecuredJWT(decodeJwt(good)).encode(),
      await new SignJWT(decodeJwt(good)).setProtectedHeader({ alg: "HS256", kid: issuer.kid }).sign(publicKey),
      await new Issuer("unknown").token("shop:worker"),
      await new Issuer(issuer.kid).token("shop:worker"),
      await issuer.token("shop:worker", { padding: "x".repeat(11_000) }),
      "..",
    ])
      expect(await cluster.call(token, "GET /v1/status")).toMatch(/^401 /);
    const header = `authorization: Bearer ${good}`;
    expect(await get(await openTls(), "/v1/status", header)).toMatch(/^HTTP\/1.1 200 /);
    expect(await get(await openTls(), "/v1/status", `${header}\r\n${header}`)).toMatch(/^HTTP\/1.1 401 /);
  });

  it("works only while its signing key is listed, and a client waits for the next token", async () => {
    const second = new Issuer("second");
    const [old, next] = [await issuer.token("shop:worker"), await second.token("shop:worker")];
    let attempts = 0;
    const client = cluster.client(() => (++attempts < 9 ? old : next));
    await client.status();
    expect(await cluster.call(next, "GET /v1/status")).toMatch(/^401 /);
    await cluster.setAccess({ tokenKeys: { keys: [second.jwk] } });
    expect(await cluster.call(next, "GET /v1/status")).toMatch(/^200 /);
    expect(await cluster.call(old, "GET /v1/status")).toMatch(/^401 /);
    await client.status();
    expect(attempts).toBeGreaterThanOrEqual(9);
  });

  it("can expire under load without a lost or repeated write, and without a gap in a watch", async () => {
    let issued = 0;
    const client = cluster.client(() => issuer.token("shop:worker", { exp: nowS() + 2, jti: String(++issued) }));
    const watch = client.watch({ key: "counter" });
    await watch.begun;
    const first = issued;
    const isRenewed = (): boolean => issued >= first + 2;
    let writes = 0;
    const write = async (): Promise<void> => {
      while (!isRenewed()) await client.put("counter", `needle-${++writes}`);
    };
    await Promise.all(Array.from({ length: 8 }, write));
    expect((await client.get("counter"))?.version).toBe(writes);
    let seen = 0;
    for await (const change of watch) {
      expect(change).toMatchObject({ version: ++seen });
      if (seen === writes) break;
    }
  });

  it("of another namespace needs a rule, and loses its open streams with that rule", async () => {
    const token = await issuer.token("other:worker");
    expect(await cluster.call(token, "GET /v1/status")).toMatch(/^403 /);
    await cluster.setAccess({
      rules: [...ACCESS.rules, { namespace: "other", serviceAccount: "worker", may: "read" }],
    });
    expect(await cluster.call(await issuer.token("other:second"), "GET /v1/status")).toMatch(/^403 /);
    const watch = cluster.client(token).watch({ prefix: "quiet/" });
    await watch.begun;
    const send = fetchWith({ ca: ca.cert, token });
    const [changes, events] = [await send(`${cluster.url}/v1/watch`, {}), await send(`${cluster.url}/v1/events`, {})];
    await cluster.setAccess();
    expect(String(await readBody(changes))).toContain("permissions changed");
    expect(String(await readBody(events))).toContain("event: leader");
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: "SYNOD_ERR_FORBIDDEN" });
  });
});

describe("the cluster key", () => {
  it("cannot be replayed", async () => {
    const socket = await openTls();
    const proof = `synod-proof: ${proveKeys(keys, "caller", channelId(socket) as Uint8Array)}`;
    expect(await get(socket, "/v1/key-proof", proof)).toMatch(/^HTTP\/1.1 204 /);
    expect(await get(await openTls(), "/v1/key-proof", proof)).toMatch(/^HTTP\/1.1 401 /);
    const wrong = new MemberClient(cluster.url, { keys: new KeyRing([key(1)]), timeoutMs: STEP_TIMEOUT_MS });
    await expect(wrong.status()).rejects.toMatchObject({ code: "SYNOD_ERR_UNTRUSTED" });
  });

  it("sends no request through a proxy that terminates TLS", async () => {
    const wire = await Wire.to(port());
    onTestFinished(() => wire.close());
    wire.decrypts = true;
    await expect(cluster.admin(`http://127.0.0.1:${wire.port}`).remove("b")).rejects.toThrow("did not prove");
    expect([wire.bytes.includes("/v1/key-proof"), wire.bytes.includes("/v1/members")]).toEqual([true, false]);
  });

  it.each(["http:", "https:"])("follows events at an %s URL", async (scheme) => {
    const stop = new AbortController();
    const url = `${cluster.url.replace("http:", scheme)}/v1/events`;
    await followStream({ url, keys, signal: stop.signal, onEvent: () => stop.abort() });
    expect(stop.signal.aborted).toBe(true);
  });

  it("lets the CLI in a member's pod do everything, and lets members add a member", async () => {
    const env = { SYNOD_KEY_DIR: cluster.keyDir, SYNOD_ENDPOINT: cluster.url };
    await cluster.start(["c"]);
    for (const args of [
      ["kv", "put", "cli", "needle-cli"],
      ["lease", "list"],
      ["member", "add", new URL(cluster.members.urls[2] as string).host],
      ["backup", "save", join(cluster.members.directory, "backup")],
    ])
      expect(await synod(args, env)).toEqual({ code: 0, output: expect.any(String) as string });
  });
});

it("the CLI takes the CA, the token and the endpoint from a credentials directory", async () => {
  const directory = join(cluster.members.directory, "credentials");
  await mkdir(directory);
  const files = { "ca.crt": ca.cert, token: `${secret("locks")}\n`, url: cluster.url.replace("http:", "https:") };
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  expect(await synod(["kv", "put", "locks/cli", "needle"], { SYNOD_CREDENTIALS: directory })).toMatchObject({
    code: 0,
  });
  const refused = await synod(["kv", "put", "other", "needle", "--credentials", directory]);
  expect(refused.output).toContain('token:locks may not write "other"');
});

it("logs and metrics name refusals, but contain no key, token or value", async () => {
  await cluster.call(secret("jobs"), "PUT /v1/kv/audited", { body: "needle" });
  await until("the refusal is logged", async () =>
    /"who":"token:jobs","address":"127.0.0.1".*audited/.test(cluster.members.logOf("a")) ? null : "not yet",
  );
  const metrics = await (await fetch(`${cluster.url}/metrics`)).text();
  expect(metrics).toMatch(/^synod_access_refusals_total\{reason="forbidden"\} [1-9]/m);
  const all = metrics + cluster.members.logOf("a") + cluster.members.logOf("b");
  for (const hidden of [KEY, "PRIVATE KEY", secret(""), "eyJ", "needle"]) expect(all).not.toContain(hidden);
});
