import tls from "node:tls";
import { describe, expect, onTestFinished, test } from "vitest";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { fetchForPeers } from "../../../src/server/process/peer-transport.ts";
import { NameLookup } from "../../../src/net/name-lookup.ts";
import { CA, issue, PEER, ROOT_CA } from "../peer-port/authority.ts";
import { certified, file, type Flags, folder, freeUrl, PATIENCE, start } from "../peer-port/members.ts";
import { serveSrv } from "./name-server.ts";
import { etcdPlugin } from "../../../src/etcd/process/etcd-plugin.ts";

/** The result of one attempt by a member with these flags. */
async function attempt(flags: Flags) {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const options = nodeOptions(readOptions([...args, `--data-dir=${folder()}`], {}));
  const names = new NameLookup();
  const fetch = fetchForPeers({ keys: null, unixPeers: false }, (await etcdPlugin(options)).peerTls, names);
  return options.discovery?.({ number: 0, fetch, signal: new AbortController().signal });
}

async function foundPair(urlOfA: string, urlOfB: string, flags: Flags) {
  const pair = await Promise.all([start(urlOfA, flags), start(urlOfB, { ...flags, name: "b" })]);
  for (const member of pair) {
    await member.ready();
    expect(member.service.configuration.voters.map(({ name }) => name)).toEqual(["a", "b"]);
  }
  return pair;
}

test("a founder remembers a former peer that called only during its discovery", async () => {
  const [urlOfA, urlOfB] = [await freeUrl("http"), await freeUrl("http")];
  const [a, b] = await foundPair(urlOfA, urlOfB, { "initial-cluster": `a=${urlOfA},b=${urlOfB}` });
  await a.stop();
  const discovery = async () => {
    const { founding } = await new MemberClient(urlOfA, { timeoutMs: PATIENCE.timeout }).status();
    if (founding?.calledBy === undefined) return "Nobody has called.";
    await b.stop();
    return [{ name: "a", address: new URL(urlOfA).host }];
  };
  const empty = await start(urlOfA, {}, { discovery });
  await expect.poll(empty.log, PATIENCE).toMatch(/remembers a member|founded the new cluster/);
  expect(empty.service.identity().cluster).toBeNull();
});

describe("a discovery service", () => {
  async function startService(size: number, more: Flags = {}) {
    const service = await start(await freeUrl("http"), more);
    await service.ready();
    await service.etcd("kv/put", { key: btoa("/_etcd/registry/t/_config/size"), value: btoa(`${size}`) });
    return {
      service,
      flags: { "discovery-token": "t", "discovery-endpoints": service.flags["advertise-client-urls"] },
    };
  }

  test("founds one cluster, despite a dead endpoint, a restart and a lost disk", async () => {
    const { service, flags } = await startService(2);
    flags["discovery-endpoints"] = `127.0.0.1:1,${flags["discovery-endpoints"]}`;
    const [urlOfA, urlOfB] = [await freeUrl("http"), await freeUrl("http")];
    const stopping = new AbortController();
    const waiting = start(urlOfA, flags, { signal: stopping.signal });
    const entries = () => service.etcd("kv/range", { key: btoa("/_etcd/registry/t/members/"), range_end: btoa("0") });
    await expect.poll(entries, PATIENCE).toMatchObject({ kvs: [{ value: btoa(`a=${urlOfA}`) }] });
    stopping.abort();
    await expect(waiting).rejects.toMatchObject({ code: "SYNOD_ERR_STOPPING" });

    const [a, b] = await foundPair(urlOfA, urlOfB, flags);
    await expect(start(await freeUrl("http"), { ...flags, name: "c" })).rejects.toThrow("is full");
    expect(await entries()).toMatchObject({ count: "2" });

    await a.stop();
    const empty = await start(urlOfA, flags);
    await expect.poll(empty.log, PATIENCE).toContain("etcdctl member remove");
    expect(empty.service.identity().cluster).toBeNull();
    await Promise.all([empty.stop(), service.stop()]);
    const returned = await start(urlOfA, a.flags);
    await returned.ready();
    expect(returned.service.identity().cluster).toBe(b.service.identity().cluster);
  });

  test("gives the last place to one of many, and none to a name that is taken", async () => {
    const { flags } = await startService(2);
    const register = (name: string, host = name) => attempt({ ...flags, name, "listen-peer-urls": `http://${host}:1` });
    await expect(attempt({ ...flags, "discovery-token": "other" })).rejects.toThrow("needs a size");
    expect(await register("a")).toContain("1 of 2");
    await expect(register("a", "elsewhere")).rejects.toThrow("the name a twice");
    const results = await Promise.allSettled("bcdefg".split("").map((name) => register(name)));
    expect(results.filter(({ status }) => status === "fulfilled")).toMatchObject([{ value: await register("a") }]);
  });

  test("is verified, and gets the certificate and the password", async () => {
    const url = await freeUrl();
    const [cert, key, ca] = [file(PEER.cert), file(PEER.key), file(CA.cert)];
    const files = { "cert-file": cert, "key-file": key, "trusted-ca-file": ca };
    const service = await start(await freeUrl("http"), { ...files, "listen-client-urls": url, "root-password": "p" });
    await expect.poll(() => service.service.member?.state.users.enabled, PATIENCE).toBe(true);
    const flags = {
      "discovery-token": "t",
      "discovery-endpoints": new URL(url).host,
      "discovery-cert": cert,
      "discovery-key": key,
      "discovery-user": "root:p",
    };
    expect(await attempt(flags)).toContain("issuer certificate");
    await expect(attempt({ ...flags, "discovery-insecure-skip-tls-verify": "1" })).rejects.toThrow("needs a size");
    const trusting = { ...flags, "discovery-cacert": ca };
    await expect(attempt(trusting)).rejects.toThrow("needs a size");
    await expect(attempt({ ...trusting, "discovery-user": "root:x" })).rejects.toThrow("authentication failed");
  });
});

describe("SRV records", () => {
  test("found a cluster of all their members, and of no other", async () => {
    const urls = [await freeUrl("http"), await freeUrl("http")] as const;
    await serveSrv("_etcd-server-blue._tcp.example.test", urls);
    const flags = { "discovery-srv": "example.test", "discovery-srv-name": "blue" };
    expect(await attempt({ "discovery-srv": "example.test" })).toContain("finds no SRV records");
    expect(await attempt(flags)).toContain("needs all members");
    await foundPair(...urls, flags);
    expect(await attempt({ ...flags, name: "c" })).toContain("No SRV record");
  });

  test.for([
    { host: "example.test", ca: "public", passes: true },
    { host: "localhost", ca: "public", passes: false },
    { host: "example.test", ca: "own", passes: false },
    { host: "localhost", ca: "own", passes: true },
  ])("lead to a certificate for $host from a CA that is $ca: $passes", async ({ host, ca, passes }) => {
    const before = tls.getCACertificates();
    tls.setDefaultCACertificates([ROOT_CA.cert, CA.cert]);
    onTestFinished(() => tls.setDefaultCACertificates(before));
    const url = await freeUrl();
    await serveSrv("_etcd-server-ssl._tcp.example.test", [url]);
    const files = certified(await issue(CA, { hosts: [host] }));
    const { flags } = await start(url, { ...files, ...(ca === "public" && { "peer-trusted-ca-file": "" }) });
    expect(await attempt({ ...flags, "discovery-srv": "example.test" })).toEqual(
      passes ? [expect.objectContaining({ name: "a" })] : expect.stringContaining("names another host"),
    );
  });
});
