import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { readKeyDir } from "../../../src/security/cluster-key/key-directory.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import { get } from "../../harness/process/http.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { sampleBackup } from "../../backup/files/backup-source.ts";
import { ABOUT } from "../../backup/files/facts.ts";
import { listedMembers, PATIENCE } from "./listed-members.ts";

async function site(names?: string[]) {
  const members = await listedMembers(names);
  const path = (name: string): string => join(members.directory, name);
  const keys = new KeyRing(await readKeyDir(members.key));
  const status = (name: string) => new MemberClient(members.url(name), { keys, timeoutMs: 10_000 }).status();
  return {
    ...members,
    path,
    status,
    async restore(name: string, backup = sampleBackup(), ...flags: string[]) {
      await writeFile(path("backup"), backup);
      return synod([
        "backup",
        "restore",
        path("backup"),
        `--data=${path(name)}`,
        `--name=${name}`,
        `--peers=${members.list()}`,
        ...flags,
      ]);
    },
    async holds(name: string, reason: string): Promise<void> {
      await expect.poll(async () => (await status(name)).waiting, PATIENCE).toContain(reason);
      expect(await status(name)).toMatchObject({ health: { ready: false }, leader: null });
    },
  };
}

it("a restore makes one cluster, in any order, repeated, and never from two backups (checks 37 and 39)", async () => {
  const members = await site();
  expect((await members.restore("c", sampleBackup({ member: "other" }))).output).toContain("copy the state from a");
  await members.start();
  await members.waits("a", "c expects a restored cluster");

  await members.kill(["a"]);
  expect(await members.restore("a")).toMatchObject({ code: 0 });
  expect((await members.restore("a")).output).toMatch(/^SYNOD_ERR_ALREADY_BOOTSTRAPPED/);
  for (const _ of [1, 2]) {
    await members.kill(["a"]);
    await members.start(["a"]);
    await members.holds("a", "c expects another backup");
  }

  await members.kill(["c"]);
  for (const _ of [1, 2]) expect(await members.restore("c")).toMatchObject({ code: 0 });
  await members.start(["c"]);
  await expect.poll(async () => (await members.status("b")).cluster, PATIENCE).not.toBeNull();
  await members.kill();
  await members.start();
  const cluster = await members.formed();
  expect((await get(members.url("c"), "treasure")).body).toBe("gold");
  expect((await synod(["status", "--endpoint", members.url("c")])).output).toMatch(
    new RegExp(`Cluster ${cluster} was restored at .*, from cluster ${ABOUT.cluster} at slot 4 and revision 5`),
  );

  await members.loseDisks(["a"]);
  await members.restore("a");
  await members.start(["a"]);
  await members.holds("a", `b belongs to another cluster, ${cluster}`);
}, 240_000);

it.each([
  ["restore", ["backup", "restore", "missing.backup"]],
  ["import", ["import", "--from-etcd", "missing.db"]],
])(
  "members form no empty cluster after a failed %s, and a repeat on the first one suffices",
  async (_, command) => {
    const members = await site();
    for (const name of ["a", "b", "c"]) {
      const failed = await synod([
        ...command,
        `--data=${members.path(name)}`,
        `--name=${name}`,
        `--peers=${members.list()}`,
      ]);
      expect(failed).toEqual({ code: 1, output: expect.stringContaining("To start empty, empty") });
    }
    await members.start();
    await members.waits("b", "The restore or import on a has not finished.");
    await members.kill(["a"]);
    expect(await members.restore("a")).toMatchObject({ code: 0 });
    await members.start(["a"]);
    await members.formed();
    expect((await get(members.url("c"), "treasure")).body).toBe("gold");
  },
  240_000,
);

it("a restored member does not serve while the listed members keep the backup's cluster alive", async () => {
  const members = await site();
  await members.start();
  const old = await members.formed();
  await synod(["backup", "save", members.path("new"), "--endpoint", members.url("a"), "--key-dir", members.key]);
  await members.loseDisks(["a"]);
  await members.restore("a", await readFile(members.path("new")));
  await members.start(["a"]);
  await members.holds("a", `b belongs to another cluster, ${old}`);

  await members.loseDisks(["b", "c"]);
  await members.start(["b", "c"]);
  expect(await members.formed()).not.toBe(old);
}, 240_000);

it("a recovered member grows back once, and its backups name all ancestors", async () => {
  const members = await site();
  await members.restore("a");
  await members.start();
  const restored = await members.formed();
  await members.kill();
  await members.loseDisks(["a"]);
  const recover = ["recover", "--yes", `--data=${members.path("b")}`, `--peers=${members.list()}`];
  expect(await synod(recover)).toMatchObject({ code: 0 });
  await members.start();
  // c still runs in the predecessor, which stops nobody.
  await expect.poll(async () => (await members.status("a")).health.ready, PATIENCE).toBe(true);
  await members.loseDisks(["c"]);
  await members.start(["c"]);
  await members.formed();

  const admin = ["--endpoint", members.url("a"), "--key-dir", members.key];
  await synod(["backup", "save", members.path("new"), ...admin]);
  expect((await readBackup(members.path("new"))).facts).toMatchObject({
    keys: 4,
    origin: { how: "recovered", ancestors: [{ cluster: restored }, { cluster: ABOUT.cluster }] },
  });

  expect(await synod(["member", "remove", "c", ...admin])).toMatchObject({ code: 0 });
  await members.loseDisks(["c"]);
  await members.kill(["b"]);
  await members.start(["b", "c"]);
  await members.waits("c", "no voter named c");
}, 240_000);

it("a restore installs the access rules, sends nothing to an open member, and saves the rules again", async () => {
  const members = await site(["a", "b"]);
  const rules = [{ token: "saver", may: "backup" }];
  const own = await members.keyDir("2");
  await writeFile(join(own, "current"), await readFile(join(members.key, "current")));
  await members.restore("a", sampleBackup({ rules }), `--key-dir=${own}`);
  const written = await readFile(join(own, "access.json"), "utf8");
  expect(JSON.parse(written)).toEqual({ clients: "Require", rules });
  await Promise.all([members.start(["a"], `--key-dir=${own}`), members.start(["b"])]);
  await members.holds("a", "b would serve all data without it");

  await writeFile(join(members.key, "access.json"), written);
  await expect.poll(async () => (await members.status("b")).health.ready, PATIENCE).toBe(true);
  await synod(["backup", "save", members.path("new"), "--endpoint", members.url("b"), "--key-dir", own]);
  expect((await readBackup(members.path("new"))).facts.rules).toEqual(rules);
}, 240_000);
