import type { StoreState } from "../../../src/store/store-state.ts";
import type { BackupFacts } from "../../../src/api/backup-format.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

export const ABOUT = { cluster: "c".repeat(32), origin: bootstrappedAt(0), member: "m1", release: "0.0.1" };

export function factsOf({ slot, revision, checksum, loggedAtMs, counts }: StoreState): BackupFacts {
  return { ...ABOUT, slot, revision, checksum, keys: counts.keys, loggedAtMs, takenAt: "2026-01-01T00:00:00.000Z" };
}
