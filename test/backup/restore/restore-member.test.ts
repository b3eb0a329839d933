import { existsSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { installRules, restoreMember, type RestoreOptions } from "../../../src/backup/restore/restore-member.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { ArchivedCluster, namesIn, TestDirectory } from "../archive/archived-cluster.ts";

/** Another member brings the state, so this one writes no log. */
function restore({ store }: ArchivedCluster, options: Partial<RestoreOptions>) {
  const peers = ["a", "b"].map((name) => ({ name, address: `${name}:1` }));
  const member = { data: new TestDirectory().locate("data"), name: "b", address: "b:1", peers };
  return restoreMember(store.locate(""), { ...member, point: {}, keepRules: () => {}, ...options }, SILENT);
}

it("gives an empty cluster only if that is allowed, no point is named, and the archive is empty", async () => {
  const a = new ArchivedCluster();
  expect(await restore(a, { allowEmpty: true })).toBeNull();
  await expect(restore(a, {})).rejects.toThrow("is empty");
  for (const point of [{ revision: 3 }, { time: "2026-01-01T02:30:00Z" }, { cluster: a.cluster }])
    await expect(restore(a, { allowEmpty: true, point })).rejects.toThrow("is empty");
  await a.archive("Bss");
  expect((await restore(a, { allowEmpty: true }))?.facts.revision).toBe(5);
  expect((await restore(a, { point: { time: "2026-01-01T02:30:00Z" } }))?.facts.revision).toBe(3);
});

it("installs the access rules before it writes the data directory, and not if that directory is taken", async () => {
  const [a, keys, volume] = [new ArchivedCluster(), new TestDirectory(), new TestDirectory()];
  const rules = [{ token: "one", may: "read" }];
  await a.backup({ rules });
  const keepRules = (found: readonly unknown[]): Promise<string> => {
    expect(existsSync(volume.locate("data"))).toBe(false);
    return installRules(keys.locate(""), found);
  };
  await volume.put("taken/file", new Uint8Array());
  await expect(restore(a, { data: volume.locate("taken"), keepRules })).rejects.toThrow("There are files");
  expect(await namesIn(keys)).toEqual([]);
  await restore(a, { data: volume.locate("data"), keepRules });
  expect(JSON.parse(readFileSync(keys.locate("access.json"), "utf8"))).toEqual({ clients: "Require", rules });
});
