import { globSync } from "node:fs";
import { expect, it } from "vitest";
import { replaceDirectory } from "../../../src/backup/restore/replace-directory.ts";
import { restoreBackup } from "../../../src/backup/restore/restore-backup.ts";
import { NodeFileSystem } from "../../../src/engine/storage/disk/file-system.ts";
import { KEPT_DIRECTORIES } from "../../../src/base/defaults.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { TestDirectory } from "../archive/archived-cluster.ts";

const cluster = "c".repeat(32);
const KEPT = "replaced-20300101000000";
const REPLACED = ["data/bootstrap.json", `${KEPT}/old`];

class Volume extends TestDirectory {
  builds = 0;

  /** Each of the directories gets a file with the name "old". */
  static async with(...directories: string[]): Promise<Volume> {
    const volume = new Volume();
    for (const directory of directories) await volume.put(`${directory}/old`, Uint8Array.of(1));
    return volume;
  }

  get files(): string[] {
    return globSync("*/{old,bootstrap.json}", { cwd: this.locate("") }).sort();
  }

  replace(step: "build" | "write", files = new NodeFileSystem()): Promise<void> {
    const member = { fileSystem: new NodeFileSystem(), name: "a", address: "a:1", storage: { segmentBytes: 8_192 } };
    const build = (directory: string): Promise<unknown> => {
      this.builds += 1;
      return restoreBackup({ ...member, directory, backup: { state: STORE.create() }, drawClusterId: () => cluster });
    };
    return replaceDirectory({ step, data: this.locate("data"), cluster, kept: KEPT }, build, files);
  }
}

it("builds once beside the old directory and any remains, and then sets the old directory aside", async () => {
  const volume = await Volume.with("data", "partial", "next");
  await volume.replace("build");
  expect(volume.files).toEqual(["data/old", "next/bootstrap.json"]);
  for (const step of ["write", "write", "build"] as const) {
    await volume.replace(step);
    expect([volume.files, volume.builds]).toEqual([REPLACED, 1]);
  }
});

it.each(["partial", "data", "next"])("can be repeated if it ends before it renames %s", async (name) => {
  const volume = await Volume.with("data");
  class Ending extends NodeFileSystem {
    override rename(from: string, to: string): Promise<void> {
      return from === volume.locate(name) ? Promise.reject(new Error("killed")) : super.rename(from, to);
    }
  }
  await expect(volume.replace("write", new Ending())).rejects.toThrow("killed");
  await volume.replace("write");
  expect(volume.files).toEqual(REPLACED);
});

it.each([true, false])(
  "deletes only the oldest kept directories, and keeps one more if it has data: %s",
  async (hasData) => {
    const earlier = Array.from({ length: KEPT_DIRECTORIES }, (_, year) => `replaced-${2020 + year}0101000000`);
    const volume = await Volume.with(...earlier, "other", ...(hasData ? ["data"] : []));
    await volume.replace("write");
    const kept = hasData ? [...earlier.slice(1), KEPT] : earlier;
    expect(volume.files).toEqual(["data/bootstrap.json", "other/old", ...kept.map((name) => `${name}/old`)]);
  },
);
