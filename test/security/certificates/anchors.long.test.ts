import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, createServer } from "node:tls";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { connectionFromEnvironment } from "../../../src/controller/kube/kube-config.ts";
import { PodTunnel } from "../../../src/controller/kube/pod-tunnel.ts";
import type { CertifiedKey } from "../../../src/security/certificates/pem.ts";
import { contextOptions } from "../../../src/security/certificates/tls-settings.ts";
import { fetchWith } from "../../../src/security/credentials/authenticated-fetch.ts";
import { cousin, intermediate, server } from "../../support/chain.ts";

const SRC = join(import.meta.dirname, "../../../src");
const ca = intermediate.cert;
const directory = mkdtempSync(join(tmpdir(), "synod-anchors-"));
const caFile = join(directory, "ca.crt");
writeFileSync(caFile, ca);
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

async function kubeConfig(url: string) {
  const config = {
    clusters: [{ name: "a", cluster: { server: url, "certificate-authority": caFile } }],
    users: [{ name: "a", user: { token: "secret" } }],
    contexts: [{ name: "a", context: { cluster: "a", user: "a" } }],
    "current-context": "a",
  };
  writeFileSync(join(directory, "kubeconfig"), JSON.stringify(config));
  vi.stubEnv("KUBECONFIG", join(directory, "kubeconfig"));
  return (await connectionFromEnvironment()).config;
}

/** Everything that takes a CA and calls a server. The tests of the etcd port cover the server's side. */
const CALLERS: Record<string, (url: string) => Promise<unknown>> = {
  "the client and the CLI": (url) => fetchWith({ ca, token: "secret" })(url, {}),
  "the settings for peers": (url) =>
    once(connect(Number(new URL(url).port), "127.0.0.1", contextOptions({ ...server, ca }, {})).end("a"), "close"),
  "the controller": async (url) => new KubeClient(await kubeConfig(url)).document("/openid/v1/jwks"),
  "a tunnel to a pod": async (url) => {
    const tunnel = await PodTunnel.open(await kubeConfig(url), "a", "a", 1);
    onTestFinished(() => tunnel.close());
    return fetch(tunnel.url);
  },
  "a backup to S3": inProcess("backup/files/backup-bucket.ts", `new it.BackupBucket("bucket", "").list()`),
  "--health": inProcess("cli/child-command/health-check.ts", "it.healthCheck(url, 600_000)()"),
  "a request without credentials": inProcess(
    "security/credentials/authenticated-fetch.ts",
    "it.defaultFetch()(url, {})",
  ),
  "a client without credentials": inProcess("client/open-socket.ts", "it.openSocket(url, undefined, () => {}, {})"),
};

/** Node reads NODE_EXTRA_CA_CERTS only at its start. */
function inProcess(module: string, call: string): (url: string) => Promise<void> {
  return async (url) => {
    const keys = { AWS_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: "secret", AWS_EC2_METADATA_DISABLED: "true" };
    const script = `const url = process.argv[2]; import(process.argv[1]).then((it) => ${call})`;
    const env = { ...keys, AWS_ENDPOINT_URL: url, AWS_MAX_ATTEMPTS: "1", NODE_EXTRA_CA_CERTS: caFile };
    const child = spawn(process.execPath, ["-e", script, join(SRC, module), url], { env });
    onTestFinished(() => void child.kill());
    await once(child, "close");
  };
}

/** Whether the caller sends anything to a server with this certificate. */
async function trusts(call: (url: string) => Promise<unknown>, { cert, key }: CertifiedKey): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const listener = createServer({ cert, key, ALPNProtocols: ["http/1.1", "h2"] }, (socket) => {
    socket.on("error", () => {});
    socket.on("data", () => {
      resolve(true);
      socket.destroy();
    });
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void listener.close());
  void call(`https://127.0.0.1:${(listener.address() as AddressInfo).port}`)
    .catch(() => {})
    .then(() => resolve(false));
  return promise;
}

test.each(Object.entries(CALLERS))("%s can trust an intermediate CA without its root", async (_, call) => {
  expect(await trusts(call, server)).toBe(true);
  expect(await trusts(call, cousin)).toBe(false);
});

test("every file that opens TLS connections takes any certificate as an anchor", () => {
  const opens =
    /import \{[^}]*\b(connect|request|get|Agent)\b[^}]*\} from "node:(tls|https|http2)"|new (S3|KubeConfig)\(/;
  const strict = globSync(`${SRC}/**/*.ts`).filter((path) => {
    const source = readFileSync(path, "utf8");
    return opens.test(source) && !/allowPartialTrustChain|contextOptions/.test(source);
  });
  expect(strict).toEqual([]);
});
