// Runs the previous release, built from its commit, together with this clone.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, describe, expect, it } from "vitest";
import type { Change, SynodClient } from "../../src/index.ts";
import { PARTS, readStore, readUsers, writeKeys, writeLeases, writeOnce, writeUser } from "../fixtures/contents.ts";
import { NAMES } from "../fixtures/members.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { STEP_TIMEOUT_MS, until } from "../harness/process/cluster.ts";
import { KEY } from "../security/access/secure-cluster.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";
import { MixedCluster, RULES } from "./mixed-cluster.ts";

const WRITERS = 4;

let previous: Build;
beforeAll(async () => {
  previous = await buildRelease();
}, INSTALL_MS);

/** Starts the previous release, and writes data of every kind. `stored` is what that release reads back. */
async function startPrevious(secured: boolean) {
  const cluster = await MixedCluster.create({ tls: secured });
  await cluster.start(previous);
  await expectVersions(cluster, previous);
  // Under `Require`, the etcd port refuses this anonymous caller.
  for (const name of [...PARTS, "root"] as const) await writeUser(cluster.etcd("a"), name);
  if (secured) await cluster.security.setAccess({ clients: "Require", rules: RULES });
  const client = cluster.client(previous);
  for (const part of PARTS) {
    await writeKeys(client, part);
    await writeLeases(client, part);
  }
  const { revision } = await client.bytes().range("");
  return { cluster, client, stored: await readStore(client, revision) };
}

/** Updates one member at a time. `meanwhile` runs while each is down, and again when it is back. */
async function update(cluster: MixedCluster, meanwhile: () => Promise<void>): Promise<void> {
  for (const name of NAMES) {
    await cluster.members.stop(name);
    await meanwhile();
    await cluster.start(THIS_BUILD, [name]);
    await meanwhile();
  }
  await expectVersions(cluster, THIS_BUILD);
}

async function expectVersions({ members, security }: MixedCluster, { version }: Build): Promise<void> {
  const statuses = await Promise.all(members.urls.map((url) => security.admin(url).status()));
  expect(statuses).toMatchObject(NAMES.map(() => ({ version })));
}

/** Saves a backup with the previous release, and returns its path. Without a token, that needs the cluster key. */
async function saveBackup(cluster: MixedCluster, secured: boolean): Promise<string> {
  const path = join(cluster.members.directory, "full.backup");
  await cluster.run(previous, "backup", "save", path, ...(secured ? [] : ["--key-dir", cluster.security.keyDir]));
  return path;
}

async function expectAnonymousRead({ members }: MixedCluster, { allowed }: { allowed: boolean }): Promise<void> {
  for (const url of members.urls) expect((await fetch(`${url}/v1/kv/log/color`)).ok).toBe(allowed);
}

/** Logs in as each etcd user. This opens the cluster and turns etcd's authentication on, so it must end a test. */
async function expectUsers(cluster: MixedCluster): Promise<void> {
  await cluster.security.setAccess({ clients: "Accept" });
  await new Gateway(cluster.etcd("a")).call("auth/enable", {});
  expect(await readUsers(cluster.etcd("a"))).toEqual(PARTS.map((name) => ({ name, mayRead: [name] })));
}

/**
 * Runs `body` while `client` writes new keys below `load/`, and fails if a write fails. `moreWrites` waits for further
 * acknowledgements. Returns the revision of each acknowledged key.
 */
async function whileWriting(
  client: Pick<SynodClient, "put">,
  body: (moreWrites: () => Promise<void>) => Promise<void>,
): Promise<Map<string, number>> {
  const acknowledged = new Map<string, number>();
  const done = new AbortController();
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; !done.signal.aborted; count++) {
      const key = `load/${writer}/${count}`;
      acknowledged.set(key, (await client.put(key, key)).revision);
    }
  });
  const moreWrites = (): Promise<void> => {
    const goal = acknowledged.size + 50;
    return until(`${goal} writes are done`, async () => (acknowledged.size < goal ? `${acknowledged.size}` : null));
  };
  await Promise.all([body(moreWrites).finally(() => done.abort()), ...writers]);
  return acknowledged;
}

/** Uses keys, leases and locks below `library/`. `watch` must have begun on that prefix. */
async function expectLibraryToWork(client: SynodClient, watch: AsyncIterable<Change>): Promise<void> {
  await client.put("library/color", "red");
  await client.transaction({
    if: [{ key: "library/color", value: "red" }],
    then: [{ put: "library/color", value: "blue" }],
  });
  expect(await client.get("library/color")).toMatchObject({ value: "blue" });
  await client.delete("library/color");

  const { id } = await client.grantLease({ ttlMs: 3_600_000 });
  await client.put("library/leased", "yes", { lease: id });
  await client.renewLease(id);
  await client.revokeLease(id);

  await client.withLock("job", async (lock) => {
    const second = client.withLock("job", () => {}, { waitMs: 0 });
    await expect(second).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_HELD" });
    await lock.client.put("library/last", "fenced");
  });

  const seen = [];
  for await (const { key, value } of watch) {
    seen.push(`${key}=${value}`);
    if (key === "library/last") break;
  }
  expect(seen.join(" ")).toBe(
    "library/color=red library/color=blue library/color=null library/leased=yes library/leased=null library/last=fenced",
  );
}

/** Uses keys, leases, locks and a watch below `new/` with the command line of `build`, on members of `members`. */
async function expectCommandsToWork(cluster: MixedCluster, build: Build, members: Build): Promise<void> {
  const synod = (line: string, ...more: string[]) => cluster.run(build, ...line.split(" "), ...more);
  expect(await synod("--version")).toBe(build.version);
  expect(JSON.parse(await synod("status --json"))).toMatchObject({ version: members.version });
  expect(await synod("status")).toContain("leader");

  const { revision } = JSON.parse(await synod("kv put new/color red --json"));
  const watch = cluster.command(build, "watch", "new/", "--from", String(revision));
  const transaction = { if: [{ key: "new/color", value: "red" }], then: [{ put: "new/color", value: "blue" }] };
  writeFileSync(join(cluster.members.directory, "transaction.json"), JSON.stringify(transaction));
  await synod("kv txn transaction.json");
  expect(await synod("kv get new/color")).toBe("blue");
  await synod("kv del new/color");

  const lease = await synod("lease grant --ttl 1h");
  await synod("kv put new/leased yes --lease", lease);
  await synod("lease renew", lease);
  expect(await synod("kv list new/ --values")).toBe("new/leased\tyes");
  await synod("lease revoke", lease);

  await expect(synod("lock log/lock --no-wait -- true")).rejects.toThrow("ended with 113");
  await synod("lock job --", ...build.synod, "kv", "put", "new/last", "fenced");
  expect(await synod("kv list new/ --values")).toBe("new/last\tfenced");
  await watch.says(/fenced/);
  expect(watch.output).toMatch(/red.*blue.*yes.*fenced/s);
  expect(await synod("locks")).toMatch(/log\/lock +lock +holds/);
}

it("the previous release starts on updated data while the state version is held, and secured data stays closed", async () => {
  const { cluster, stored } = await startPrevious(true);
  const { stateVersion } = await cluster.security.admin().status();
  await cluster.members.stopAll();
  await cluster.start(THIS_BUILD, NAMES, ["--hold-state-version", String(stateVersion)]);
  await cluster.members.stopAll();
  await cluster.start(previous);
  expect(await readStore(cluster.client(previous), stored.revision)).toEqual(stored);

  await cluster.members.stopAll();
  rmSync(join(cluster.security.keyDir, "access.json"));
  await cluster.start(THIS_BUILD);
  await expectAnonymousRead(cluster, { allowed: false });
});

it("this client library and command line work with members of the previous release, and import its exports", async () => {
  const { cluster, stored } = await startPrevious(true);
  const client = cluster.client(THIS_BUILD);
  expect(await readStore(client, stored.revision)).toEqual(stored);
  using watch = client.watch("library/");
  await watch.begun;
  await expectLibraryToWork(client, watch);
  await expectCommandsToWork(cluster, THIS_BUILD, previous);

  const file = join(cluster.members.directory, "old.jsonl");
  writeFileSync(file, (await cluster.run(previous, "kv", "export", "new/")).replace(/^Exported.*$/m, ""));
  await client.delete({ prefix: "new/" });
  await cluster.run(THIS_BUILD, "kv", "import", file);
  expect(await client.get("new/last")).toMatchObject({ value: "fenced" });
});

it("members of both releases keep their links and their leader while the cluster key is replaced", async () => {
  const { cluster, client } = await startPrevious(true);
  const { members, security } = cluster;
  await members.stop("a");
  await cluster.start(THIS_BUILD, ["a"]);
  const { ballot } = await security.admin().status();
  await security.write("previous", KEY);
  await security.write("current", "5c".repeat(32));
  await security.untilAll(({ keys }) => keys.length === 2);
  // Within this time, a offers its proof of the new key to its peers more than once.
  await pause(3_000);
  await client.put("after", "rotation");
  expect(await security.admin().status()).toMatchObject({ ballot });
  expect(members.logOf("a")).not.toContain("link down");
});

describe.each([
  { access: "without access.json", secured: false },
  { access: "under Require", secured: true },
])("the previous release, $access,", ({ secured }) => {
  it("is updated under load, loses no data, write or lock, and its client library and command line go on", async () => {
    const { cluster, client, stored } = await startPrevious(secured);
    using watch = client.watch("library/");
    await watch.begun;
    const lock = await holdLock(client, "held", { ttlMs: STEP_TIMEOUT_MS });
    // The cluster refuses the writes of this client as soon as the lock is lost.
    const acknowledged = await whileWriting(lock.client, (moreWrites) => update(cluster, moreWrites));

    await lock.confirm();
    expect(lock.signal.aborted).toBe(false);
    const readers = NAMES.map((name) => cluster.client(THIS_BUILD, [name]));
    for (const reader of readers) {
      expect(await reader.leader("held")).toMatchObject({ token: lock.token });
      const found = new Map<string, number>();
      for await (const { value, modRevision } of reader.list("load/")) found.set(value, modRevision);
      expect(found).toEqual(acknowledged);
    }

    await lock.release();
    await client.delete({ prefix: "load/" });
    expect((await writeOnce(client, "log")).revision).toBeLessThan(stored.revision);
    for (const reader of readers) expect(await readStore(reader, stored.revision)).toEqual(stored);
    await expectAnonymousRead(cluster, { allowed: !secured });

    expect(await readStore(client, stored.revision)).toEqual(stored);
    expect(await client.status()).toMatchObject({ version: THIS_BUILD.version });
    await expectLibraryToWork(client, watch);
    await expectCommandsToWork(cluster, previous, THIS_BUILD);
    await cluster.run(THIS_BUILD, "backup", "check", await saveBackup(cluster, secured));
    await expectUsers(cluster);
  });

  it("saves a backup that this build restores", async () => {
    const { cluster: old, stored } = await startPrevious(secured);
    const backup = await saveBackup(old, secured);

    const cluster = await MixedCluster.create({ tls: secured });
    for (const name of NAMES)
      await cluster.run(THIS_BUILD, "backup", "restore", backup, "--name", name, "--data", name, ...cluster.flags);
    await cluster.start(THIS_BUILD);
    await expectAnonymousRead(cluster, { allowed: !secured });
    if (secured) {
      const { rules } = JSON.parse(readFileSync(join(cluster.security.keyDir, "access.json"), "utf8"));
      expect(rules).toEqual(RULES);
      // A backup has the rules, but no tokens.
      await cluster.security.setAccess({ rules });
    }
    // A restore compacts the history.
    expect(await readStore(cluster.client(THIS_BUILD), 0)).toEqual({ ...stored, revision: 0, history: [] });
    await expectUsers(cluster);
  });
});
