import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { nodeOptions } from "../../../src/etcd/command/node-options.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { namesCaller } from "../../../src/etcd/peer-port/certificate-names.ts";
import { CA, issue, PEER, revocationList, ROOT_CA } from "./authority.ts";
import { ask, certified, file, type Flags, freeUrl, PATIENCE, start } from "./members.ts";

const ELSEWHERE = await issue(CA, { hosts: ["10.0.0.1"] });
const OTHER = await issue(CA, { name: "other", hosts: ["127.0.0.1", "other.example"] });

describe("a caller of the peer port", () => {
  const SUITE = { "cipher-suites": "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "tls-max-version": "TLS1.2" };
  it.each<[string, Flags, object | Promise<object>, RegExp]>([
    ["has no certificate", {}, {}, /^401 .*not trusted/],
    ["has one from above the trusted CA", {}, issue(ROOT_CA), /^401 .*not trusted/],
    ["has an expired one", {}, issue(CA, { expired: true }), /^401 .*EXPIRED/],
    ["has one only for servers", {}, issue(CA, { only: "serverAuth" }), /^401 .*PURPOSE/],
    ["has one for another address", {}, ELSEWHERE, /^401 .*caller's address/],
    ["may have one for another address", { "peer-skip-client-san-verification": "true" }, ELSEWHERE, /^200/],
    ["has one for its host name", {}, issue(CA, { hosts: ["localhost"] }), /^200/],
    ["has an allowed common name", { "peer-cert-allowed-cn": "peer,other" }, OTHER, /^200/],
    ["has another common name", { "peer-cert-allowed-cn": "peer" }, OTHER, /^401 .*common names/],
    ["has an allowed host name", { "peer-cert-allowed-hostname": "other.example" }, OTHER, /^200/],
    ["has another host name", { "peer-cert-allowed-hostname": "other.example" }, PEER, /^401 .*host names/],
    ["has too old a version", { "tls-min-version": "TLS1.3" }, { ...PEER, maxVersion: "TLSv1.2" }, /^EPROTO/],
    ["has too new a version", SUITE, { ...PEER, minVersion: "TLSv1.3" }, /^EPROTO/],
    ["has the cipher suite", SUITE, { ...PEER, ciphers: "ECDHE-ECDSA-AES256-GCM-SHA384" }, /^200/],
    ["has another cipher suite", SUITE, { ...PEER, ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" }, /^EPROTO/],
  ])("%s", async (_what, flags, caller, answer) => {
    const { url } = await start(await freeUrl(), { ...certified(), ...flags });
    expect(await ask(`${url}/v1/status`, await caller)).toMatch(answer);
  });

  it("gets nothing without TLS, and cannot flood the log", async () => {
    const { url, log } = await start(await freeUrl(), { "peer-auto-tls": "true" });
    const answers = await Promise.all(Array.from({ length: 100 }, () => ask(`${url.replace("s:", ":")}/v1/status`)));
    for (const answer of answers) expect(answer).toMatch(/^426/);
    await expect.poll(log, PATIENCE).toContain("more requests were refused than logged");
    expect(log()).toContain("it does not use TLS");
  });

  it("meets renewed files without a restart, and never corrupt ones", async () => {
    const flags = { ...certified(), "peer-crl-file": file(await revocationList(CA, ELSEWHERE)) };
    const { url, log } = await start(await freeUrl(), flags);
    const status = (caller: object) => ask(`${url}/v1/status`, caller);
    writeFileSync(flags["peer-trusted-ca-file"], "");
    await expect.poll(log, PATIENCE).toContain("Cannot use the TLS files");
    expect(await status(OTHER)).toMatch(/^200/);
    expect(await status({})).toMatch(/^401/);

    const nextCa = await issue(null, { name: "next", isCa: true });
    const next = await issue(nextCa);
    writeFileSync(flags["peer-cert-file"], next.cert);
    writeFileSync(flags["peer-key-file"], next.key);
    writeFileSync(flags["peer-crl-file"], await revocationList(CA, OTHER));
    writeFileSync(flags["peer-trusted-ca-file"], CA.cert + nextCa.cert);
    await expect.poll(() => status({ ...next, ca: nextCa.cert, rejectUnauthorized: true }), PATIENCE).toMatch(/^200/);
    expect(await status(OTHER)).toMatch(/^401 .*revoked/);
  });

  it.each([
    [[], true],
    [["10.0.0.7"], true],
    [["10.0.0.8"], false],
    [["10.0.0.8", "unknown.example", "forward.example"], true],
    [["pod.members.example"], true],
    [["*.members.example"], true],
    [["*.bers.example", "unknown.example"], false],
    [["unknown.example, DNS:forward.example"], false],
  ])("at 10.0.0.7 with the names %j passes: %s", async (hosts, passes) => {
    const dns = {
      find: async (host: string) => (host === "forward.example" ? ["10.0.0.7"] : Promise.reject(new Error("unknown"))),
      reverse: async () => ["pod.members.example"],
    };
    const certificate = new X509Certificate((await issue(CA, { hosts })).cert);
    expect(await namesCaller(certificate, "::ffff:10.0.0.7", dns)).toBe(passes);
  });
});

it("honours a revocation list that lacks the time of its next update", async () => {
  const flags = { ...certified(), "peer-crl-file": file(await revocationList(CA, OTHER, {})) };
  const { url } = await start(await freeUrl(), flags);
  expect(await ask(`${url}/v1/status`, OTHER)).toMatch(/^401 .*revoked/);
});

const HTTPS = "--listen-peer-urls=https://127.0.0.1:2380 --initial-advertise-peer-urls=https://127.0.0.1:2380";
const OWN = "--peer-cert-file=c --peer-key-file=k";

it.each([
  [HTTPS, "needs --peer-cert-file or --peer-auto-tls"],
  [OWN, "must use https"],
  [`${HTTPS} ${OWN} --listen-peer-urls=https://127.0.0.1:2380,http://127.0.0.1:2381`, "must use https"],
  [`${HTTPS} ${OWN} --initial-cluster=default=https://127.0.0.1:2380,b=http://b:2380`, "must use https"],
  [`${HTTPS} --peer-auto-tls --peer-trusted-ca-file=ca`, "needs --peer-cert-file"],
  [`${HTTPS} ${OWN} --peer-client-cert-file=c`, "needs --peer-client-key-file"],
  ...["client-cert-auth", "crl-file=l", "cert-allowed-cn=n", "cert-allowed-hostname=h"].map((option) => [
    `${HTTPS} ${OWN} --peer-${option}`,
    "needs --peer-trusted-ca-file",
  ]),
])("refuses options that promise more than they do: %s", (args, message) => {
  expect(() => nodeOptions(readOptions(args.split(" "), {}))).toThrow(message);
});
