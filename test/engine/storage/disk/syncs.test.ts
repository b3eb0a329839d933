import fs from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { callbackify } from "node:util";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { BackupDirectory } from "../../../../src/backup/files/backup-directory.ts";
import { writeParts, clientFiles } from "../../../../src/backup/files/local-files.ts";
import { type Keys, saveKeys } from "../../../../src/kv/revert/key-file.ts";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { PinnedDirectory } from "../../../../src/engine/storage/disk/pinned-directory.ts";
import { replaceFile } from "../../../../src/engine/storage/disk/replace-file.ts";
import type { FileSystem } from "../../../../src/engine/storage/interface.ts";

let directory = "";
/** The contents of each inode when its last sync began. A power cut may leave no more than that. */
const durable = new Map<number, unknown>();
let syncsUntilFailure = Infinity;

const everything = (): string[] => [
  directory,
  ...fs.readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) => join(directory, name)),
];
const contents = (path: string): unknown =>
  fs.statSync(path).isFile() ? fs.statSync(path).size : fs.readdirSync(path);

async function sync(fd: number): Promise<void> {
  const { ino } = fs.fstatSync(fd);
  const held = contents(everything().find((path) => fs.statSync(path).ino === ino) as string);
  await new Promise(setImmediate);
  if (syncsUntilFailure-- === 0) throw Object.assign(new Error("the sync failed"), { code: "EIO" });
  durable.set(ino, held);
}

beforeEach(async () => {
  directory = fs.mkdtempSync(join(tmpdir(), "synod-syncs-"));
  durable.clear();
  syncsUntilFailure = Infinity;
  const handle = await open(directory);
  await handle.close();
  for (const name of ["sync", "datasync"] as const)
    vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, name).mockImplementation(function (this: FileHandle) {
      return sync(this.fd);
    });
  vi.spyOn(fs, "fdatasync").mockImplementation(callbackify(sync));
  syncBuiltinESMExports();
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(directory, { recursive: true });
});

async function save(files: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  await files.makeDirectory(path);
  await replaceFile(files, join(path, "file"), (file) => file.write(bytes, 0));
}

/**
 * The ways to a real disk, except the thread of the WAL. Each stores the bytes in a directory that does not exist yet.
 */
const WRITERS: Record<string, (path: string, bytes: Uint8Array) => Promise<void>> = {
  "a file of a command": (path, bytes) => save(new NodeFileSystem(), path, bytes),
  "a file of a member": async (path, bytes) => {
    const pinned = new PinnedDirectory(new NodeFileSystem(), directory);
    onTestFinished(() => pinned.close());
    await pinned.pin();
    await save(pinned, path, bytes);
  },
  "a backup": async (path, bytes) => {
    const backups = new BackupDirectory(path);
    const staged = await backups.stage();
    await writeParts(staged, [bytes, Uint8Array.of(1)]);
    await backups.add("file", staged);
  },
  "the keys of a revert": async (path, value) => {
    async function* keys(): Keys {
      yield { key: Uint8Array.of(97), value: value.fill(97) };
      return { revision: 1 };
    }
    await clientFiles.makeDirectory(path);
    await saveKeys(join(path, "file"), keys());
  },
  "a file of an archive": async (path, bytes) => {
    const backups = new BackupDirectory(path);
    await backups.stage();
    await backups.put("log/file", bytes);
  },
};

describe.each(Object.entries(WRITERS))("%s", (_, write) => {
  it.each([1, 2 ** 16 + 1, 2 ** 20, 2 ** 22 + 1])("with %i bytes is durable, and so is its path", async (length) => {
    await write(join(directory, "a/b"), new Uint8Array(length));
    expect(everything().at(-1)).toMatch(/file$/);
    for (const path of everything()) {
      const synced = durable.get(fs.statSync(path).ino);
      // A temporary name may come back after a power cut.
      if (Array.isArray(synced)) expect(synced, path).toEqual(expect.arrayContaining(fs.readdirSync(path)));
      else expect(synced, path).toEqual(contents(path));
    }
  });

  it("fails if any of its syncs fails", async () => {
    for (let earlier = 0, failed = true; failed; earlier++) {
      syncsUntilFailure = earlier;
      const [{ status }] = await Promise.allSettled([write(join(directory, `${earlier}/b`), new Uint8Array(2 ** 20))]);
      failed = syncsUntilFailure < 0;
      expect(status, `after ${earlier} syncs`).toBe(failed ? "rejected" : "fulfilled");
    }
  });
});
