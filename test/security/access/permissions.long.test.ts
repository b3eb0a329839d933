import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { kvRoutes } from "../../../src/server/http/kv-routes.ts";
import { jsonRoutes } from "../../../src/server/http/server.ts";
import type { SynodClient } from "../../../src/client/client.ts";
import { ClientConnection } from "../../../src/client/connection.ts";
import { endpointUrl } from "../../../src/client/open-socket.ts";
import { fetchWith, type FetchOptions } from "../../../src/security/credentials/authenticated-fetch.ts";
import { holdLock } from "../../harness/hold-lock.ts";
import type { SynodError } from "../../../src/base/errors/synod-error.ts";
import { type Command, encodeCommand } from "../../../src/store/commands.ts";
import { FakeService } from "../../server/http/fake-service.ts";
import { ca, FILES, secret, SecureCluster } from "./secure-cluster.ts";
import { MAIN } from "../../harness/paths.ts";

const FORBIDDEN = { code: "SYNOD_ERR_FORBIDDEN" };
const WRITERS = ["all", "locks"];
const READERS = [...WRITERS, "reader"];
const LEASE_USERS = [...WRITERS, "jobs"];
const KNOWN = [...READERS, "jobs", "backup"];
const EVERYBODY = [...KNOWN, "nobody", "outsider"];

/** Who gets past the gate at each route. Requests are about `locks/a`, or about a lease that does not exist. */
const ROUTES: readonly (readonly [route: string, allowed: readonly string[], body?: object])[] = [
  ["PUT /v1/kv/*", WRITERS],
  ["GET /v1/kv/*", READERS],
  ["DELETE /v1/kv/*", WRITERS],
  ["GET /v1/kv", ["all"]],
  ["GET /v1/kv?prefix=locks/", READERS],
  ["GET /v1/locks", ["all"]],
  ["GET /v1/locks?prefix=locks/", READERS],
  ["GET /v1/watch", ["all"]],
  ["GET /v1/watch?prefix=locks/", READERS],
  ["GET /v1/watch?current=true", ["all"]],
  ["GET /v1/watch?current=true&prefix=locks/", READERS],
  ["POST /v1/locks/acquire", WRITERS, { name: "locks/table", limit: 100 }],
  ["POST /v1/locks/renew", LEASE_USERS, { key: "locks/table/1~synod", token: 1 }],
  ["POST /v1/locks/release", WRITERS, { key: "locks/table/1~synod", token: 1 }],
  ["GET /v1/locks/holder?name=locks/table", READERS],
  ["POST /v1/transactions", WRITERS, { then: [{ put: "locks/a", value: "1" }] }],
  ["GET /v1/leases", ["all"]],
  ["POST /v1/leases", LEASE_USERS, { ttlMs: 60_000 }],
  ["GET /v1/leases/:id", [...READERS, "jobs"]],
  ["POST /v1/leases/:id/renew", LEASE_USERS, {}],
  ["DELETE /v1/leases/:id", LEASE_USERS],
  ["POST /v1/compactions", ["all"], { revision: 1 }],
  ["GET /v1/backup", ["backup"]],
  ["GET /v1/log", ["backup"]],
  ["POST /v1/archive", ["backup"], { name: "a" }],
  ["DELETE /v1/archive", ["backup"]],
  ["GET /v1/events", KNOWN],
  ["GET /v1/status", KNOWN],
  ["GET /v1/usage", ["all"]],
  ["GET /v1/watches", KNOWN],
  ["GET /v1/permissions", KNOWN],
  ["GET /v1/openapi.json", KNOWN],
  ["GET /v1/bootstrap", KNOWN],
  ["GET /v1/members", KNOWN],
  ["GET /v1/unknown", KNOWN],
  ["POST /v1/bootstrap", []],
  ["POST /v1/peers", []],
  ["POST /v1/reset", []],
  ["POST /v1/forks/clear", []],
  ["POST /v1/members", []],
  ["POST /v1/members/:id/promote", []],
  ["POST /v1/members/:id/transfer-leadership", []],
  ["DELETE /v1/members/:id", []],
  ["GET /v1/key-proof", []],
  ["GET /healthz", EVERYBODY],
  ["GET /readyz", EVERYBODY],
  ["GET /metrics", EVERYBODY],
];

const OPERATIONS: readonly (readonly [string, readonly string[], (client: SynodClient) => Promise<unknown>])[] = [
  ["write", WRITERS, (client) => client.put("locks/a", "1")],
  ["read", READERS, (client) => client.get("locks/a")],
  ["watch", READERS, (client) => client.watch({ prefix: "locks/" }).begun],
  ["status", KNOWN, (client) => client.status()],
];

let cluster: SecureCluster;

beforeAll(async () => {
  cluster = await SecureCluster.create(FILES);
  await cluster.start(["a", "b"]);
  await cluster.bootstrap();
});
afterAll(() => cluster.members.remove());

const asLocks = (request: string, init?: FetchOptions): Promise<string> => cluster.call(secret("locks"), request, init);

async function whoPasses(statusFor: (token: string) => Promise<number>): Promise<string[]> {
  const statuses = await Promise.all(EVERYBODY.map((name) => statusFor(secret(name))));
  return EVERYBODY.filter((_name, index) => statuses[index] !== 401 && statuses[index] !== 403).toSorted();
}

describe("the table of permissions", () => {
  it("has every route", () => {
    const routes = [...kvRoutes(), ...jsonRoutes(new FakeService())].map(({ method, path }) => `${method} ${path}`);
    expect(ROUTES.map(([route]) => route)).toEqual(expect.arrayContaining(routes));
  });

  it.for(ROUTES)("holds for %s at the leader and the follower", async ([route, allowed, body]) => {
    const [method = "", path] = route.replace("*", "locks/a").replace(":id", "1".repeat(16)).split(" ");
    for (const url of cluster.members.urls) {
      const passed = await whoPasses(async (token) => {
        const over = new AbortController();
        const response = await fetchWith({ ca: ca.cert, token })(url + path, {
          method,
          signal: over.signal,
          body: JSON.stringify(body),
        });
        over.abort();
        return response.status;
      });
      expect(passed).toEqual(allowed.toSorted());
    }
  });

  it.each(OPERATIONS)("holds for the WebSocket operation %s at both members", async (_name, allowed, operation) => {
    for (const url of cluster.members.urls) {
      const passed = await whoPasses((token) =>
        operation(cluster.client(token, [url])).then(
          () => 200,
          (error: SynodError) => error.kind.status,
        ),
      );
      expect(passed).toEqual(allowed.toSorted());
    }
  });
});

describe("a client with the prefix locks/", () => {
  it("is judged by the bytes of its keys", async () => {
    for (const key of ["locks", "locks0", "LOCKS/a", "locks%00/a", "%2e%2e%2fadmin", "x%2f..%2flocks/a", "/locks/a"])
      expect(await asLocks(`PUT /v1/kv/${key}`), key).toMatch(/^403 /);
    expect(await asLocks("PUT /v1/kv/%6cocks%2f..%2fx")).toMatch(/^200 /);
    const all = cluster.client(secret("all"));
    expect([await all.get("x"), (await all.get("locks/../x"))?.version]).toEqual([null, 1]);
  });

  it("sees no other keys through lists, cursors or conditions", async () => {
    const all = cluster.client(secret("all"));
    for (const key of ["hidden/1", "hidden/2", "zzz/hidden"]) await all.put(key, "1");
    const page = await cluster.call(secret("all"), "GET /v1/kv?prefix=hidden/&limit=1");
    const { cursor } = JSON.parse(page.slice(4)) as { cursor: string };
    for (const query of ["prefix=", "prefix=lock", "after=zzz", "after=locks/", "only=count", `cursor=${cursor}`])
      expect(await asLocks(`GET /v1/kv?${query}`), query).toMatch(/^403 /);
    for (const query of ["after=zzz", "after=a"])
      expect(await asLocks(`GET /v1/kv?prefix=locks/&${query}`), query).toMatch(/^200 (?!.*hidden)/);
    expect(await asLocks(`GET /v1/kv?prefix=locks/&cursor=${cursor}`)).toMatch(/^400 (?!.*hidden)/);
    for (const target of [
      "hidden/1?prevRevision=0",
      "hidden/9?prevRevision=0",
      "locks/a?lockKey=hidden/1&fencingToken=1",
    ])
      expect(await asLocks(`PUT /v1/kv/${target}`), target).toMatch(/^403 /);
  });

  it("has its own idempotency keys", async () => {
    const options = { idempotencyKey: "k".repeat(256) };
    const put = async (name: string): Promise<number> =>
      (await cluster.client(secret(name)).put("locks/once", "1", options)).revision;
    const [theirs, own] = [await put("all"), await put("locks")];
    expect(own).toBeGreaterThan(theirs);
    expect([await put("all"), await put("locks")]).toEqual([theirs, own]);
  });

  it("has sessions of its own, and cannot touch those of others", async () => {
    const send = (name: string): ((command: Command) => Promise<unknown>) => {
      const credentials = { ca: ca.cert, token: secret(name) };
      const connection = new ClientConnection(
        endpointUrl(cluster.url),
        {},
        { credentials, handshakeTimeoutMs: 30_000 },
      );
      return (command) => new Promise((done) => connection.write(encodeCommand(command), done));
    };
    const [locks, jobs] = [send("locks"), send("jobs")];
    const { session } = (await jobs({ type: "openSession" })) as { session: number };
    const retry = { kind: "session", session, sequence: 1, acknowledged: 0 } as const;
    const remove = (key: string): Command => ({ type: "delete", key: Buffer.from(key), prevRevision: null, retry });
    await locks({ type: "closeSession", session });
    expect(await locks(remove("locks/none"))).toMatchObject({ code: "SYNOD_ERR_SESSION_EXPIRED" });
    expect(await jobs(remove("jobs/none"))).toMatchObject({ type: "deleted" });
    const client = cluster.client(secret("locks"));
    for (const value of ["1", "2"]) await client.put("locks/keyed", value);
    expect((await client.get("locks/keyed"))?.version).toBe(2);
  });

  it("is held to the limits of its rule", async () => {
    const QUOTA = { code: "SYNOD_ERR_QUOTA" };
    const small = cluster.client(secret("small"));
    await small.put("small/a", "x".repeat(900));
    await expect(small.put("small/b", "x".repeat(100))).rejects.toMatchObject(QUOTA);
    await small.grantLease({ ttlMs: 600_000 });
    await expect(small.grantLease({ ttlMs: 600_000 })).rejects.toMatchObject(QUOTA);
    const first = small.watch("small/a");
    await first.begun;
    await expect(small.watch("small/b")[Symbol.asyncIterator]().next()).rejects.toMatchObject(QUOTA);
    first.close();
    await small.watch("small/b").begun;
  });

  it("shows up in `synod usage` with its prefix and its load", async () => {
    const jobs = cluster.client(secret("jobs"));
    for (const key of ["jobs/big/1", "jobs/big/2", "jobs/small/1"]) await jobs.put(key, "x".repeat(1_000));
    const directory = await mkdtemp(join(tmpdir(), "synod-usage-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    await Promise.all([
      writeFile(join(directory, "ca.crt"), ca.cert),
      writeFile(join(directory, "token"), secret("all")),
    ]);
    const args = [MAIN, "usage", "jobs/", "--endpoint", cluster.members.urls.join(), "--credentials", directory];
    const ended = new AbortController();
    const usage = promisify(execFile)(process.execPath, args).finally(() => ended.abort());
    while (!ended.signal.aborted) await jobs.put("jobs/busy", "");
    const { stdout } = await usage;
    expect(stdout).toMatch(/^PREFIX +KEYS +BYTES\njobs\/big\/ +2 +2,148\njobs\/small\/ +1 +1,076\n/);
    expect(stdout).toMatch(/^CLIENT .*\ntoken:jobs +0 +[1-9]/m);
  });

  it("cannot use the lease of another client", async () => {
    const [locks, jobs] = [cluster.client(secret("locks")), cluster.client(secret("jobs"))];
    const { id } = await jobs.grantLease({ ttlMs: 600_000 });
    await jobs.put("jobs/leased", "1", { lease: id });
    await expect(locks.renewLease(id)).rejects.toMatchObject(FORBIDDEN);
    await expect(locks.revokeLease(id)).rejects.toMatchObject(FORBIDDEN);
    await expect(locks.put("locks/leased", "1", { lease: id })).rejects.toMatchObject(FORBIDDEN);
    expect(await asLocks(`GET /v1/leases/${id}`)).toMatch(/^403 (?!.*jobs)/);
    await jobs.renewLease(id);
    await jobs.revokeLease(id);
    expect(await jobs.get("jobs/leased")).toBeNull();
  });

  it("can update a key that has the lease of another client, and the key keeps that lease", async () => {
    const [all, locks] = [cluster.client(secret("all")), cluster.client(secret("locks"))];
    await all.update("locks/hits", () => "1", { ttlMs: 600_000 });
    const { lease } = (await all.get("locks/hits")) ?? {};
    expect(lease).toEqual(expect.any(String));
    for (const options of [{}, { ttlMs: 1_000 }]) await locks.update("locks/hits", (hits) => `${hits}1`, options);
    expect(await all.get("locks/hits")).toMatchObject({ value: "111", lease });
    await all.delete("locks/hits");
  });

  it("can take and hand over a lock under its prefix", async () => {
    const first = await holdLock(cluster.client(secret("locks")), "locks/job");
    expect((await cluster.client(secret("locks")).range("locks/job/")).count).toBe(0);
    const second = holdLock(cluster.client(secret("locks")), "locks/job");
    await first.release();
    await (await second).release();
    await expect(holdLock(cluster.client(secret("jobs")), "locks/job")).rejects.toMatchObject(FORBIDDEN);
  });
});
