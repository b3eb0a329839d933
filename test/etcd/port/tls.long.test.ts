import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { expect, test } from "vitest";
import { issueSelfSigned } from "../../../src/security/certificates/issue-certificates.ts";
import { freeUrl } from "../peer-port/members.ts";
import { cousin, intermediate, issue, revoke } from "../../support/chain.ts";
import { dial, grpcAt, PortMember } from "./port-member.ts";

const DAY_MS = 86_400_000;
const key = Buffer.from("a");
const admin = await issue("root", "leaf", intermediate);
const app = await issue("app", "leaf", intermediate);

function prepare() {
  const member = new PortMember();
  const url = `unixs://${member.directory}/socket`;
  const ca = member.file("ca.crt", intermediate.cert);
  const put = (tls: ConnectionOptions) => grpcAt(url, tls).call("KV/Put", { key });
  return { member, url, put, flags: { ...member.tlsFlags, "listen-client-urls": url, "trusted-ca-file": ca } };
}

test("an intermediate CA admits only its own clients, and refusals are logged at a limited rate", async () => {
  const { member, url, flags, put } = prepare();
  await member.start(flags);
  await put(app);
  await expect(put(cousin)).rejects.toThrow();
  await member.logged("not trusted (UNABLE_TO_GET_ISSUER_CERT_LOCALLY)");
  await expect(put({})).rejects.toThrow();
  await member.logged("peer did not return a certificate");
  for (let count = 0; count < 200; count++) dial(url.replace("unixs", "unix")).end("GET");
  await member.logged("more requests were refused than logged");
});

test("a common name counts as a user only with --client-cert-auth", async () => {
  const { member, url, flags, put } = prepare();
  await member.start({ ...flags, "client-cert-auth": true });
  const client = grpcAt(url, admin);
  await client.call("Auth/UserAdd", { name: "root", options: { no_password: true } });
  await client.call("Auth/UserGrantRole", { user: "root", role: "root" });
  await client.call("Auth/AuthEnable");
  const outcomes = await Promise.allSettled([admin, app, admin, app].map(put));
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled", "rejected"]);
  await member.stop();
  await member.start(flags);
  await expect(put(admin)).rejects.toThrow("user name is empty");
});

test("the port refuses other host names, and follows its revocation list", async () => {
  const { member, url, flags, put } = prepare();
  const [stolen, lower] = [await issue("app", "leaf", intermediate), await issue("lower", "ca", intermediate)];
  const crl = member.file("crl", new Uint8Array((await revoke(intermediate, stolen, lower)).rawData));
  await member.start({ ...flags, "client-crl-file": crl, "client-cert-allowed-hostname": "root,app.test" });
  const connected = grpcAt(url, app);
  await connected.call("KV/Put", { key });
  for (const refused of [admin, stolen, await issue("app", "leaf", lower)])
    await expect(put(refused)).rejects.toThrow();
  await member.logged("none of the allowed host names");
  await member.logged("is revoked");

  member.file("crl", "");
  await member.logged("Cannot use the TLS files");
  await expect(put(stolen)).rejects.toThrow();
  member.file("crl", (await revoke(intermediate, app)).toString("pem"));
  await expect.poll(() => put(stolen), { timeout: 30_000 }).toHaveProperty("header");
  await expect(put(app)).rejects.toThrow();
  await expect(async () => connected.call("KV/Put", { key })).rejects.toThrow();
});

test("the port prefers h2, and keeps to the given versions and cipher suites", async () => {
  const { member, url, flags, put } = prepare();
  const suite = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256";
  const others = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,TLS_RSA_WITH_3DES_EDE_CBC_SHA";
  await member.start({ ...flags, "tls-max-version": "TLS1.2", "cipher-suites": `${others},${suite}` });
  const socket = dial(url, { ...app, ALPNProtocols: ["http/1.1", "h2"] }) as TLSSocket;
  await once(socket, "secureConnect");
  expect([socket.alpnProtocol, socket.getCipher().standardName]).toEqual(["h2", suite]);
  await expect(put({ ...app, ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" })).rejects.toThrow();
  await member.stop();
  await member.start({ ...flags, "tls-min-version": "TLS1.3" });
  await put(app);
  await expect(put({ ...app, maxVersion: "TLSv1.2" })).rejects.toThrow();
});

test.each([
  [100, {}],
  [3, { "self-signed-cert-validity": 3 }],
])("--auto-tls makes a certificate that lasts %i years, and through restarts", async (years, validity) => {
  const { member, url, put } = prepare();
  const flags = { "listen-client-urls": url, "auto-tls": true, ...validity };
  await member.start(flags);
  const ca = readFileSync(`${member.directory}/data/fixtures/client/cert.pem`);
  expect((new X509Certificate(ca).validToDate.getTime() - Date.now()) / DAY_MS).toBeCloseTo(years * 365, 0);
  await member.stop();
  await member.start(flags);
  await put({ ca });
});

test.each(["", "peer-", "peer-client-"])(
  "the log warns before the certificate in --%scert-file expires",
  async (kind) => {
    const { member, flags } = prepare();
    const old = await issueSelfSigned(["localhost"], { now: Date.now() - 345 * DAY_MS, lifetimeMs: 365 * DAY_MS });
    const peerUrl = await freeUrl();
    await member.start({
      ...flags,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "peer-cert-file": flags["cert-file"],
      "peer-key-file": flags["key-file"],
      [`${kind}cert-file`]: member.file("old.crt", old.cert),
      [`${kind}key-file`]: member.file("old.key", old.key),
    });
    await member.logged("old.crt expires within 20 days");
    expect(readFileSync(`${member.directory}/log`, "utf8")).not.toContain("tls.crt expires");
  },
);
