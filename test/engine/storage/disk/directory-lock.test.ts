import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { lockDirectory } from "../../../../src/engine/storage/disk/directory-lock.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "synod-lock-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe("the lock of a data directory", () => {
  it("says that another process has it only if the file system has locks", () => {
    const path = join(directory, "lock");
    const taken = { code: "SYNOD_ERR_DIRECTORY_LOCKED" };
    const noLocks = { code: "SYNOD_ERR_DISK", message: expect.stringContaining("no file locks") as string };
    const locking = (tryLock: Parameters<typeof lockDirectory>[1]) => (): unknown => lockDirectory(path, tryLock);
    expect(locking((file) => (file === path ? null : () => {}))).toThrow(expect.objectContaining(taken));
    expect(locking(() => null)).toThrow(expect.objectContaining(noLocks));
    const full = (file: string): null => {
      if (file !== path) throw new Error("ENOSPC");
      return null;
    };
    expect(locking(full)).toThrow(expect.objectContaining(taken));
  });

  it("still keeps other processes out after a second attempt in the same process", () => {
    const path = join(directory, "lock");
    const unlock = lockDirectory(path);
    expect(() => lockDirectory(path)).toThrow(/^This process already/);
    const module = join(import.meta.dirname, "../../../../src/engine/storage/disk/directory-lock.ts");
    const other = spawnSync(process.execPath, [
      "-e",
      "require(process.argv[1]).lockDirectory(process.argv[2])",
      module,
      path,
    ]);
    unlock();
    expect(String(other.stderr)).toContain("SynodError: another process");
  });

  it("leaves no other file behind", () => {
    const path = join(directory, "lock");
    const unlock = lockDirectory(path);
    expect(() => lockDirectory(path)).toThrow(/^This process already/);
    expect(readdirSync(directory)).toEqual(["lock"]);
    unlock();
    lockDirectory(path)();
  });
});
