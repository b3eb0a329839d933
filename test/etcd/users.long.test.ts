import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { issueClientCertificate } from "../../src/security/certificates/issue-certificates.ts";
import { MAX_QUEUED_PASSWORDS, Passwords } from "../../src/etcd/users/passwords.ts";
import { Job } from "../../src/net/scheduler/job.ts";
import { TaskQueue } from "../../src/net/scheduler/task-queue.ts";
import { ACCESS, ca, FILES, SecureCluster } from "../security/access/secure-cluster.ts";
import { STEP_TIMEOUT_MS, type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { get, metric } from "../harness/process/http.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import type { GrpcClient, OpenCall, Reply } from "../harness/etcd/grpc-client.ts";
import { connect, DENIED, FOREIGN, INVALID_TOKEN, logIn, NO_USER, OWN, protect } from "./logins/users.ts";

const MEMBERS = { disk: "real", etcd: true, electionTimeoutMs: 2_000 } as const;

function withMembers(nodes: number, body: (cluster: TestCluster, urls: string[]) => Promise<void>): Promise<void> {
  return withCluster({ ...MEMBERS, nodes }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    for (const name of cluster.names) await cluster.untilLinked(name);
    await body(
      cluster,
      cluster.list().map(({ etcd = "" }) => etcd),
    );
  });
}

/** The exit code and output of a line of users.txt, without the client's log. */
function etcdctl(url: string, line: string): Promise<string> {
  const [command = "", input] = line.split(" <");
  const args = [`--endpoints=${url}`, "--command-timeout=45s", "--dial-timeout=45s", ...command.split(" ")];
  return new Promise((resolve) => {
    const child = execFile("etcdctl", args, { timeout: STEP_TIMEOUT_MS }, (error, stdout, stderr) =>
      resolve(`exit ${error?.code ?? 0}\n${stdout}${stderr.replace(/^\{"level".*\n/gm, "")}`),
    );
    child.stdin?.on("error", () => {}).end(input?.replaceAll("|", "\n"));
  });
}

test.skipIf(findEtcd() === null)("etcdctl prints the same as against etcd, whichever member it asks", () =>
  withMembers(3, async (_, urls) => {
    const etcd = await EtcdProcess.start();
    onTestFinished(() => etcd.stop());
    for (const url of [etcd.url, urls[0]]) await connect(url).call("Lease/LeaseGrant", { ID: 7, TTL: 3_600 });
    const script = await readFile(join(import.meta.dirname, "users.txt"), "utf8");
    let transcript = "";
    for (const [index, line] of script.split("\n").entries()) {
      if (line === "" || line.startsWith("#")) continue;
      const [theirs, ours] = await Promise.all([etcdctl(etcd.url, line), etcdctl(urls[index % 3] ?? "", line)]);
      expect.soft(ours, line).toBe(theirs);
      transcript += ours;
    }
    expect(transcript).toMatch(/Authentication Enabled.*permission denied.*SUCCESS.*Authentication Disabled/s);
  }),
);

test("no write without a user gets in after authentication is enabled", () =>
  withMembers(3, async (cluster, urls) => {
    const client = connect(urls[0]);
    await expect(client.call("Auth/AuthEnable")).rejects.toThrow("root user does not exist");
    let acknowledged = 0;
    const writeUntilDenied = async (writer: GrpcClient): Promise<never> => {
      for (; ; acknowledged++) await writer.call("KV/Put", FOREIGN);
    };
    const writers = urls.map((url) => writeUntilDenied(connect(url)).catch((error: Error) => error.message));
    await protect(client);
    const { revision } = await cluster.status("n1");
    expect(await Promise.all(writers)).toEqual([NO_USER, NO_USER, NO_USER]);
    expect(revision).toBe(1 + acknowledged);
    expect((await get(cluster.node("n1").url, "b")).status).toBe(401);
  }));

test("users and tokens reach a new member in a snapshot, and survive a restart of all members", () =>
  withMembers(1, async (cluster, [url]) => {
    await protect(connect(url));
    const alice = await logIn(connect(url), "alice");
    const { applied } = await cluster.status("n1");
    const writer = connect(url);
    await until("a snapshot has replaced the log with the users", async () => {
      await writer.call("KV/Put", { ...OWN, value: Buffer.alloc(50_000) }, alice);
      const slot = await metric(url ?? "", "synod_snapshot_slot");
      return slot > applied + 2 ? null : `snapshot at slot ${slot}`;
    });
    await cluster.add();
    for (const name of cluster.names) await cluster.kill(name);
    for (const name of cluster.names) await cluster.start(name);
    for (const name of cluster.names) {
      await expect.poll(async () => (await cluster.status(name)).health.ready).toBe(true);
      const client = connect(cluster.node(name).etcd);
      await client.call("KV/Put", OWN, alice);
      await expect(client.call("KV/Range", FOREIGN, alice)).rejects.toThrow(DENIED);
      await expect(client.call("KV/Range", OWN)).rejects.toThrow(NO_USER);
      await client.call("KV/Range", FOREIGN, await logIn(client, "root"));
    }
  }));

test("a watch needs its whole range, and ends when the permission goes", () =>
  withMembers(1, async (_, [url]) => {
    const client = connect(url);
    const watch = async (create_request: object, metadata = {}): Promise<[OpenCall, Reply]> => {
      const call = client.open("Watch/Watch", metadata);
      call.send({ create_request });
      return [call, await call.next()];
    };
    const ended = { canceled: true, cancel_reason: "etcdserver: permission denied" };
    const [anonymous] = await watch(OWN);
    await protect(client);
    await expect(anonymous.next()).rejects.toThrow("14 The stream has no valid user");
    expect((await watch(OWN))[1].cancel_reason).toContain("user name is empty");

    const [alice, root] = [await logIn(client, "alice"), await logIn(client, "root")];
    const [, tooWide] = await watch({ ...OWN, range_end: Buffer.of(0) }, alice);
    expect(tooWide.cancel_reason).toBe("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    const [, unknown] = await watch(OWN, { token: "unknown" });
    expect(unknown.cancel_reason).toBe("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");

    const [allowed] = await watch(OWN, alice);
    await client.call("Auth/RoleAdd", { name: "unrelated" }, root);
    await client.call("KV/Put", OWN, root);
    expect((await allowed.next()).events).toHaveLength(1);
    await client.call("Auth/RoleDelete", { role: "alice" }, root);
    await client.call("KV/Put", OWN, root);
    expect(await allowed.next()).toMatchObject(ended);
  }));

test("an open stream at a follower accepts a watch right after the grant, and responds in order", () =>
  withMembers(3, async (cluster) => {
    const { name } = await cluster.leader();
    const leader = connect(cluster.node(name).etcd);
    await protect(leader);
    const [root, alice] = [await logIn(leader, "root"), await logIn(leader, "alice")];
    const followers = cluster.list().filter((node) => node.name !== name);
    const streams = followers.map(({ etcd }) => connect(etcd).open("Watch/Watch", alice));
    for (let round = 1; round <= 20; round++) {
      const key = Buffer.from(`granted/${round}`);
      await leader.call("Auth/RoleGrantPermission", { name: "alice", perm: { key } }, root);
      for (const stream of streams) {
        stream.send({ create_request: { key, watch_id: round } });
        stream.send({ cancel_request: { watch_id: round } });
      }
      for (const stream of streams) {
        expect(await stream.next()).toEqual({ header: expect.anything(), watch_id: round, created: true });
        expect(await stream.next()).toEqual({ header: expect.anything(), watch_id: round, canceled: true });
      }
    }
  }));

test("a flood of denied watches is answered in full, and does not pile up in the member's heap", () =>
  withMembers(1, async (cluster, [url]) => {
    const client = connect(url);
    await protect(client);
    const [denied, empty] = [1_000, 20_000];
    const call = client.open("Watch/Watch");
    for (let sent = 0; sent < denied + empty; sent++) call.send(sent < denied ? { create_request: {} } : {});
    for (let answered = 0; answered < denied; answered++) expect((await call.next()).canceled).toBe(true);

    const body = '{"create_request":{}}'.repeat(denied) + "{}".repeat(empty);
    const response = await fetch(`${url}/v3/watch`, { method: "POST", body });
    let [answered, heapBytes] = [0, NaN];
    for await (const chunk of response.body ?? []) {
      answered += Buffer.from(chunk).toString().split("\n").length - 1;
      if (answered < denied) continue;
      heapBytes = await metric(cluster.node("n1").url, "nodejs_heap_size_total_bytes");
      break;
    }
    expect(heapBytes).toBeLessThan(150 * 1024 * 1024);
  }));

test("a token works in the JSON gateway, opens no root call, and ends with its password", () =>
  withMembers(1, async (_, [url]) => {
    const client = connect(url);
    await protect(client);
    const post = async (path: string, body: object, headers = {}): Promise<Reply> =>
      (await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body), headers })).json();
    const { token } = await post("auth/authenticate", { name: "alice", password: "alice" });
    for (const authorization of [token, `Bearer ${token}`]) {
      const { perm } = await post("auth/role/get", { role: "alice" }, { authorization });
      expect(perm).toEqual([{ permType: "READWRITE", key: btoa("a/"), range_end: btoa("a0") }]);
    }
    expect(await post("kv/range", { key: btoa("a/1") })).toMatchObject({ message: "etcdserver: user name is empty" });
    for (const name of ["KV/Compact", "Maintenance/Defragment", "Auth/UserList"])
      await expect(client.call(name, { revision: 1 }, { token })).rejects.toThrow(DENIED);
    await expect(client.call("Lock/Lock", { name: FOREIGN.key }, { token })).rejects.toThrow(DENIED);

    const root = await logIn(client, "root");
    await expect(client.call("Auth/RoleAdd", { name: "é".repeat(128) }, root)).rejects.toThrow("at most 255 bytes");
    await post("auth/user/changepw", { name: "alice", password: "new" }, { authorization: root.token });
    await expect(client.call("KV/Range", OWN, { token })).rejects.toThrow(INVALID_TOKEN);
    await client.call("Auth/AuthDisable", {}, root);
    await client.call("Auth/AuthEnable", {}, root);
    await expect(client.call("KV/Put", OWN, root)).rejects.toThrow(INVALID_TOKEN);
  }));

test("under Accept, each anonymous renewal on an open stream counts as one plain request", async () => {
  const cluster = await SecureCluster.create({ "access.json": JSON.stringify({ ...ACCESS, clients: "Accept" }) });
  onTestFinished(() => cluster.members.remove());
  await cluster.members.start(["n1"], { flags: ["--key-dir", cluster.keyDir, "--etcd-listen", "127.0.0.1:0"] });
  await cluster.bootstrap();
  const client = connect((await cluster.admin().status()).etcd ?? "");
  const { ID } = await client.call("Lease/LeaseGrant", { ID: 1, TTL: 600 });
  const counted = async (): Promise<number> =>
    Number(/^synod_plain_requests_total (\d+)/m.exec(await (await fetch(`${cluster.url}/metrics`)).text())?.[1]);
  const before = await counted();
  const renewals = client.open("Lease/LeaseKeepAlive");
  for (let sent = 0; sent < 3; sent++) {
    renewals.send({ ID });
    await renewals.next();
  }
  expect(await counted()).toBe(before + 3);
});

test("the common name of a client certificate is the user, within the access rules of its connection", async () => {
  const rules = [
    ...["root", "alice", "outsider"].map((commonName) => ({ commonName, may: "write" })),
    { commonName: "x", prefix: "a/", may: "write" },
  ];
  const cluster = await SecureCluster.create({ ...FILES, "access.json": JSON.stringify({ ...ACCESS, rules }) });
  onTestFinished(() => cluster.members.remove());
  await cluster.members.start(["n1"], { flags: ["--key-dir", cluster.keyDir, "--etcd-listen", "127.0.0.1:0"] });
  await cluster.bootstrap();
  const url = (await cluster.admin().status()).etcd ?? "";
  const as = async (name: string): Promise<GrpcClient> =>
    connect(url, { ca: ca.cert, servername: "localhost", ...(await issueClientCertificate(ca, name)) });
  const [root, alice, outsider] = [await as("root"), await as("alice"), await as("outsider")];
  await outsider.call("KV/Put", OWN);
  await protect(root);
  await alice.call("KV/Put", OWN);
  await expect(alice.call("KV/Put", FOREIGN)).rejects.toThrow(DENIED);
  await expect(outsider.call("KV/Range", OWN)).rejects.toThrow(DENIED);
  await expect(root.call("KV/Put", FOREIGN, await logIn(root, "alice"))).rejects.toThrow(DENIED);

  const limited = await as("x");
  await root.call("Auth/UserAdd", { name: "x", options: { no_password: true } });
  await root.call("Auth/UserGrantRole", { user: "x", role: "root" });
  await expect(root.call("Auth/Authenticate", { name: "x" })).rejects.toThrow("authentication failed");
  for (const metadata of [{}, await logIn(limited, "root")]) {
    await limited.call("KV/Put", OWN, metadata);
    for (const name of ["KV/Put", "KV/Range", "Auth/RoleList", "Auth/AuthDisable"])
      await expect(limited.call(name, FOREIGN, metadata)).rejects.toThrow(DENIED);
  }

  await root.call("Auth/UserChangePassword", { name: "root", password: "new" });
  await root.call("KV/Put", FOREIGN);
});

test("the queue of passwords is bounded, and skips calls that are over", async () => {
  const passwords = new Passwords();
  const job = new Job(new TaskQueue("client"));
  const calls = new AbortController();
  const queued = Array.from({ length: Math.ceil(0.8 * MAX_QUEUED_PASSWORDS) + 2 }, () =>
    passwords.hash("x", { job, signal: AbortSignal.any([calls.signal]) }).catch((error: Error) => error.message),
  );
  calls.abort(new Error("over"));
  expect((await Promise.all(queued)).slice(-2)).toEqual(["over", "etcdserver: too many requests"]);
  const asker = { job, signal: new AbortController().signal };
  expect(await passwords.matches("x", await passwords.hash("x", asker), asker)).toBe(true);
  expect(await passwords.matches("", "", asker)).toBe(false);
});
