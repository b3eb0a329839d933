import { constants, readFileSync } from "node:fs";
import { mkdir, mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { PinnedDirectory } from "../../../../src/engine/storage/disk/pinned-directory.ts";
import { VolatileFileSystem } from "../../../harness/process/volatile-file-system.ts";

let directory = "";

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "synod-files-"));
});

afterEach(() => rm(directory, { recursive: true, force: true }));

it.runIf(process.platform === "linux")(
  "a reread bypasses the page cache, which would hide corruption",
  async ({ skip }) => {
    const path = join(directory, "one");
    await writeFile(path, "one");
    await (await open(path, constants.O_DIRECT).catch(() => skip("This file system has no direct reads."))).close();
    const file = await new NodeFileSystem().open(path, "reread");
    const [, flags = ""] =
      /flags:\s+(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${Reflect.get(file, "fd")}`, "utf8")) ?? [];
    await file.close();
    expect(Number.parseInt(flags, 8) & constants.O_DIRECT).toBe(constants.O_DIRECT);
  },
);

it.runIf(process.platform === "linux")("each failed operation names its file, also after a rename", async () => {
  const [files, path, byte] = [
    new PinnedDirectory(new NodeFileSystem(), directory),
    join(directory, "new"),
    new Uint8Array(1),
  ];
  await files.pin();
  await mkdir(join(directory, "old"));
  await writeFile(join(directory, "lock"), "not a database ".repeat(100));
  // A directory can be opened, but not read or written. Devices and /proc cannot be synced.
  const [file, device] = [
    await files.open(join(directory, "old"), "read"),
    await new NodeFileSystem().open("/dev/null", "write"),
  ];
  await files.rename(join(directory, "old"), path);
  const writer = files.durableWriter();
  const operations: [string, () => Promise<unknown>][] = [
    [path, () => file.read(0, 1)],
    [path, () => file.write(byte, 0)],
    [path, () => file.truncate(0)],
    [path, () => files.readFile(path)],
    [path, () => files.open(path, "reread").then((again) => again.read(0, 1).finally(() => again.close()))],
    [path, () => new Promise((_, reject) => writer.write(file, byte, 0, reject))],
    ["/dev/null", () => device.datasync()],
    ["/proc", () => new NodeFileSystem().syncDirectory("/proc")],
    [join(directory, "lock"), () => files.lock(join(directory, "lock"))],
  ];
  for (const [named, operation] of operations)
    await expect.soft(operation(), String(operation)).rejects.toThrow(` '${named}'`);
  await Promise.all([writer.close(), file.close(), device.close(), files.close()]);
});

describe.each([
  ["real", () => new NodeFileSystem()],
  ["volatile", () => new VolatileFileSystem()],
])("the %s file system", (_kind, make) => {
  it("rereads any part of a file, also after it was shortened", async () => {
    const [files, path] = [make(), join(directory, "one")];
    const bytes = Uint8Array.from({ length: 10_000 }, (_, at) => at % 251);
    const file = await files.open(path, "create");
    await file.write(bytes, 0);
    await file.datasync();
    await file.truncate(9_001);
    const again = await files.open(path, "reread");
    for (const at of [0, 1, 4_095, 8_900, 9_001, 20_000])
      expect(await again.read(at, 300)).toEqual(bytes.slice(at, Math.min(at + 300, 9_001)));
    const overlapping = [again.read(0, 300), again.read(5_000, 300)];
    expect(await Promise.all(overlapping)).toEqual([bytes.slice(0, 300), bytes.slice(5_000, 5_300)]);
    expect(await again.read(0, 2 ** 21)).toEqual(bytes.slice(0, 9_001));
    await Promise.all([file.close(), again.close()]);
  });

  it("writes, reads, renames, lists and removes", async () => {
    const files = make();
    const nested = join(directory, "a/b");
    await files.makeDirectory(nested);
    const file = await files.open(join(nested, "one"), "create");
    await file.write(Uint8Array.of(1, 2, 3), 2);
    expect(await file.size()).toBe(5);
    expect([...(await file.read(1, 10))]).toEqual([0, 1, 2, 3]);
    await file.datasync();
    await file.write(Uint8Array.of(9), 3);
    await file.close();
    await files.rename(join(nested, "one"), join(nested, "two"));
    await files.syncDirectory(nested);
    expect(await files.list(nested)).toEqual(["two"]);
    expect([...((await files.readFile(join(nested, "two"))) ?? [])]).toEqual([0, 0, 1, 9, 3]);
    await files.remove(join(nested, "two"));
    await files.remove(join(nested, "two"));
    expect(await files.readFile(join(nested, "two"))).toBeNull();
  });

  it("refuses to create a file that exists, and to open one that does not", async () => {
    const files = make();
    await (await files.open(join(directory, "one"), "create")).close();
    await expect(files.open(join(directory, "one"), "create")).rejects.toMatchObject({ code: "EEXIST" });
    await expect(files.open(join(directory, "two"), "write")).rejects.toMatchObject({ code: "ENOENT" });
  });

  it("gives a lock to one holder at a time", async () => {
    const files = make();
    const release = await files.lock(join(directory, "lock"));
    await expect(make().lock(join(directory, "lock"))).rejects.toMatchObject({ code: "SYNOD_ERR_DIRECTORY_LOCKED" });
    await release();
    await (
      await files.lock(join(directory, "lock"))
    )();
  });
});

describe("the real file system", () => {
  it.runIf(process.platform === "linux")("reports a write or a sync that fails", async () => {
    // Linux refuses to sync this device.
    const device = await new NodeFileSystem().open("/dev/null", "read");
    await expect(device.write(Uint8Array.of(1), 0)).rejects.toMatchObject({ syscall: "write" });
    await expect(device.datasync()).rejects.toMatchObject({ syscall: "fdatasync" });
    await device.close();
  });

  it("does not take a read that fails for the end of the file", async () => {
    const unreadable = await new NodeFileSystem().open(directory, "read");
    await expect(unreadable.read(0, 1)).rejects.toMatchObject({ code: "EISDIR" });
    await unreadable.close();
  });

  it("does not take a file that it cannot read for a missing one", async () => {
    await expect(new NodeFileSystem().readFile(directory)).rejects.toMatchObject({ code: "EISDIR" });
  });
});

it("the volatile file system writes only synced data to the real disk", async () => {
  const [files, disk] = [new VolatileFileSystem(), new NodeFileSystem()];
  const path = join(directory, "one");
  const file = await files.open(path, "create");
  await file.write(Uint8Array.of(1), 0);
  await file.datasync();
  expect(await disk.readFile(path)).toBeNull();
  await files.syncDirectory(directory);
  await file.write(Uint8Array.of(2), 0);
  expect([...((await disk.readFile(path)) ?? [])]).toEqual([1]);
  await file.datasync();
  expect([...((await disk.readFile(path)) ?? [])]).toEqual([2]);
  await file.close();
});
