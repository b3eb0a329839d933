import { once } from "node:events";
import { cpSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect, createServer, type Server } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { importEmptySnapshot } from "../snapshot/import-empty.ts";
import { CA, issue, PEER, revocationList, ROOT_CA } from "./authority.ts";
import { ask, certified, file, type Flags, directory, freeUrl, PATIENCE, start } from "./members.ts";

const portOf = (url: string): number => Number(new URL(url).port);

const DOES_NOT_VERIFY = "it does not verify its peers";
const unverifying = (): Flags => ({ "peer-cert-file": file(PEER.cert), "peer-key-file": file(PEER.key) });

async function listen(server: Server, url: string): Promise<void> {
  onTestFinished(() => void server.close());
  await once(server.listen(portOf(url), "127.0.0.1"), "listening");
}

/** Returns a URL that leads to `target`. Adds what each side of each connection sends to `streams`. */
async function tap(target: string, streams: Buffer[][]): Promise<string> {
  const url = await freeUrl();
  const server = createServer((caller) => {
    const member = connect(portOf(target), "127.0.0.1");
    pipeline(caller, member, caller, () => {});
    for (const side of [caller, member]) {
      const chunks: Buffer[] = [];
      side.once("data", () => streams.push(chunks)).on("data", (chunk: Buffer) => chunks.push(chunk));
    }
  });
  await listen(server, url);
  return url;
}

async function startPair(flags: Flags, advertise = async (url: string) => url) {
  const [urlA, urlB] = [await freeUrl(), await freeUrl()];
  const [toA, toB] = [await advertise(urlA), await advertise(urlB)];
  const common = { ...flags, "initial-cluster": `a=${toA},b=${toB}` };
  const a = await start(toA, { ...common, "listen-peer-urls": urlA });
  const b = await start(toB, { ...common, "listen-peer-urls": urlB, name: "b" });
  await Promise.all([a.ready(), b.ready()]);
  return { a, b };
}

async function twoCertificates(): Promise<Flags> {
  const { cert, key } = await issue(CA, { only: "clientAuth" });
  const serving = certified(await issue(CA, { only: "serverAuth", hosts: ["localhost"] }));
  return { ...serving, "peer-client-cert-file": file(cert), "peer-client-key-file": file(key) };
}

it.each([
  ["--peer-auto-tls", async () => ({ "peer-auto-tls": "true" })],
  ["a certificate for each direction", twoCertificates],
])("with %s, members bootstrap a cluster and send nothing in clear text", async (_how, flags) => {
  const streams: Buffer[][] = [];
  const advertise = async (url: string) => (await tap(url, streams)).replace("127.0.0.1", "localhost");
  const { a, b } = await startPair(await flags(), advertise);
  const entry = { key: btoa("key"), value: btoa("top secret") };
  await a.etcd("kv/put", entry);
  expect(await b.etcd("kv/range", { key: entry.key })).toMatchObject({ kvs: [entry] });
  await b.etcd("cluster/member/list");
  const TLS_HANDSHAKE = 0x16;
  expect(new Set(streams.map(([first]) => first?.[0]))).toEqual(new Set([TLS_HANDSHAKE]));
  expect(Buffer.concat(streams.flat()).includes("top secret")).toBe(false);
});

it("a peer loses its open link when its certificate is revoked, and only then", async () => {
  const crl = file(await revocationList(CA, await issue(CA)));
  const { a } = await startPair({ ...certified(), "peer-crl-file": crl });
  writeFileSync(crl, await revocationList(CA, await issue(CA)));
  await pause(2_500);
  expect(a.log()).not.toContain("link down");
  writeFileSync(crl, await revocationList(CA, PEER));
  await expect.poll(() => a.service.status().peers[0]?.link, PATIENCE).not.toBe("up");
});

it("neither a link nor a call goes to an impostor at a peer's address", async () => {
  const revoked = await issue(CA);
  const crl = file(await revocationList(CA, revoked));
  const flags = { ...certified(), "peer-crl-file": crl, "peer-cert-allowed-cn": "peer" };
  const { a, b } = await startPair(flags);
  await b.stop();
  const url = await freeUrl();
  const initialMember = await start(url, { ...flags, "initial-cluster": `a=${url},b=${b.url}` });
  const impostors = [
    [await issue(ROOT_CA), /UNABLE_TO/],
    [await issue(CA, { expired: true }), /EXPIRED/],
    [await issue(CA, { hosts: ["10.0.0.1"] }), /another host/],
    [await issue(CA, { name: "client" }), /common names/],
    [revoked, /revoked/],
    [null, /does not (speak|serve) TLS/],
  ] as const;
  for (const [certificate, reason] of impostors) {
    const requests: unknown[] = [];
    const server = certificate === null ? http.createServer() : https.createServer(certificate);
    server.on("request", (request) => requests.push(request.url));
    await listen(server, b.url);
    await expect.poll(() => a.service.status().peers[0]?.refused, PATIENCE).toMatch(reason);
    await expect.poll(() => initialMember.service.status().waiting, PATIENCE).toMatch(reason);
    await once(server.close(), "close");
    expect(requests).toEqual([]);
  }
});

it("verified peers fence a member that returns with an old copy of its directory", async () => {
  const { a, b } = await startPair(certified());
  await b.stop();
  const copy = directory();
  cpSync(b.flags["data-dir"], copy, { recursive: true });
  const newer = await start(b.url, b.flags);
  await newer.ready();
  await a.etcd("kv/put", { key: btoa("key") });
  await newer.stop();
  // The first report of this start tells the peer how many records the directory has.
  const newest = await start(b.url, b.flags);
  await newest.ready();
  await newest.stop();
  const restored = await start(b.url, { ...b.flags, "data-dir": copy });
  await expect.poll(() => restored.service.status().fence?.kind, PATIENCE).toBe("copied");
});

it("a cluster keeps its data when it turns on TLS, and then admits only a new member with a trusted certificate", async () => {
  const entry = { key: btoa("key"), value: btoa("value") };
  const plain = await start(await freeUrl("http"), {});
  await plain.ready();
  await plain.etcd("kv/put", entry);
  await plain.stop();
  const a = await start(plain.url.replace("http:", "https:"), { ...certified(), "data-dir": plain.flags["data-dir"] });
  await a.ready();
  const url = await freeUrl();
  await a.etcd("cluster/member/add", { peerURLs: [url] });
  const joining = { name: "b", "initial-cluster": `a=${a.url},b=${url}`, "initial-cluster-state": "existing" };
  const impostor = await start(url, { ...joining, "peer-auto-tls": "true" });
  await expect.poll(a.log, PATIENCE).toContain("Cannot trust");
  expect(impostor.service.identity().cluster).toBeNull();
  await impostor.stop();
  const open = await start(url, { ...joining, ...unverifying() });
  await expect.poll(a.log, PATIENCE).toContain(DOES_NOT_VERIFY);
  await expect.poll(open.log, PATIENCE).toContain("this member has no --peer-trusted-ca-file");
  expect(open.service.identity().cluster).toBeNull();
  await open.stop();
  const b = await start(url, { ...joining, ...certified() });
  await expect.poll(() => b.service.status().role, PATIENCE).not.toBe("learner");
  expect(await b.etcd("kv/range", { key: entry.key })).toMatchObject({ kvs: [entry] });
  expect(JSON.stringify(await b.etcd("cluster/member/list"))).toContain(a.url);
});

it.each([
  ["a bootstrap", "TLS1.2"],
  ["an import", "TLS1.3"],
])("%s waits for a member that does not verify its peers, with %s", async (how, version) => {
  const [urlA, urlB] = [await freeUrl(), await freeUrl()];
  const common = { "initial-cluster": `a=${urlA},b=${urlB}`, "tls-max-version": version };
  const [dataA, dataB] = [directory(), directory()];
  if (how === "an import") {
    const peers = `a=${new URL(urlA).host},b=${new URL(urlB).host}`;
    await importEmptySnapshot(dataA, "a", peers);
    await importEmptySnapshot(dataB, "b", peers);
  }
  const flagsB = { ...common, name: "b", "data-dir": dataB };
  const open = await start(urlB, { ...flagsB, ...unverifying() });
  const a = await start(urlA, { ...common, "data-dir": dataA, ...certified() });
  await expect.poll(() => a.service.status().waiting, PATIENCE).toContain(DOES_NOT_VERIFY);
  expect(open.service.identity().cluster).toBeNull();
  await open.stop();
  await (await start(urlB, { ...flagsB, ...certified() })).ready();
});

it("an empty member adopts no bootstrap record that somebody has sent to a peer that does not verify", async () => {
  const [urlA, urlB] = [await freeUrl(), await freeUrl()];
  const common = { "initial-cluster": `a=${urlA},b=${urlB}` };
  const flagsA = { ...common, "data-dir": directory(), ...certified() };
  const open = await start(urlB, { ...common, name: "b", ...unverifying() });
  const first = await start(urlA, flagsA);
  const voters = [first, open].map(({ service, url }) => {
    const { id, name } = service.identity();
    return { id, name, address: new URL(url).host };
  });
  await first.stop();
  const bootstrap = {
    cluster: "c".repeat(32),
    origin: { how: "bootstrapped", at: new Date(0).toISOString(), revision: 0, ancestors: [] },
    configurationSlot: 0,
    configuration: { voters, learners: [], removed: [] },
  };
  const post = { method: "POST", headers: { "content-type": "application/json" } };
  const body = JSON.stringify({ memberId: open.service.identity().id, bootstrap });
  expect(await ask(`${urlB}/v1/bootstrap`, post, body)).toMatch(/^200 /);
  const a = await start(urlA, flagsA);
  await expect.poll(() => a.service.status().waiting, PATIENCE).toContain(DOES_NOT_VERIFY);
  expect(a.service.identity().cluster).toBeNull();
});

it("a member that has joined can stop verifying its peers, and still counts as running", async () => {
  const { a, b } = await startPair(certified());
  await b.stop();
  const { "initial-cluster": list = "", "data-dir": data } = b.flags as Flags;
  const open = await start(b.url, { name: "b", "initial-cluster": list, "data-dir": data as string, ...unverifying() });
  await open.ready();
  await open.etcd("kv/put", { key: btoa("key") });
  await a.stop();
  await expect(start(a.url, { ...a.flags, "force-new-cluster": "true" })).rejects.toThrow("still runs on b");
});
