import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { findEtcd } from "../etcd/etcd-process.ts";
import { connect, DENIED, FOREIGN, logIn, NO_USER, OWN, protect } from "../etcd/logins/users.ts";
import { etcdctl, startEtcd } from "../etcd/snapshot/migration.ts";
import { BUCKET, CREDENTIALS, MINIO, S3Server } from "../backup/files/s3-server.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";

const BOUND_MS = 180_000;
const ETCD = { rootPasswordSecret: { name: "etcd-root" } };

const urlsOf = ({ pods }: PaxosUnderTest, scheme: string): string[] =>
  pods.map(({ status }) => `${scheme}://${status?.podIP}:2379`);

describe("an etcd port with a root password", () => {
  const here = useNamespace("etcd-password");
  let cluster: PaxosUnderTest;
  let directory: string;

  const apply = async (object: object): Promise<void> => {
    await writeFile(join(directory, "object.json"), JSON.stringify(object));
    await cluster.kubectl("apply", "-f", join(directory, "object.json"));
  };
  const setSecret = (name: string, stringData: object): Promise<void> =>
    apply({ apiVersion: "v1", kind: "Secret", metadata: { name }, stringData });
  const untilSecure = (wanted: RegExp): Promise<number> =>
    untilMounted(`Secure says ${wanted}`, async () => {
      const { status, reason, message } = cluster.condition("Secure") ?? {};
      return wanted.test(`${status} ${reason}: ${message}`) ? null : `${reason}: ${message}`;
    });
  /** A change to a pod makes the kubelet mount its Secrets now, instead of within a minute. */
  const untilMounted = async (what: string, missing: () => Promise<string | null>): Promise<number> => {
    const pods = cluster.pods.map(({ metadata }) => `pod/${metadata?.name}`);
    await cluster.kubectl("annotate", "--overwrite", ...pods, `touched=${Date.now()}`);
    return until(what, BOUND_MS, missing);
  };
  const overTls = () => {
    const ca = cluster.view.configMaps.named("synod-connect")?.data?.["ca.crt"];
    return urlsOf(cluster, "https").map((url) => connect(url, { ca, servername: `synod.${cluster.namespace}.svc` }));
  };

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "synod-e2e-password-"));
    ({ cluster } = await Release.apply(here().place, { cluster: { etcd: ETCD } }));
    await cluster.kubectl("wait", "synod/synod", "--for=condition=Ready", `--timeout=${BOUND_MS}ms`);
    return () => rm(directory, { recursive: true });
  });
  beforeEach(({ skip }) => needs("pod addresses", skip));

  test("serves nobody while the Secret is missing or empty", async () => {
    await expect.poll(() => cluster.condition("Degraded")).toMatchObject({ status: "True", reason: "SpecUnmet" });
    await untilSecure(/^False .*Cannot read the root password/);
    for (const client of overTls()) await expect(client.call("KV/Put", OWN)).rejects.toThrow("not set yet");
    await setSecret("etcd-root", { password: "" });
    await untilSecure(/^False .*1 to 72 bytes/);
    for (const client of overTls()) await expect(logIn(client, "root", "")).rejects.toThrow("not set yet");
  });

  test("serves root over TLS without a client certificate, and stays protected", async () => {
    await setSecret("etcd-root", { password: "sesame-1" });
    await untilSecure(/^True/);
    await cluster.untilFullStrength(BOUND_MS);
    for (const client of overTls()) {
      const root = await logIn(client, "root", "sesame-1");
      await client.call("KV/Put", OWN, root);
      await expect(client.call("Auth/AuthDisable", {}, root)).rejects.toThrow("change it there");
      await expect(client.call("KV/Range", OWN)).rejects.toThrow(NO_USER);
    }
  });

  test("takes a new password without a restart, and shows it nowhere", async () => {
    const clients = overTls();
    await setSecret("etcd-root", { password: "sesame-2" });
    const logInAll = (password: string) => clients.map((client) => logIn(client, "root", password));
    await untilMounted("the new password works", () => Promise.all(logInAll("sesame-2")).then(() => null, String));
    await expect(Promise.any(logInAll("sesame-1"))).rejects.toThrow("All promises were rejected");
    const pods = (await cluster.kubectl("get", "pods", "-o=name")).trim().split("\n");
    const logs = await Promise.all(pods.map((pod) => cluster.kubectl("logs", pod)));
    const objects = await cluster.kubectl("get", "synod,statefulsets,pods,configmaps,events", "-o=json");
    expect(JSON.stringify([logs, objects, await cluster.statuses()])).not.toContain("sesame");
  });

  test("drops TLS only on request, and says so", async () => {
    const refused = [
      [{ etcd: { rootPasswordSecret: null } }, "either clients or"],
      [{ etcd: { clients: ["a"] } }, "either clients or"],
      [{ etcd: { clients: ["a"], rootPasswordSecret: null, tls: false } }, "certificates need TLS"],
      [{ etcd: { tls: false }, service: { type: "NodePort" } }, "must be ClusterIP"],
    ] as const;
    for (const [spec, reason] of refused) await expect(cluster.patchSpec(spec)).rejects.toThrow(reason);
    await cluster.patchSpec({ etcd: { tls: false } });
    await cluster.untilFullStrength(BOUND_MS);
    expect(cluster.condition("Secure")).toMatchObject({ status: "False", reason: "PlainClientsAccepted" });
    const address = cluster.view.services.named("synod")?.spec?.clusterIP;
    expect(await etcdctl(`http://${address}:2379`, "--user=root:sesame-2", "get", "a/1")).toContain("a/1");
    for (const url of urlsOf(cluster, "http"))
      await expect(connect(url).call("KV/Range", OWN)).rejects.toThrow(NO_USER);
    expect((await fetch(`http://${address}:7400/v1/kv/a`)).status).toBe(426);
  });

  test("starts from an etcd snapshot, with its users and the Secret's password", async ({ skip }) => {
    skip(MINIO === null || findEtcd() === null, "minio or etcd is not installed");
    const old = await startEtcd();
    await connect(old).call("KV/Put", { ...OWN, value: Buffer.from("gold") });
    await protect(connect(old));
    await etcdctl(old, "--user=root:root", "snapshot", "save", join(directory, "etcd.db"));
    const server = await S3Server.start(cluster.pod("synod-0").status?.hostIP);
    onTestFinished(() => server.stop());
    await server.upload("etcd.db", await readFile(join(directory, "etcd.db")));
    await setSecret("s3", {
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
    });
    await setSecret("other", { root: "sesame-3" });
    const restoreFrom = { s3: { bucket: BUCKET, endpoint: server.endpoint, credentialsSecret: "s3" }, path: "etcd.db" };
    const etcd = { rootPasswordSecret: { name: "other", key: "root" }, tls: false };
    const spec = { replicas: 1, image: IMAGE, restoreFrom, etcd };
    await apply({ apiVersion: "synod.dev/v1alpha1", kind: "PaxosCluster", metadata: { name: "moved" }, spec });
    const moved = new PaxosUnderTest(cluster.api, cluster.view, cluster.namespace, "moved");
    await moved.untilFullStrength(BOUND_MS);

    const client = connect(urlsOf(moved, "http")[0]);
    await expect(logIn(client, "root")).rejects.toThrow("authentication failed");
    await client.call("KV/Put", FOREIGN, await logIn(client, "root", "sesame-3"));
    const alice = await logIn(client, "alice");
    expect((await client.call("KV/Range", OWN, alice)).kvs).toMatchObject([{ value: "gold", mod_revision: 2 }]);
    await expect(client.call("KV/Range", FOREIGN, alice)).rejects.toThrow(DENIED);
  });
});
