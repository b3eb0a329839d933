import { expect, it } from "vitest";
import { backupBytes } from "../../../src/api/backup-format.ts";
import { BackupReader, type ReadBackup } from "../../../src/backup/files/backup-reader.ts";
import { restoreState } from "../../../src/engine/member/apply/restore-state.ts";
import { restoreBackup } from "../../../src/backup/restore/restore-backup.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { commitReset } from "../../../src/engine/storage/directory/directory-swap.ts";
import { loadNote } from "../../../src/engine/storage/directory/restore-note.ts";
import { writeChecksummed } from "../../../src/engine/storage/directory/checksummed-json.ts";
import type { FileSystem, Storage } from "../../../src/engine/storage/interface.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { Machine, put } from "../../store/helpers.ts";
import { Recorder } from "../../engine/storage/fixtures.ts";
import { FlippedFiles } from "../../support/flipped-files.ts";
import { ending } from "./ending.ts";
import { factsOf } from "../files/facts.ts";

const DIRECTORY = "/data";
const CLUSTER = "d".repeat(32);
const SMALL = { segmentBytes: 8_192 };

function backupOf({ state }: Machine): ReadBackup {
  const reader = new BackupReader();
  for (const part of backupBytes(factsOf(state), state.snapshot().chunks())) reader.push(part);
  return reader.finish();
}

function restore(fileSystem: FileSystem, machine: Machine): Promise<unknown> {
  return restoreBackup({
    fileSystem,
    backup: backupOf(machine),
    directory: DIRECTORY,
    name: "a",
    address: "a:1",
    drawClusterId: () => CLUSTER,
    storage: SMALL,
  });
}

const open = (fileSystem: FileSystem): Promise<Storage> =>
  openStorage({ fileSystem, directory: DIRECTORY, memberName: "a", listener: new Recorder(), options: SMALL });

/** The member that starts on the directory: a new one without a cluster, or one with the key of the backup. */
async function look(fileSystem: FileSystem): Promise<"empty" | "restored"> {
  const storage = await open(fileSystem);
  try {
    if (storage.bootstrap === null) {
      expect(await storage.openSnapshot()).toBeNull();
      return "empty";
    }
    expect(storage.bootstrap.cluster).toBe(CLUSTER);
    expect((await restoreState(storage, STORE)).counts.keys).toBe(1);
    return "restored";
  } finally {
    await storage.close();
  }
}

it.each(["new", "waited in"])(
  "leaves a directory that is %s empty or complete wherever it is interrupted, and can be repeated",
  async (kind) => {
    const machine = new Machine();
    machine.apply(put("k", "v"));
    const found = { empty: 0, restored: 0 };
    for (let last = 0, over = false; !over; last++) {
      const files = new FlippedFiles(new Map());
      if (kind === "waited in") await look(files.fileSystem());
      const { fileSystem, made } = ending(files, last);
      await restore(fileSystem, machine).catch((error: Error) => expect(error.message).toBe("the process has ended"));
      over = made() <= last;
      const state = await look(files.copy().fileSystem());
      found[state] += 1;
      if (over) expect(state).toBe("restored");
      if (state === "empty") await restore(files.fileSystem(), machine);
      else
        await expect(restore(files.fileSystem(), machine)).rejects.toMatchObject({
          code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
        });
      expect(await look(files.fileSystem())).toBe("restored");
    }
    expect(found.empty).toBeGreaterThan(10);
    expect(found.restored).toBeGreaterThan(5);
  },
);

it.each([
  ["member", true],
  ["member/snap/db", false],
  ["wal/notes", false],
  ["snapshots/1.snap", false],
  ["fenced.json", false],
  ["forked.json", false],
  ["cluster-id-mismatch.json", false],
  ["identity.json", false],
])("with other bytes in %s, it takes the directory of a member that waited: %s", async (path, takes) => {
  const files = new FlippedFiles(new Map()).fileSystem();
  await look(files);
  await writeChecksummed(files, `${DIRECTORY}/${path}`, {});
  expect(
    await restore(files, new Machine()).then(
      () => true,
      () => false,
    ),
  ).toBe(takes);
});

it("keeps a log that has lost the files beside it, unless its member was reset", async () => {
  const machine = new Machine();
  machine.apply(put("k", "v"));
  const files = new FlippedFiles(new Map()).fileSystem();
  await restore(files, machine);
  const snapshots = (await files.list(`${DIRECTORY}/snapshots`)).map((name) => `snapshots/${name}`);
  for (const path of [...snapshots, "bootstrap.json", "progress.json", "identity.json"]) {
    await files.remove(`${DIRECTORY}/${path}`);
    await expect(restore(files, machine)).rejects.toMatchObject({ code: "SYNOD_ERR_ALREADY_BOOTSTRAPPED" });
  }
  await commitReset(files, DIRECTORY);
  await restore(files, machine);
  expect(await look(files)).toBe("restored");
});

it("gives new revisions even to a cluster that was never written to", async () => {
  const files = new FlippedFiles(new Map()).fileSystem();
  await restore(files, new Machine());
  const storage = await open(files);
  expect((await restoreState(storage, STORE)).revision).toBeGreaterThan(10 ** 12);
  await storage.close();
});

it("restores etcd's users, but not their tokens", async () => {
  const machine = new Machine();
  for (const change of [
    { kind: "addUser", user: "root", passwordHash: "hash" },
    { kind: "grantRole", user: "root", role: "root" },
    { kind: "enable" },
    { kind: "logIn", tokenHash: "token", expiresAtMs: 1 },
  ] as const) {
    const command = withEtcdPrincipal({ user: "root", revision: 3 }, encodeCommand({ type: "changeUsers", change }));
    expect(machine.apply(command)).toEqual({ type: "usersChanged" });
  }
  const files = new FlippedFiles(new Map());
  await restore(files.fileSystem(), machine);
  const storage = await open(files.fileSystem());
  const { users, tokens } = await restoreState(storage, STORE);
  await storage.close();
  expect([users.enabled, tokens.get("token")]).toEqual([true, undefined]);
  expect(users.allUsers()).toEqual(machine.state.users.allUsers());
});

it("keeps reservations in a snapshot, but not in a restored cluster", async () => {
  const machine = new Machine();
  const urls = { peerUrls: ["http://new:1"], clientUrls: [] };
  const attributes = { version: 1, entries: [{ etcdId: "e".repeat(16), memberId: null, autoPromote: true, ...urls }] };
  machine.apply(encodeCommand({ type: "swapAttributes", attributes }));
  expect(backupOf(machine).state.attributes).toMatchObject(attributes);
  const files = new FlippedFiles(new Map());
  await restore(files.fileSystem(), machine);
  const storage = await open(files.fileSystem());
  expect((await restoreState(storage, STORE)).attributes.entries).toEqual([]);
  await storage.close();
});

it("notes on each listed member which state it expects, so that none bootstraps an empty cluster or joins another", async () => {
  const peers = ["a", "b"].map((name) => ({ name, address: `${name}:1` }));
  const sourceOn = async (name: string, value: string, digest?: string): Promise<string> => {
    const [fileSystem, machine] = [new FlippedFiles(new Map()).fileSystem(), new Machine()];
    machine.apply(put("k", value));
    const backup = { state: machine.state, ...(digest && { digest }) };
    const member = { fileSystem, directory: DIRECTORY, name, address: `${name}:1`, storage: SMALL };
    await restoreBackup({ ...member, backup, peers, drawClusterId: () => CLUSTER });
    const note = await loadNote(fileSystem, DIRECTORY, { bootstrap: null });
    expect(note?.peers).toEqual(peers);
    return note?.source ?? "";
  };
  expect(await sourceOn("b", "1")).toBe(await sourceOn("a", "1"));
  expect(await sourceOn("b", "1")).not.toBe(await sourceOn("b", "2"));
  expect(await sourceOn("b", "1", "one")).not.toBe(await sourceOn("b", "1", "two"));
});

it("gives a member that has waited a new id, also if another one brings the state", async () => {
  const fileSystem = new FlippedFiles(new Map()).fileSystem();
  const idOf = () => open(fileSystem).then((storage) => storage.close().then(() => storage.identity.id));
  const before = await idOf();
  const peers = ["0", "a"].map((name) => ({ name, address: `${name}:1` }));
  const member = { fileSystem, directory: DIRECTORY, name: "a", address: "a:1", peers };
  await restoreBackup({ ...member, backup: backupOf(new Machine()), drawClusterId: () => CLUSTER });
  expect(await idOf()).not.toBe(before);
});

it("keeps the revisions of an import", async () => {
  const [fileSystem, machine] = [new FlippedFiles(new Map()).fileSystem(), new Machine()];
  machine.apply(put("k", "v"));
  const member = { fileSystem, directory: DIRECTORY, name: "a", address: "a:1", storage: SMALL };
  await restoreBackup({ ...member, backup: { state: machine.state }, drawClusterId: () => CLUSTER });
  const storage = await open(fileSystem);
  expect([storage.bootstrap?.origin.how, (await restoreState(storage, STORE)).revision]).toEqual(["imported", 2]);
  await storage.close();
});
