import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../../src/client/client.ts";
import { connect, logIn, OWN, protect } from "../../etcd/logins/users.ts";
import { SeparateMembers, synod } from "../../harness/process/separate-members.ts";
import { KEY, SecureCluster } from "./secure-cluster.ts";

const WAYS_IN = /SYNOD_KEY_DIR.*synod secure init.*Accept/;
const NEEDS_LOGIN = /SYNOD_ERR_UNAUTHENTICATED.*etcd's authentication is enabled/;
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

const answerOf = async (url: string, init?: RequestInit): Promise<string> => (await fetch(url, init)).text();

/** Two members with a cluster key and no `access.json`. Only the first has an etcd port. */
async function keyedMembers() {
  const cluster = await SecureCluster.create({});
  onTestFinished(() => cluster.members.remove());
  const a = await cluster.members.addWithEtcd("a", ["--key-dir", cluster.keyDir]);
  const b = await cluster.members.add("b", ["--key-dir", cluster.keyDir]);
  await cluster.bootstrap();
  for (const member of [a, b]) await member.untilServing();
  return { cluster, a, b };
}

it("a request that a proxy on the member's machine has forwarded is not local, on any port", async () => {
  const { a } = await keyedMembers();
  const grpc = connect(a.etcd);
  await grpc.call("KV/Put", OWN);
  for (const name of FORWARDED) {
    const headers = { [name]: "192.0.2.1" };
    expect(await answerOf(`${a.url}/v1/kv/a/1`, { headers }), name).toMatch(WAYS_IN);
    expect(await answerOf(`${a.etcd}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}', headers }), name).toMatch(
      WAYS_IN,
    );
    await expect(grpc.call("KV/Range", OWN, headers), name).rejects.toThrow(WAYS_IN);
    expect((await fetch(`${a.url}/metrics`, { headers })).status).toBe(200);
  }
  expect(await answerOf(`${a.url}/metrics`)).toContain(
    `synod_access_refusals_total{reason="unauthenticated"} ${3 * FORWARDED.length}\n`,
  );
});

it("deleting Accept closes a running member again, and ends the watches that it had admitted", async () => {
  const { cluster, a } = await keyedMembers();
  const headers = { via: "proxy" };
  await cluster.setAccess({ clients: "Accept" });
  const stream = await fetch(`${a.url}/v1/watch?prefix=a/`, { headers });
  expect(stream.status).toBe(200);
  await rm(join(cluster.keyDir, "access.json"));
  expect(await stream.text()).toContain("SYNOD_ERR_STOPPING");
  expect(await answerOf(`${a.url}/v1/kv/a`, { headers })).toMatch(WAYS_IN);
  expect((await a.status()).security).toMatchObject({ clients: "Open", access: null, problems: [] });
});

it("etcd's authentication closes the own port of every member, and its open watches, until it is disabled", async () => {
  const { a, b } = await keyedMembers();
  const grpc = connect(a.etcd);
  const streams = await Promise.all([a, b].map(({ url }) => fetch(`${url}/v1/watch?prefix=a/`)));
  expect(streams.map(({ status }) => status)).toEqual([200, 200]);
  const anonymous = new SynodClient({ endpoints: [b.url], timeoutMs: 2_000 });
  anonymous.on("warning", () => {});
  onTestFinished(() => anonymous.close({ timeoutMs: 1 }));
  await anonymous.put("a/1", "public");

  await protect(grpc);
  const root = await logIn(grpc, "root");
  await grpc.call("KV/Put", { ...OWN, value: Buffer.from("private") }, root);
  await expect(anonymous.get("a/1")).rejects.toThrow("etcd's authentication is enabled");
  for (const stream of streams) expect(await stream.text()).not.toMatch(new RegExp(`private|${btoa("private")}`));
  for (const { url } of [a, b]) {
    for (const method of ["GET", "PUT", "DELETE"])
      expect(await answerOf(`${url}/v1/kv/a/1`, { method })).toMatch(NEEDS_LOGIN);
    expect(await answerOf(`${url}/v1/status`, { headers: { via: "proxy" } })).toMatch(NEEDS_LOGIN);
  }
  await using owner = new SynodClient({ endpoints: [b.url], credentials: { key: KEY } });
  expect(await owner.get("a/1")).toMatchObject({ value: "private" });

  await grpc.call("Auth/AuthDisable", {}, root);
  await expect.poll(() => answerOf(`${b.url}/v1/kv/a/1`)).toBe("private");
});

it("a member that was down when authentication was enabled serves no anonymous request while it catches up", async () => {
  const { cluster, a, b } = await keyedMembers();
  const c = await cluster.members.add("c", ["--key-dir", cluster.keyDir]);
  expect(await synod(["member", "add", c.address, "--key-dir", cluster.keyDir, "--endpoint", a.url])).toMatchObject({
    code: 0,
  });
  await c.stop();
  const grpc = connect(a.etcd);
  await protect(grpc);
  const root = await logIn(grpc, "root");
  await grpc.call("KV/Put", { ...OWN, value: Buffer.from("private") }, root);

  // Without its peers, c knows nothing of the users, and holds the requests until it has a leader.
  for (const member of [a, b]) member.pause();
  await c.start();
  const answers = ["GET", "PUT"].map((method) => answerOf(`${c.url}/v1/kv/a/1`, { method }));
  await expect.poll(() => answerOf(`${c.url}/v1/usage`)).toContain('"reads":1');
  for (const member of [a, b]) member.resume();
  for (const answer of answers) expect(await answer).toMatch(NEEDS_LOGIN);
  expect((await grpc.call("KV/Range", OWN, root)).kvs[0].value).toBe("private");
});

it("etcd's authentication wins over --without-key, but members can still be added from a member's machine", () =>
  SeparateMembers.use(async (members) => {
    const a = await members.addWithEtcd("a", ["--without-key"]);
    await members.bootstrap();
    await a.untilServing();
    await protect(connect(a.etcd));
    for (const path of ["kv/a", "backup", "log", "watches"])
      expect(await answerOf(`${a.url}/v1/${path}`)).toMatch(NEEDS_LOGIN);
    expect(await answerOf(`${a.url}/v1/members`, { method: "POST", headers: { via: "proxy" } })).toMatch(NEEDS_LOGIN);
    const b = await members.add("b", ["--without-key"]);
    expect(await synod(["member", "add", b.address, "--endpoint", a.url])).toMatchObject({ code: 0 });
    expect(await a.status()).toMatchObject({ name: "a" });
  }));

it.each([
  "--listen 0.0.0.0:0",
  "--listen [::]:0",
  "--listen 127.example.com:0",
  "--listen 127.0.0.1:0 --etcd-listen 0.0.0.0:0",
  "--listen localhost:0 --etcd-listen http://127.0.0.1:0,http://[::]:0",
])("synod node %s does not start without a key", (flags) =>
  SeparateMembers.use(async (members) => {
    const place = ["node", "--name", "a", "--data", members.dataDir("a"), "--stop-with-parent"];
    const refusal = expect.stringMatching(/needs the cluster's key.*--without-key/s);
    expect(await synod([...place, ...flags.split(" ")])).toEqual({ code: 2, output: refusal });
  }),
);
