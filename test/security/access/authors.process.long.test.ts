import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../../src/client/client.ts";
import { fetchWith } from "../../../src/security/credentials/authenticated-fetch.ts";
import { RESERVE_BYTES } from "../../../src/server/gate/quotas.ts";
import { connect, logIn, OWN, protect } from "../../etcd/logins/users.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { ACCESS, ca, FILES, KEY, secret, SecureCluster } from "./secure-cluster.ts";

const TEAM = { token: "nobody", prefix: "team/", may: "write", maxBytes: 1_000 } as const;
const OTHER_TEAM = { token: "jobs", prefix: "jobs/", may: "write", maxBytes: 10_000_000 } as const;

describe("in a secured cluster", () => {
  let cluster: SecureCluster;
  beforeAll(async () => {
    const rules = [...ACCESS.rules.slice(0, 2), TEAM, OTHER_TEAM];
    cluster = await SecureCluster.create({ ...FILES, "access.json": JSON.stringify({ ...ACCESS, rules }) });
    await cluster.start(["a", "b", "c"]);
    await cluster.bootstrap();
    return () => cluster.members.remove();
  });

  async function run(token: string, line: string): Promise<string> {
    const directory = join(cluster.members.directory, `credentials-${token}`);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, "ca.crt"), ca.cert);
    writeFileSync(join(directory, "token"), secret(token));
    return (await synod(line.split(" "), { SYNOD_ENDPOINT: cluster.url, SYNOD_CREDENTIALS: directory })).output;
  }

  it("every member records the verified principal, and every interface shows it", async () => {
    const startMs = Date.now();
    const reader = cluster.client(secret("all"));
    using watch = reader.watch("jobs/");
    await watch.begun;
    for (const url of cluster.members.urls) await cluster.client(secret("jobs"), [url]).put("jobs/a", url);
    await cluster.call(secret("all"), "PUT /v1/kv/jobs/b", { body: Buffer.from("1") });
    await using owner = new SynodClient({ endpoints: [cluster.url], credentials: { key: KEY } });
    await owner.delete("jobs/a");
    await owner.put("jobs/ttl", "", { ttlMs: 1_000 });
    const seen = [];
    for await (const { type, author, timeMs = 0, previous } of watch) {
      expect(timeMs >= startMs && timeMs <= Date.now()).toBe(true);
      if (seen.push(`${type} ${author} ${previous?.author}`) === 7) break;
    }
    expect(seen).toEqual([
      ...[
        "put token:jobs undefined",
        "put token:jobs token:jobs",
        "put token:jobs token:jobs",
        "put token:all undefined",
      ],
      ...["delete clusterKey token:jobs", "put clusterKey undefined", "delete expiry clusterKey"],
    ]);

    const { timeMs = 0, modRevision } = (await reader.get("jobs/b")) ?? {};
    const [stamp, time] = [{ timeMs, author: "token:all" }, new Date(timeMs).toISOString()];
    for (const url of cluster.members.urls) {
      const { results } = await cluster.client(secret("jobs"), [url]).transaction({ then: [{ get: "jobs/b" }] });
      expect(JSON.stringify(results)).toContain(JSON.stringify(stamp).slice(1, -1));
    }
    const { headers } = await fetchWith({ ca: ca.cert, token: secret("jobs") })(`${cluster.url}/v1/kv/jobs/b`, {
      method: "GET",
    });
    expect([headers.get("synod-time-ms"), headers.get("synod-author")]).toEqual([String(timeMs), "token:all"]);
    expect(JSON.parse((await cluster.call(secret("jobs"), "GET /v1/kv?prefix=jobs/")).slice(4)).items).toMatchObject([
      stamp,
    ]);
    expect(JSON.parse(await run("jobs", "kv get jobs/b --json"))).toMatchObject(stamp);
    expect(await run("jobs", "kv list jobs/")).toMatch(new RegExp(`jobs/b .* ${time} +token:all`));
    const history = await run("jobs", "kv history jobs/");
    expect(history).toContain(
      `revision ${modRevision}\nAuthor: token:all\nTime:   ${time}\n\n    created jobs/b\n      + 1\n`,
    );
    expect(history).toMatch(/Author: expiry.*deleted jobs\/ttl.*Author: clusterKey.*deleted jobs\/a/s);
    expect(await run("nobody", "kv history jobs/")).toContain("SYNOD_ERR_FORBIDDEN");
  });

  it("a quota that is full of data costs no lock, registration or scheduled job", async () => {
    const team = cluster.client(secret("nobody"));
    await team.put("team/data", "x".repeat(1_000 - 64 - "team/data".length));
    const full = /maxBytes of an access rule.*"team\/" uses \d+ of 1000 bytes/;
    await expect(team.put("team/more", "")).rejects.toThrow('"team/" uses 1000 of 1000 bytes');
    await expect(team.put("team/cache", "", { ttlMs: 60_000 })).rejects.toThrow(full);

    const lock = await holdLock(team, "team/lock");
    await expect(lock.client.put("team/more", "")).rejects.toThrow(full);
    const [tick, more] = ["x.last-tick~synod", "more"].map((key) => [{ put: `team/${key}`, value: "" }]);
    const both = JSON.stringify({ if: [{ key: "team/none", exists: true }], then: tick, else: more });
    expect(await cluster.call(secret("nobody"), "POST /v1/transactions", { body: Buffer.from(both) })).toContain(
      "SYNOD_ERR_QUOTA",
    );
    expect(await run("nobody", "locks team/")).toMatch(/team\/lock +lock +holds +20.*ago\) +token:nobody/);
    expect(await run("nobody", "lock --once-in 1h team/nightly -- echo ran")).toContain("ran");
    const { id: lease } = await team.grantLease({ ttlMs: 600_000 });
    await team.put("team/workers/1", "address", { lease });

    // Data on a granted lease can use up the reserve of registrations, but not that of locks.
    await team.put("team/leased", "x".repeat(RESERVE_BYTES - 2_000), { lease });
    await expect(team.put("team/workers/2", "x".repeat(2_000), { lease })).rejects.toThrow(full);
    expect(await team.withLock("team/other", () => "held", { value: "x".repeat(2_000) })).toBe("held");
    await Promise.all([lock.release(), team.revokeLease(lease)]);
  });

  it("synod usage shows a team its own quota and history, and others only to who may read all keys", async () => {
    for (let round = 0; round < 4; round++)
      await cluster.client(secret("jobs")).put("jobs/large", "x".repeat(1_000_000));
    const all = await run("all", "usage");
    expect(all).toMatch(/team\/ +token:nobody +[\d,]+ +1,000\njobs\/ +token:jobs +1,000,\d+ +10,000,000\n/);
    expect(all).toMatch(/FILLED BY +BYTES\ntoken:jobs +3,00/);
    expect(all).toContain("The load on a, b, c:");
    const own = await run("nobody", "usage");
    expect(own).toMatch(/team\/ +token:nobody/);
    expect(await run("nobody", "usage team/sub/")).toMatch(/team\/ +token:nobody/);
    expect(own).not.toMatch(/jobs|The load on|SYNOD_ERR/);

    await cluster.members.stop("c");
    expect(await run("all", "usage")).toContain("The load on a, b (without c, which gave no answer):");
  });
});

it("the etcd port records its user, and an anonymous write names no address", async () => {
  const cluster = await SecureCluster.create({});
  onTestFinished(() => cluster.members.remove());
  const a = await cluster.members.addWithEtcd("a", ["--key-dir", cluster.keyDir]);
  await cluster.bootstrap();
  const grpc = connect(a.etcd);
  await using owner = new SynodClient({ endpoints: [a.url], credentials: { key: KEY } });
  const author = async () => (await owner.get("a/1"))?.author;
  await grpc.call("KV/Put", OWN);
  expect(await author()).toBe("anonymous");
  await fetch(`${a.url}/v1/kv/a/1`, { method: "PUT", headers: { "idempotency-key": "1" } });
  expect(await author()).toBe("anonymous");
  await protect(grpc);
  await grpc.call("KV/Put", OWN, await logIn(grpc, "root"));
  expect(await author()).toBe("etcdUser:root");
});
