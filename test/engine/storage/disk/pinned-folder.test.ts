import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeFileSystem } from "../../../../src/engine/storage/disk/file-system.ts";
import { PinnedFolder } from "../../../../src/engine/storage/disk/pinned-folder.ts";
import { contentsOf } from "../../../support/folder-contents.ts";

async function lockedFolder(disk = new NodeFileSystem()) {
  const root = mkdtempSync(join(tmpdir(), "synod-pinned-"));
  const data = join(root, "data");
  const folder = new PinnedFolder(disk, data);
  await folder.makeFolder(data);
  const unlock = await folder.lock(`${data}/lock`);
  writeFileSync(`${data}/old`, "old");
  onTestFinished(async () => {
    await unlock();
    await folder.close();
    rmSync(root, { recursive: true });
  });
  return { folder, data, before: contentsOf(data) };
}

function swapWithCopy(path: string): void {
  renameSync(path, `${path}-moved`);
  cpSync(`${path}-moved`, path, { recursive: true });
}

describe.each<["makeFolder" | "open" | "rename" | "remove", string, (folder: PinnedFolder, data: string) => unknown]>([
  ["makeFolder", "a new folder", (folder, data) => folder.makeFolder(`${data}/new`)],
  ["open", "a new file", async (folder, data) => (await folder.open(`${data}/new`, "create")).close()],
  [
    "open",
    "a truncation",
    (folder, data) => folder.open(`${data}/old`, "write").then((file) => file.truncate(0).finally(() => file.close())),
  ],
  ["rename", "a new name", (folder, data) => folder.rename(`${data}/old`, `${data}/new`)],
  ["remove", "a deletion", (folder, data) => folder.remove(`${data}/old`)],
])("%s: %s", (method, _, change) => {
  it.each(["", "/lock"])("is refused once a copy has replaced data%s", async (part) => {
    const { folder, data } = await lockedFolder();
    swapWithCopy(data + part);
    const before = contentsOf(data);
    await expect(change(folder, data)).rejects.toThrow("no longer leads");
    expect((await folder.lost).message).toContain(data);
    expect(contentsOf(data)).toEqual(before);
  });

  it.runIf(process.platform === "linux")("reaches the locked folder if the swap comes after the check", async () => {
    const disk = new NodeFileSystem();
    const { folder, data, before } = await lockedFolder(disk);
    const real = disk[method];
    disk[method] = (...args: unknown[]) => {
      swapWithCopy(data);
      return Reflect.apply(real, disk, args);
    };
    await change(folder, data);
    expect(contentsOf(data)).toEqual(before);
    expect(contentsOf(`${data}-moved`)).not.toEqual(before);
  });

  it("is refused after the member has stopped", async () => {
    const { folder, data } = await lockedFolder();
    await folder.close();
    await expect(change(folder, data)).rejects.toMatchObject({ code: "SYNOD_ERR_STOPPING" });
  });
});

it("an error names the path that a person knows", async () => {
  const { folder, data } = await lockedFolder();
  await expect(folder.open(`${data}/missing`, "read")).rejects.toThrow(`${data}/missing`);
});
