import { once } from "node:events";
import { existsSync, linkSync, readFileSync } from "node:fs";
import { connect } from "node:http2";
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { freeAddresses, grpcAt, HttpClient, PortMember, PROTOCOLS } from "./port-member.ts";

const key = Buffer.from("a");
const PAGES = ["/health", "/health?serializable=true&exclude=NOSPACE", "/livez", "/readyz/non_learner", "/metrics"];

/** The kinds of requests that a URL answers. */
async function servedAt(url: string, protocol: string): Promise<string> {
  const client = new HttpClient(url, protocol);
  const works = async (line: string, json?: object): Promise<boolean> => (await client.ask(line, json)).status === 200;
  const kinds = {
    grpc: await grpcAt(url)
      .call("KV/Put", { key })
      .then(Boolean, () => false),
    gateway: await works("POST /v3/kv/range", { key: btoa("a") }),
    version: await works("GET /version"),
    health: (await Promise.all(PAGES.map((page) => works(`GET ${page}`)))).every(Boolean),
  };
  return Object.entries(kinds)
    .flatMap(([kind, isServed]) => (isServed ? kind : []))
    .join(" ");
}

test("every kind of URL serves everything over both protocols, also with and without TLS on one port", async () => {
  const member = new PortMember();
  const [plain, secure, both] = await freeAddresses(3);
  const sockets = [`unix://${member.directory}/plain:1`, `unixs://${member.directory}/secure`];
  const urls = [`http://${plain}`, `https://${secure}`, `http://${both}`, `https://${both}`, ...sockets];
  await member.start({ ...member.tlsFlags, "listen-client-urls": urls.join(), "advertise-client-urls": urls.join() });
  for (const url of urls)
    for (const protocol of PROTOCOLS) expect(await servedAt(url, protocol), url).toBe("grpc gateway version health");
  const { members } = await grpcAt(`http://${plain}`).call("Cluster/MemberList");
  expect(members[0].clientURLs.toSorted()).toEqual(urls.toSorted());
  await member.logged(`Clients of ${both} need neither TLS nor a certificate`);

  await expect(grpcAt(`http://${secure}`).call("KV/Put", { key })).rejects.toThrow();
  await member.logged("the client does not use TLS");
  await expect(grpcAt(`https://${plain}`).call("KV/Put", { key })).rejects.toThrow();
  await member.logged("this port does not");
});

test("URLs for HTTP and for metrics serve only that, and the gateway can be turned off", async () => {
  const member = new PortMember();
  const [grpc = "", http = "", metrics = ""] = (await freeAddresses(3)).map((address) => `http://${address}`);
  await member.start({ "listen-client-urls": grpc, "listen-client-http-urls": http, "listen-metrics-urls": metrics });
  for (const protocol of PROTOCOLS) {
    expect(await servedAt(grpc, protocol)).toBe("grpc");
    expect(await servedAt(http, protocol)).toBe("gateway version health");
    expect(await servedAt(metrics, protocol)).toBe("health");
  }
  await member.stop();
  await member.start({ "listen-client-urls": grpc, "enable-grpc-gateway": false, "max-concurrent-streams": 7 });
  for (const protocol of PROTOCOLS) expect(await servedAt(grpc, protocol)).toBe("grpc version health");
  const session = connect(grpc);
  onTestFinished(() => session.destroy());
  expect(await once(session, "remoteSettings")).toMatchObject([{ maxConcurrentStreams: 7 }]);
});

test("a stale socket is replaced, but not a live one or another file", async () => {
  const member = new PortMember();
  const [live, stale, file] = [
    `${member.directory}/live`,
    `${member.directory}/stale`,
    member.file("file", "precious"),
  ];
  const other = createServer((socket) => socket.destroy()).listen(live);
  await once(other, "listening");
  for (const path of [live, file])
    await expect(member.start({ "listen-client-urls": `unix://${path}` })).rejects.toThrow("another process listens");
  expect(readFileSync(file, "utf8")).toBe("precious");
  linkSync(live, stale);
  await once(other.close(), "close");
  await member.start({ "listen-client-urls": `unix://${stale}` });
  await grpcAt(`unix://${stale}`).call("KV/Put", { key });
  await member.stop();
  expect(existsSync(stale)).toBe(false);
});

test.each(PROTOCOLS)("the gateway streams in both directions over %s, until the member stops", async (protocol) => {
  const member = new PortMember();
  const url = `unixs://${member.directory}/socket`;
  await member.start({ ...member.tlsFlags, "listen-client-urls": url });
  const client = new HttpClient(url, protocol);
  const { input, answer } = client.open("POST /v3/watch");
  input.write(JSON.stringify({ create_request: { key: btoa("a") } }));
  const lines = createInterface((await answer).body)[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value as string);
  expect((await next()).result.created).toBe(true);
  const value = btoa("x".repeat(1_000_000));
  expect((await client.ask("POST /v3/kv/put", { key: btoa("a"), value })).status).toBe(200);
  expect((await next()).result.events[0].kv.value === value).toBe(true);
  const range = await client.ask("POST /v3/kv/range", { key: btoa("a") });
  expect(JSON.parse(range.body).kvs[0].value === value).toBe(true);
  expect((await client.ask("POST /v3/kv/put", { key: 1 })).status).toBe(400);
  input.write(JSON.stringify({ cancel_request: {} }));
  expect((await next()).result.canceled).toBe(true);
  await member.stop();
  expect((await next()).error.code).toBe(14);
});

test("--cors lets in the web pages that it names, and --host-whitelist limits requests without TLS", async () => {
  const member = new PortMember();
  const [plain, secure] = [`unix://${member.directory}/socket`, `unixs://${member.directory}/socket`];
  const origin = "https://app.test";
  const rules = { cors: `https://other.test,${origin}`, "host-whitelist": "localhost,::1" };
  await member.start({ ...member.tlsFlags, ...rules, "listen-client-urls": `${plain},${secure}` });
  for (const protocol of PROTOCOLS) {
    const put = (headers: Record<string, string>, url = plain) =>
      new HttpClient(url, protocol).ask("POST /v3/kv/put", { key: btoa("a") }, headers);
    const allowed = { status: 200, headers: { "access-control-allow-origin": origin } };
    expect(await new HttpClient(plain, protocol).ask("OPTIONS /v3/kv/put", undefined, { origin })).toMatchObject(
      allowed,
    );
    expect(await put({ origin })).toMatchObject(allowed);
    expect((await put({ origin: "https://evil.test" })).status).toBe(403);
    expect((await put({ host: "[::1]:2379" })).status).toBe(200);
    expect((await put({ host: "evil.test" })).status).toBe(421);
    expect((await put({ host: "evil.test" }, secure)).status).toBe(200);
  }
});

test.each([
  [{ "listen-client-urls": "https://127.0.0.1:1" }, "needs a certificate file"],
  [{ "listen-metrics-urls": "unixs://socket" }, "must be provided for metrics"],
  [{ "listen-client-urls": "127.0.0.1:1" }, "needs URLs"],
  [{ "listen-client-http-urls": "http://127.0.0.1:2379" }, "two different purposes"],
  [{ "listen-client-urls": `unix:///tmp/${"x".repeat(200)}` }, "too long"],
  [{ "listen-client-urls": "unixs://socket", "auto-tls": true, "client-cert-auth": true }, "trusted CA"],
  [{ "listen-client-urls": "unixs://socket", "auto-tls": true, "client-crl-file": "crl" }, "trusted CA"],
  [{ "listen-client-urls": "unixs://socket" }, "give --cert-file and --key-file"],
  [{ "cert-file": "a" }, "both --cert-file and --key-file"],
  [{ "key-file": "a", "auto-tls": true }, "both --cert-file and --key-file"],
  [{ "trusted-ca-file": "a" }, "both --cert-file and --key-file"],
  [{ "cipher-suites": "ALL" }, "unexpected TLS cipher suite"],
  [{ "tls-min-version": "TLS1.1" }, "unexpected TLS version"],
  [{ "tls-min-version": "TLS1.3", "tls-max-version": "TLS1.2" }, "greater than"],
  [{ "self-signed-cert-validity": 0 }, "years"],
])("a member refuses %j before it creates its directory", async (flags, reason) => {
  const member = new PortMember();
  await expect(member.start(flags)).rejects.toThrow(reason);
  expect(existsSync(`${member.directory}/data`)).toBe(false);
});
