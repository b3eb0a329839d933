import { expect, it } from "vitest";
import { digestOfRules } from "../../../src/api/backup-format.ts";
import type { ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { backupReason } from "../../../src/backup/archiver/full-backups.ts";
import { ArchivedCluster, START_MS } from "../archive/archived-cluster.ts";

const [GIB, DAY_MS] = [1024 ** 3, 86_400_000];

it.each<[string, Partial<ArchiveFile>, { retentionMs?: number; bytes?: number; rules?: string }, boolean]>([
  ["an idle year", { revision: 1, latestMs: START_MS + 365 * DAY_MS }, {}, false],
  ["a recent write", {}, {}, false],
  ["a write and a day", { latestMs: START_MS + DAY_MS }, {}, true],
  ["a clock that went back", { latestMs: START_MS - DAY_MS }, {}, true],
  ["half of a short retention", { latestMs: START_MS + 500 }, { retentionMs: 1_000 }, true],
  ["new access rules", {}, { rules: "b" }, true],
  ["a long log", { logBytes: GIB }, {}, true],
  ["a log that is no larger than the state", { logBytes: GIB }, { bytes: GIB }, false],
])("decides on a full backup after %s", async (_name, end, given, isDue) => {
  const { retentionMs = 7 * DAY_MS, bytes = 0, rules = digestOfRules(undefined) } = given;
  const a = new ArchivedCluster();
  await a.archive("Bs");
  const [, timeline] = await a.listed();
  Object.assign(timeline.end, end);
  const backup = Object.assign(timeline.files[0] as ArchiveFile, { bytes });
  expect(backupReason({ backup, rules }, timeline, retentionMs) !== null).toBe(isDue);
});
