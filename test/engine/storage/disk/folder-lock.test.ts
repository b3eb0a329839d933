import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { lockFolder } from "../../../../src/engine/storage/disk/folder-lock.ts";

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "synod-lock-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe("the lock of a data folder", () => {
  it("says that another process has it only if the file system has locks", () => {
    const path = join(folder, "lock");
    const taken = { code: "SYNOD_ERR_FOLDER_LOCKED" };
    const noLocks = { code: "SYNOD_ERR_DISK", message: expect.stringContaining("no file locks") as string };
    const locking = (tryLock: Parameters<typeof lockFolder>[1]) => (): unknown => lockFolder(path, tryLock);
    expect(locking((file) => (file === path ? null : () => {}))).toThrow(expect.objectContaining(taken));
    expect(locking(() => null)).toThrow(expect.objectContaining(noLocks));
    const full = (file: string): null => {
      if (file !== path) throw new Error("ENOSPC");
      return null;
    };
    expect(locking(full)).toThrow(expect.objectContaining(taken));
  });

  it("still keeps other processes out after a second attempt in the same process", () => {
    const path = join(folder, "lock");
    const unlock = lockFolder(path);
    expect(() => lockFolder(path)).toThrow(/^This process already/);
    const module = join(import.meta.dirname, "../../../../src/engine/storage/disk/folder-lock.ts");
    const other = spawnSync(process.execPath, [
      "-e",
      "require(process.argv[1]).lockFolder(process.argv[2])",
      module,
      path,
    ]);
    unlock();
    expect(String(other.stderr)).toContain("SynodError: another process");
  });

  it("leaves no other file behind", () => {
    const path = join(folder, "lock");
    const unlock = lockFolder(path);
    expect(() => lockFolder(path)).toThrow(/^This process already/);
    expect(readdirSync(folder)).toEqual(["lock"]);
    unlock();
    lockFolder(path)();
  });
});
