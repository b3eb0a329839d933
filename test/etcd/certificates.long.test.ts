import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  createCa,
  issueClientCertificate,
  issueServerCertificate,
} from "../../src/security/certificates/issue-certificates.ts";
import { joinPem } from "../../src/security/certificates/pem.ts";
import { shortId } from "../../src/etcd/proto/integers.ts";
import { ca, FILES, SecureCluster } from "../security/access/secure-cluster.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";

const RULES = [
  { commonName: "app", prefix: "app/", may: "write" },
  { commonName: "reader", may: "read" },
] as const;
const key = Buffer.from("app/a");
const app = await issueClientCertificate(ca, "app");
let cluster: SecureCluster;
let url = "";

beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.members.start(["n1"], { flags: ["--key-dir", cluster.keyDir, "--etcd-listen", "127.0.0.1:0"] });
  await cluster.bootstrap();
  await cluster.setAccess({ rules: RULES });
  url = (await cluster.admin().status()).etcd ?? "";
});

afterAll(() => cluster.members.remove());

function clientWith(certificate: object, at = url): GrpcClient {
  const client = new GrpcClient(at, { ca: ca.cert, servername: "localhost", ...certificate });
  onTestFinished(() => client.close());
  return client;
}

test("a client certificate has the permissions of its common name", async () => {
  const client = clientWith(app);
  for (const _ of [1, 2]) await client.call("KV/Put", { key });
  expect((await client.call("KV/Range", { key })).kvs[0].version).toBe(2);
  const nested = { failure: [{ request_txn: { success: [{ request_put: { key: Buffer.from("other") } }] } }] };
  const denied = "7 etcdserver: permission denied";
  await expect(client.call("KV/Txn", nested)).rejects.toThrow(denied);
  await expect(client.call("KV/Range", { key, range_end: Buffer.of(0) })).rejects.toThrow(denied);
  await expect(client.call("Lock/Lock", { name: Buffer.from("other") })).rejects.toThrow(denied);
  const outsider = clientWith(await issueClientCertificate(ca, "outsider"));
  await expect(outsider.call("Cluster/MemberList")).rejects.toThrow(denied);
});

test("a reader of all keys may export them and run read-only transactions, but not change members", async () => {
  const reader = clientWith(await issueClientCertificate(ca, "reader"));
  const { header } = await reader.call("Maintenance/HashKV");
  await expect(clientWith(app).call("Maintenance/HashKV")).rejects.toThrow("permission denied");
  await expect(clientWith(app).call("Maintenance/Snapshot")).rejects.toThrow("permission denied");
  const transaction = { compare: [{ key: Buffer.from("other") }], success: [{ request_range: { key } }] };
  expect(await reader.call("KV/Txn", transaction)).toMatchObject({ header, succeeded: true });
  await expect(clientWith(app).call("KV/Txn", transaction)).rejects.toThrow("permission denied");
  const ID = shortId((await cluster.admin().status()).id);
  await expect(reader.call("Cluster/MemberRemove", { ID })).rejects.toThrow(/^7 .* the cluster's key/);
  await expect(reader.call("Maintenance/MoveLeader", { targetID: ID })).rejects.toThrow(/^7 .* the cluster's key/);
});

test("hundreds of connections stay open, as a Kubernetes API server needs them", async () => {
  const clients: GrpcClient[] = [];
  while (clients.length < 270) {
    const client = clientWith(app);
    await client.call("KV/Range", { key });
    clients.push(client);
  }
  for (const client of clients) expect(await client.call("KV/Range", { key })).toHaveProperty("header");
});

test("the port refuses plain clients, and missing, forged or expired certificates", async () => {
  const forged = await issueClientCertificate(await createCa("demo"), "app");
  const expired = await issueClientCertificate(ca, "app", { now: Date.now() - 200_000_000, lifetimeMs: 100_000_000 });
  const unwritten = { key: Buffer.from("app/unwritten") };
  for (const certificate of [{}, forged, expired])
    await expect(clientWith(certificate).call("KV/Put", unwritten)).rejects.toThrow(Error);
  await expect(clientWith({}, url.replace("https", "http")).call("KV/Put", unwritten)).rejects.toThrow(Error);
  expect((await clientWith(app).call("KV/Range", unwritten)).kvs).toBeUndefined();
});

test("a renewed server certificate is used without a restart", async () => {
  await cluster.setTls(joinPem(await issueServerCertificate(ca, ["localhost", "renewed.test"])));
  await clientWith({ ...app, servername: "renewed.test" }).call("KV/Range", { key });
});

test("removing a rule ends the watches of a connected client", async () => {
  const client = clientWith(app);
  const watch = client.open("Watch/Watch");
  watch.send({ create_request: { key } });
  watch.halfClose();
  await watch.next();
  await cluster.setAccess({ rules: [] });
  await expect(watch.next()).rejects.toThrow(/^14 /);
  await expect(client.call("KV/Range", { key })).rejects.toThrow("permission denied");
});

test("a port with a certificate of its own still asks for the client certificates of the key directory", async () => {
  const other = await SecureCluster.create({ "tls.pem": FILES["tls.pem"], "ca.crt": ca.cert });
  onTestFinished(() => other.members.remove());
  const pem = join(other.keyDir, "tls.pem");
  const flags = ["--key-dir", other.keyDir, "--etcd-listen", "127.0.0.1:0"];
  await other.members.start(["n1"], { flags: [...flags, "--etcd-cert-file", pem, "--etcd-key-file", pem] });
  await other.bootstrap();
  const { etcd } = await other.admin().status();
  await expect(clientWith({}, etcd).call("KV/Put", { key })).rejects.toThrow();
  await clientWith(app, etcd).call("KV/Put", { key });
});
