import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { PinnedDirectory } from "../../../../src/engine/storage/disk/pinned-directory.ts";
import { contentsOf } from "../../../support/directory-contents.ts";

async function lockedDirectory(disk = new NodeFileSystem()) {
  const root = mkdtempSync(join(tmpdir(), "synod-pinned-"));
  const data = join(root, "data");
  const directory = new PinnedDirectory(disk, data);
  await directory.makeDirectory(data);
  const unlock = await directory.lock(`${data}/lock`);
  writeFileSync(`${data}/old`, "old");
  onTestFinished(async () => {
    await unlock();
    await directory.close();
    rmSync(root, { recursive: true });
  });
  return { directory, data, before: contentsOf(data) };
}

function swapWithCopy(path: string): void {
  renameSync(path, `${path}-moved`);
  cpSync(`${path}-moved`, path, { recursive: true });
}

describe.each<
  ["makeDirectory" | "open" | "rename" | "remove", string, (directory: PinnedDirectory, data: string) => unknown]
>([
  ["makeDirectory", "a new directory", (directory, data) => directory.makeDirectory(`${data}/new`)],
  ["open", "a new file", async (directory, data) => (await directory.open(`${data}/new`, "create")).close()],
  [
    "open",
    "a truncation",
    (directory, data) =>
      directory.open(`${data}/old`, "write").then((file) => file.truncate(0).finally(() => file.close())),
  ],
  ["rename", "a new name", (directory, data) => directory.rename(`${data}/old`, `${data}/new`)],
  ["remove", "a deletion", (directory, data) => directory.remove(`${data}/old`)],
])("%s: %s", (method, _, change) => {
  it.each(["", "/lock"])("is refused once a copy has replaced data%s", async (part) => {
    const { directory, data } = await lockedDirectory();
    swapWithCopy(data + part);
    const before = contentsOf(data);
    await expect(change(directory, data)).rejects.toThrow("no longer leads");
    expect((await directory.lost).message).toContain(data);
    expect(contentsOf(data)).toEqual(before);
  });

  it.runIf(process.platform === "linux")("reaches the locked directory if the swap comes after the check", async () => {
    const disk = new NodeFileSystem();
    const { directory, data, before } = await lockedDirectory(disk);
    const real = disk[method];
    disk[method] = (...args: unknown[]) => {
      swapWithCopy(data);
      return Reflect.apply(real, disk, args);
    };
    await change(directory, data);
    expect(contentsOf(data)).toEqual(before);
    expect(contentsOf(`${data}-moved`)).not.toEqual(before);
  });

  it("is refused after the member has stopped", async () => {
    const { directory, data } = await lockedDirectory();
    await directory.close();
    await expect(change(directory, data)).rejects.toMatchObject({ code: "SYNOD_ERR_STOPPING" });
  });
});

it("an error names the path that a person knows", async () => {
  const { directory, data } = await lockedDirectory();
  await expect(directory.open(`${data}/missing`, "read")).rejects.toThrow(`${data}/missing`);
});
