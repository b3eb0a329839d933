import { setTimeout as pause } from "node:timers/promises";
import type { Backup } from "../../api/service.ts";
import { type BackupFacts, backupBytes } from "../../api/backup-format.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { StoreMember } from "../../store/member/store-member.ts";

/** The poll interval and the timeout with which a backup waits until a partly applied log entry is complete. */
const APPLYING_PAUSE_MS = 10;
const APPLYING_WAIT_MS = 10_000;

/** The parts of the member that a backup uses. */
export type BackedUp = Pick<StoreMember, "state"> & {
  readonly status: Pick<StoreMember["status"], "refusal">;
  readonly applier: { readonly midEntry: boolean };
  readonly memory: { readonly full: boolean };
};

/** Takes a backup of the member's state. Throws if the member cannot be read now. */
export async function takeBackup(
  member: BackedUp,
  about: Pick<BackupFacts, "cluster" | "origin" | "member" | "release" | "rules">,
): Promise<Backup> {
  for (let waitedMs = 0; member.applier.midEntry; waitedMs += APPLYING_PAUSE_MS) {
    if (waitedMs >= APPLYING_WAIT_MS)
      throw new SynodError("SYNOD_ERR_BUSY", "This member is applying a large write. Try the backup again.");
    await pause(APPLYING_PAUSE_MS);
  }
  // Allow a backup despite a stalled disk, because the state is in memory and can still be rescued.
  const { refusal } = member.status;
  if (refusal !== null && refusal.code !== "SYNOD_ERR_DISK_STALLED") throw refusal;
  const { state } = member;
  const wasFull = member.memory.full;
  const snapshot = state.snapshot();
  const { slot, revision, checksum, loggedAtMs, counts } = state;
  const takenAt = new Date().toISOString();
  const facts = { ...about, slot, revision, checksum, keys: counts.keys, loggedAtMs, takenAt };
  const keyspace = state.freezeKeyspace();
  // A backup keeps its state in memory. It fails if that fills the memory of the members, or if a snapshot replaces the
  // state, because two states may not fit in memory.
  const checkMemory = (): void => {
    if (member.state !== state || (member.memory.full && !wasFull))
      throw new SynodError(
        "SYNOD_ERR_BUSY",
        "The member aborted the backup to free memory. Try again, or give it more memory.",
      );
  };
  const release = (): void => {
    snapshot.release();
    keyspace.store.release();
  };
  return { bytes: checking(backupBytes(facts, snapshot.chunks(true)), checkMemory), keyspace, checkMemory, release };
}

function* checking(bytes: Iterable<Uint8Array>, check: () => void): Generator<Uint8Array, void, undefined> {
  for (const part of bytes) {
    check();
    yield part;
  }
}
