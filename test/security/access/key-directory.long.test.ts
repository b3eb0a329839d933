import { once } from "node:events";
import { readFile, rm } from "node:fs/promises";
import { connect as connectPlain } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { createCa, issueServerCertificate } from "../../../src/security/certificates/issue-certificates.ts";
import { joinPem } from "../../../src/security/certificates/pem.ts";
import { SynodClient } from "../../../src/client/client.ts";
import { fetchWith } from "../../../src/security/credentials/authenticated-fetch.ts";
import { LocalCluster } from "../../../src/local/local-cluster.ts";
import { STEP_TIMEOUT_MS, until } from "../../harness/process/cluster.ts";
import { canPreload, shiftedClock } from "../../process/preload.ts";
import { ca, FILES, issuer, secret, SecureCluster, TLS_PEM } from "./secure-cluster.ts";

const DAY_MS = 86_400_000;
const EXPIRED = { now: Date.now() - 2 * DAY_MS, lifetimeMs: DAY_MS };
const HALF_HELLO = Buffer.from("1603010200010001fc0303", "hex");

async function create(files: Readonly<Record<string, string>>): Promise<SecureCluster> {
  const cluster = await SecureCluster.create(files);
  onTestFinished(() => cluster.members.remove());
  return cluster;
}

const status = (cluster: SecureCluster): Promise<string> => cluster.call(secret("all"), "GET /v1/status");
const addressOf = ({ url }: SecureCluster) => ({ host: "127.0.0.1", port: Number(new URL(url).port) });

describe("a secure member", () => {
  it("admits only the cluster key until it has access.json, and then keeps the last good one", async () => {
    const cluster = await create({ "tls.pem": TLS_PEM });
    await cluster.start(["a"], { SYNOD_SECURE: "1" });
    expect((await fetch(`${cluster.url}/v1/status`)).status).toBe(426);
    expect(await status(cluster)).toMatch(/^401 /);
    expect((await cluster.admin().status()).security).toMatchObject({ clients: "Require", access: null });
    await cluster.setAccess();
    await rm(join(cluster.keyDir, "access.json"));
    await cluster.write("tls.pem", TLS_PEM.slice(0, 400));
    await cluster.untilAll(({ security }) => security.problems.length === 2);
    expect(await status(cluster)).toMatch(/^200 /);
    expect((await fetch(`${cluster.url}/v1/status`)).status).toBe(426);
    await cluster.setAccess({ rules: [] });
    expect(cluster.members.logOf("a").match(/tls\.pem must contain/g)).toHaveLength(1);
  });

  it("elects a leader with an expired certificate, and loads a new one without a restart", async () => {
    const forged = await createCa("demo");
    const expired = joinPem(await issueServerCertificate(forged, ["localhost"], EXPIRED));
    const cluster = await create({ ...FILES, "tls.pem": expired });
    await cluster.start(["a", "b"]);
    await cluster.bootstrap();
    await expect(status(cluster)).rejects.toThrow(/certificate/);
    await expect(fetchWith({ ca: forged.cert })(cluster.url, {})).rejects.toThrow(/expired/);
    await cluster.setTls(TLS_PEM);
    await expect(fetchWith({ ca: ca.cert, servername: "other.test" })(cluster.url, {})).rejects.toThrow(/altnames/);
    const old = connect({ ...addressOf(cluster), rejectUnauthorized: false, maxVersion: "TLSv1.2" });
    await expect(once(old, "secureConnect")).rejects.toMatchObject({ code: "ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION" });
    const client = cluster.client(secret("all"));
    await client.put("a", "1");
    await cluster.setTls(joinPem(await issueServerCertificate(forged, ["localhost"])));
    await expect(status(cluster)).rejects.toThrow(/certificate/);
    await client.put("a", "2");
  });

  it.each([
    ["expired", EXPIRED],
    ["is not valid before", { now: Date.now() + DAY_MS }],
  ])('keeps its certificate, and reports that the new one "%s"', async (problem, validity) => {
    const cluster = await create(FILES);
    const files = await SecurityFiles.read(cluster.keyDir);
    const { tls } = files.status();
    await cluster.write("tls.pem", joinPem(await issueServerCertificate(ca, ["localhost"], validity)));
    await files.refresh();
    expect(files.status()).toMatchObject({ tls, problems: [expect.stringContaining(problem)] });
  });

  it.skipIf(!canPreload).each([
    [-50, /^401 .*valid from .* clock shows/],
    [24 * 60, /^401 .*expired at .* clock shows/],
  ])("is named by its peer if its clock is off by %i minutes, and clients go elsewhere", async (minutes, refusal) => {
    const cluster = await create(FILES);
    await cluster.start(["a"], shiftedClock(cluster.members.directory, minutes * 60));
    await cluster.start(["b"]);
    await cluster.bootstrap();
    await cluster.untilAll(
      ({ name, peers }) => Math.round((peers[0]?.clockSkewMs ?? 0) / 60_000) === (name === "a" ? -minutes : minutes),
    );
    const token = await issuer.token("shop:worker");
    expect(await cluster.call(token, "GET /v1/status")).toMatch(refusal);
    expect((await cluster.client(token).status()).name).toBe("b");
  });

  // Only Linux has more than one loopback address.
  it.skipIf(process.platform !== "linux")(
    "keeps a slow client's handshake during a flood of unauthenticated clients",
    async () => {
      const cluster = await create(FILES);
      await cluster.start(["a"]);
      const slow = connect({ ...addressOf(cluster), ca: ca.cert, servername: "localhost" });
      await once(slow, "secureConnect");
      const flood = Array.from({ length: 300 }, () =>
        connectPlain({ ...addressOf(cluster), localAddress: "127.0.0.2" }),
      );
      onTestFinished(() => [slow, ...flood].forEach((socket) => socket.destroy()));
      for (const socket of flood)
        socket
          .on("error", () => {})
          .resume()
          .write(HALF_HELLO);
      await until("unauthenticated clients are closed", async () =>
        flood.filter(({ closed }) => closed).length >= 45 ? null : "no",
      );
      expect(slow.closed).toBe(false);
      slow.write(`GET /v1/status HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${secret("all")}\r\n\r\n`);
      expect(String(await once(slow, "data"))).toMatch(/^HTTP\/1.1 200 /);
    },
  );
});

it("a secure local cluster comes with credentials, and is plain again in the next run", async () => {
  const directory = join((await create({})).members.directory, "dev");
  const secure = new LocalCluster({ directory, nodes: 1, secure: true });
  onTestFinished(() => secure.shutdown());
  await secure.startAll();
  const endpoints = secure.list().map(({ url }) => url);
  expect((await fetch(`${endpoints[0]}/v1/kv/a`)).status).toBe(426);
  const client = new SynodClient({ endpoints, credentials: secure.credentials, timeoutMs: STEP_TIMEOUT_MS });
  await client.put("a", "1").finally(() => client.close());
  await secure.shutdown();
  const plain = new LocalCluster({ directory });
  onTestFinished(() => plain.shutdown());
  await plain.open();
  await expect(readFile(join(directory, "key", "access.json"))).rejects.toMatchObject({ code: "ENOENT" });
});
