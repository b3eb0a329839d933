import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decodeJwt, SignJWT, UnsecuredJWT } from "jose";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { METHODS } from "../../../src/etcd/router.ts";
import { readSnapshotFile } from "../../../src/etcd/snapshot/read-snapshot.ts";
import { Program } from "../../harness/program.ts";
import { findEtcd } from "../etcd-process.ts";
import { etcdMember, READY } from "../members/processes.ts";
import { HttpClient, PROTOCOLS } from "../port/port-member.ts";
import { etcdctl, startEtcd } from "../snapshot/migration.ts";
import { connect, DENIED, FOREIGN, INVALID_TOKEN, logIn, NO_USER, OWN, protect } from "./users.ts";

const directory = mkdtempSync(join(tmpdir(), "synod-logins-"));
afterAll(() => rmSync(directory, { recursive: true }));

function start(command: readonly string[]): Program {
  const program = new Program(command);
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return program;
}

/** Starts `synod etcd`, and returns its URL. */
async function startSynod(flags: readonly string[] = [], env: Record<string, string> = {}): Promise<string> {
  const member = await etcdMember("default", env);
  await member.start(...flags).says(READY);
  return member.clientUrl;
}

test("ETCD_ROOT_PASSWORD protects the port, and 300 logins at once are served", async () => {
  const url = await startSynod([], { ETCD_ROOT_PASSWORD: "root" });
  const shared = connect(url);
  await expect(shared.call("KV/Put", OWN)).rejects.toThrow(NO_USER);
  for (const open of [() => shared, () => connect(url)]) {
    const clients = Array.from({ length: 300 }, open);
    await Promise.all(clients.map(async (client) => client.call("KV/Put", OWN, await logIn(client, "root"))));
  }
  await expect(logIn(shared, "root", "wrong")).rejects.toThrow("authentication failed");
});

test.each(PROTOCOLS)("the gateway takes the first of two tokens over %s", async (protocol) => {
  const url = await startSynod(["--bcrypt-cost=5"], { ETCD_ROOT_PASSWORD: "root" });
  const { token } = await logIn(connect(url), "root");
  const headers = { "grpc-metadata-token": [token, "other"] };
  expect(await new HttpClient(url, protocol).ask("POST /v3/kv/put", { key: "aw==" }, headers)).toMatchObject({
    status: 200,
  });
});

describe.skipIf(findEtcd() === null)("beside etcd", () => {
  test("a client with a password goes on watching when authentication is enabled, and others do not", async () => {
    const url = await startSynod(["--bcrypt-cost=5"]);
    const client = connect(url);
    await client.call("KV/Put", { ...OWN, value: Buffer.from("before") });
    const watch = ["etcdctl", `--endpoints=${url}`, "--dial-timeout=1m", "watch", "a/1", "--rev=1"];
    const [alice, outsider] = [start([...watch, "--user=alice:alice"]), start(watch)];
    for (const watcher of [alice, outsider]) await watcher.says(/before/);
    const early = client.open("Maintenance/Snapshot");
    await protect(client);
    await client.call("KV/Put", { ...OWN, value: Buffer.from("secret") }, await logIn(client, "root"));
    await alice.says(/secret/);
    expect(alice.output.match(/^PUT$/gm)).toHaveLength(2);
    await outsider.ended;
    expect(outsider.output).not.toContain("secret");
    early.send({});
    await expect(early.next()).rejects.toThrow(NO_USER);

    await etcdctl(url, "--user=root:root", "snapshot", "save", join(directory, "cost.db"));
    expect(readSnapshotFile(join(directory, "cost.db")).auth.users[0]?.passwordHash).toMatch(/^\$2b\$05\$/);
  });

  test("every method asks for the same permissions", async () => {
    const request = { ...FOREIGN, ID: 7, TTL: 600, peerURLs: ["http://127.0.0.1:1"], perm: OWN, role: "root" };
    const calls: (readonly [string, object])[] = [
      ...METHODS.filter(({ path }) => /^\/etcdserverpb\.(?!Watch)/.test(path)).map(
        ({ path }) =>
          [path.replace("/etcdserverpb.", ""), { name: "root", success: [{ request_put: FOREIGN }] }] as const,
      ),
      ["Lease/LeaseTimeToLive", { keys: true }],
      ...[1, 2].map((action) => ["Maintenance/Alarm", { action, alarm: 1 }] as const),
    ];
    const refusalsOf = async (url: string): Promise<string[]> => {
      const client = connect(url);
      await client.call("Lease/LeaseGrant", request);
      await client.call("KV/Put", { ...FOREIGN, lease: 7 });
      await protect(client);
      const lines = [];
      for (const [who, metadata] of Object.entries({ nobody: {}, alice: await logIn(client, "alice") }))
        for (const [name, more] of calls) {
          const outcome = await client.call(name, { ...request, ...more }, metadata).then(() => "", String);
          lines.push(`${who} ${name}: ${/user name is empty|permission denied/.exec(outcome)?.[0] ?? "admitted"}`);
        }
      return lines;
    };
    const [ours, theirs] = await Promise.all([startSynod().then(refusalsOf), startEtcd().then(refusalsOf)]);
    expect(ours).toEqual(theirs);
  });

  test("each accepts the other's JWTs, and synod refuses forged, expired and outdated ones", async () => {
    const newKey = () => generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
    const key = newKey();
    writeFileSync(join(directory, "jwt.key"), key.export({ type: "sec1", format: "pem" }));
    const option = `jwt,priv-key=${directory}/jwt.key,sign-method=ES256,ttl=1h`;
    const urls = await Promise.all([
      startSynod([`--auth-token=${option}`]),
      startEtcd({ flags: { "auth-token": option } }),
    ]);
    const [synod, etcd] = [connect(urls[0]), connect(urls[1])];
    await Promise.all([protect(synod), protect(etcd)]);
    const [ours, theirs] = [await logIn(synod, "alice"), await logIn(etcd, "alice")];
    await etcd.call("KV/Put", OWN, ours);
    await synod.call("KV/Put", OWN, theirs);
    await expect(synod.call("KV/Put", FOREIGN, ours)).rejects.toThrow(DENIED);
    const claims = decodeJwt(ours.token);
    expect(claims.exp).toBeCloseTo(Date.now() / 1_000 + 3_600, -3);

    const sign = (more: object, by = key) =>
      new SignJWT({ ...claims, ...more }).setProtectedHeader({ alg: "ES256" }).sign(by);
    const bad = [sign({}, newKey()), sign({ exp: 1 }), sign({ username: "x".repeat(300) }), sign({ revision: -1 })];
    for (const token of [...(await Promise.all(bad)), new UnsecuredJWT(claims).encode(), "junk"])
      await expect(synod.call("KV/Put", OWN, { token })).rejects.toThrow(INVALID_TOKEN);
    await synod.call("Auth/UserChangePassword", { name: "alice", password: "new" }, await logIn(synod, "root"));
    await expect(synod.call("KV/Put", OWN, ours)).rejects.toThrow(INVALID_TOKEN);
  });
});
