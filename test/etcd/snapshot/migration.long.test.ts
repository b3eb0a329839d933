import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { DIGEST_BYTES } from "../../../src/etcd/snapshot/records.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import type { Program } from "../../harness/program.ts";
import { compact, del, get, grant, key, prefix, put, puts, revoke, run, watch } from "../builders.ts";
import { EtcdStore } from "../etcd-store.ts";
import { Gateway } from "../../harness/etcd/gateway.ts";
import { connect, DENIED, FOREIGN, logIn, NO_USER, OWN, protect } from "../logins/users.ts";
import { type Request, textOf } from "../requests.ts";
import { untilHealthy } from "../until-healthy.ts";
import { SeparateMembers } from "../../harness/process/separate-members.ts";
import { runTask } from "../../../src/controller/backup-jobs/tasks.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { etcdctl, startEtcd, startImport, tool } from "./migration.ts";

const HAS_TOOLS = ["etcd", "etcdctl", "etcdutl"].every((name) => spawnSync(name, ["--help"]).error === undefined);
const LEASE = 2n ** 62n + 1n;
/** It is compacted at a delete, at revision 6. */
const PAST = [
  ...[grant(LEASE), grant(-5n), run(put("z")), run(put("z", "2")), run(put("gone")), run(put("held", "", LEASE))],
  ...[run(del(key("gone"))), compact(6), run(put("y", "1", -5n), put("\xff"), put("a"))],
];
/** Enough for a tree of three levels. */
const BULK = [
  ...Array.from({ length: 4 }, (_, batch) =>
    run(...Array.from({ length: 40 }, (_, at) => put(`big/${at}/${batch}`, "x".repeat(17_000)))),
  ),
  ...[run(...puts(100)), run(...puts(100, 100)), run(del(prefix("k")))],
];

async function send(url: string, list: readonly Request[]): Promise<string[]> {
  const store = new EtcdStore(new Gateway(url));
  const answers = [];
  for (const request of list) answers.push(textOf(await store.answer(request)));
  return answers.map((text) => (text.length > 2_000 ? hash("sha256", text) : text));
}

/** The hash, keys, history and leases of a server that began with `PAST`. */
async function contents(url: string): Promise<unknown[]> {
  const reads = [0, 5, 6].map((revision) => get(ALL_KEYS, { revision }));
  const leases = [LEASE, -5n, 9n].map((id) => ({ type: "lease", id, keys: true }) as const);
  const hashed = await new Gateway(url).call<{ hash: number }>("maintenance/hashkv", {});
  return [hashed.hash, ...(await send(url, [...reads, watch(6), { type: "leases" }, ...leases]))];
}

async function savedEtcd(directory: string, list: readonly Request[]): Promise<string> {
  const url = await startEtcd();
  await send(url, list);
  await etcdctl(url, "snapshot", "save", join(directory, "etcd.db"));
  return url;
}

async function expectEnd(program: Program, code: number, text: string): Promise<void> {
  expect([await program.ended, program.output]).toEqual([code, expect.stringContaining(text)]);
}

async function startImported(members: SeparateMembers): Promise<string> {
  const { etcd: url } = await members.addWithEtcd("a");
  await untilHealthy(url);
  return url;
}

describe.skipIf(!HAS_TOOLS)("a migration (needs etcd, etcdctl and etcdutl)", () => {
  it("keeps revisions, history and leases from etcd to synod and back", () =>
    SeparateMembers.use(async (members) => {
      const old = await savedEtcd(members.directory, [...PAST, ...BULK]);
      await expectEnd(startImport(members.directory), 0, "at revision 14, with 165 keys and 2 leases");
      const synod = await startImported(members);
      expect(await contents(synod)).toEqual(await contents(old));
      const writes = [run(put("z", "3")), revoke(LEASE), grant(9n), run(put("new", "1", 9n))];
      expect(await send(synod, writes)).toEqual(await send(old, writes));

      const [file, directory] = [join(members.directory, "synod.db"), join(members.directory, "restored")];
      await etcdctl(synod, "snapshot", "save", file);
      // This also runs bbolt's own check of all pages.
      expect(JSON.parse(await tool("etcdutl", "snapshot", "status", file, "-w", "json"))).toMatchObject({
        revision: 17,
        version: "3.6.0",
      });
      await tool("etcdutl", "snapshot", "restore", file, "--data-dir", directory);
      const restored = await startEtcd({ flags: { "data-dir": directory } });
      expect(await contents(restored)).toEqual(await contents(old));

      for (const url of [restored, old]) {
        await send(url, [run(del(prefix("big/"))), revoke(9n)]);
        await etcdctl(url, "compact", "19", "--physical");
      }
      expect(await contents(restored)).toEqual(await contents(old));
    }));

  it("refuses a key that is too long", () =>
    SeparateMembers.use(async ({ directory }) => {
      await savedEtcd(directory, [run(put("k".repeat(8_193)))]);
      await expectEnd(startImport(directory), 1, 'SYNOD_ERR_KEY_LENGTH: The key "kkk');
    }));
});

describe.skipIf(!HAS_TOOLS)("a migration with users", () => {
  /** The last two sort differently in UTF-8 and in UTF-16. */
  const NAMES = ["robot", "\u{1F511}", "\uFF21"];

  async function protectionOf(url: string): Promise<unknown[]> {
    const client = connect(url);
    const [root, alice] = [await logIn(client, "root"), await logIn(client, "alice")];
    await client.call("KV/Range", OWN, alice);
    await expect(client.call("KV/Range", FOREIGN, alice)).rejects.toThrow(DENIED);
    await expect(client.call("KV/Range", OWN)).rejects.toThrow(NO_USER);
    for (const name of ["alice", "robot"])
      await expect(logIn(client, name, "")).rejects.toThrow("authentication failed");
    for (const name of NAMES) await client.call("Auth/UserGet", { name }, root);
    const { perm } = await client.call("Auth/RoleGet", { role: "alice" }, root);
    return [perm, (await client.call("Auth/AuthStatus", {}, root)).authRevision];
  }

  it("keeps passwords, roles and authentication from etcd to synod and back", () =>
    SeparateMembers.use(async (members) => {
      const old = await startEtcd();
      for (const name of NAMES) await connect(old).call("Auth/UserAdd", { name, options: { no_password: true } });
      await protect(connect(old));
      await etcdctl(old, "--user=root:root", "snapshot", "save", join(members.directory, "etcd.db"));
      await expectEnd(startImport(members.directory), 0, "5 users and 2 roles. Authentication is enabled");
      const synod = await startImported(members);
      expect(await protectionOf(synod)).toEqual(await protectionOf(old));

      const [file, data] = [join(members.directory, "synod.db"), join(members.directory, "back")];
      await etcdctl(synod, "--user=root:root", "user", "add", "bob:pässword");
      await etcdctl(synod, "--user=root:root", "snapshot", "save", file);
      await tool("etcdutl", "snapshot", "restore", file, "--data-dir", data);
      const back = await startEtcd({ flags: { "data-dir": data } });
      expect(await protectionOf(back)).toEqual(await protectionOf(synod));
      await logIn(connect(back), "bob", "pässword");
    }));

  it("takes no copy of a database file in the controller's restore", () =>
    SeparateMembers.use(async ({ directory }) => {
      await savedEtcd(directory, []);
      const file = join(directory, "etcd.db");
      truncateSync(file, statSync(file).size - DIGEST_BYTES);
      const member = { data: join(directory, "a"), name: "a", address: "127.0.0.1:7400" };
      const task = { step: "restore", location: file, point: {}, withRules: true, ...member } as const;
      await expect(runTask(task, SILENT)).rejects.toThrow("can lack acknowledged writes");
    }));
});
