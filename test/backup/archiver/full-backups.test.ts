import { expect, it } from "vitest";
import { backupReason } from "../../../src/backup/archiver/full-backups.ts";
import { namePiece } from "../../../src/backup/archive/piece.ts";

const [GIB, DAY_MS] = [1024 ** 3, 86_400_000];
const end = { slot: 5, revision: 5, checksum: 0 };
const piece = namePiece(
  { ...end, kind: "backup", cluster: "", branch: 1, afterSlot: 0, atMs: 0, lateMs: 0, bytes: 0 },
  "",
);
const CHAIN = { backup: { ...piece, rules: "a" }, rules: "a", end, log: { bytes: 0, segments: 0 } };
const WRITTEN = { end: { ...end, revision: 6 } };

it.each([
  ["an idle year", {}, { nowMs: 365 * DAY_MS }, false],
  ["a recent write", WRITTEN, {}, false],
  ["a write and a day", WRITTEN, { nowMs: DAY_MS }, true],
  ["a clock that went back", WRITTEN, { nowMs: -DAY_MS }, true],
  ["half of a short retention", WRITTEN, { nowMs: 500, retentionMs: 1_000 }, true],
  ["new access rules", { rules: "b" }, {}, true],
  ["many segments", { log: { bytes: 0, segments: 10_000 } }, {}, true],
  ["a long log", { log: { bytes: GIB, segments: 1 } }, {}, true],
  ["a log that is no larger than the state", { log: { bytes: GIB, segments: 1 } }, { backupBytes: GIB }, false],
])("decides on a full backup after %s", (_name, chain, given, isDue) => {
  const reason = backupReason({ ...CHAIN, ...chain }, { retentionMs: 7 * DAY_MS, backupBytes: 0, nowMs: 1, ...given });
  expect(reason !== null).toBe(isDue);
});
