import { SynodError } from "../../base/errors/synod-error.ts";
import type { Slot } from "../../paxos/ids.ts";
import type { SnapshotHandle } from "../../paxos/records.ts";
import type { ReplicatedState } from "../../engine/state/replicated-state.ts";
import type { FileSystem, Storage, StorageListener } from "../../engine/storage/interface.ts";
import {
  isMemberFile,
  join,
  LOCK_FILE,
  WAL_DIRECTORY,
  SNAPSHOT_DIRECTORY,
} from "../../engine/storage/directory/directory-layout.ts";
import { emptySubdirectory } from "../../engine/storage/directory/directory-swap.ts";
import { openStorage, type StorageOptions } from "../../engine/storage/open.ts";
import { newBootstrapRecord, type Inheritance } from "../../engine/cluster/bootstrap-record.ts";
import { type RestoreNote, saveNote } from "../../engine/storage/directory/restore-note.ts";
import { locked } from "./empty-directory.ts";

/** The options that a restore, an import and a recovery share. */
export interface NewClusterOptions {
  readonly fileSystem: FileSystem;
  /** Milliseconds since 1970. Default: now. */
  readonly nowMs?: number | undefined;
  /** Returns a random cluster id. */
  readonly drawClusterId: () => string;
  readonly storage?: StorageOptions | undefined;
}

export interface NewIds {
  readonly cluster: string;
  readonly memberId: string;
}

export interface SoleMember extends NewClusterOptions {
  /** The directory to write. Leftovers from an earlier attempt are deleted. */
  readonly directory: string;
  readonly name: string;
  /** The member's address as host:port. */
  readonly address: string;
  /** The state of an earlier cluster, which this function changes. */
  readonly state: ReplicatedState;
  /** How the cluster begins. Only an import continues with the revisions and leases of `state`. */
  readonly from: Inheritance;
  /** The restore note. If it lists other members, this member adds them once it runs. */
  readonly note: RestoreNote;
  /** The slot at which the new log begins, and the ballot of the last barrier before it. */
  readonly start: Pick<SnapshotHandle, "slot" | "leaderBallot">;
  /** The member's ballots start above this round. */
  readonly round: number;
}

/**
 * Opens the data directory of a member that is not running. That completes a switch to new contents, if one was
 * committed, and verifies the contents.
 */
export function openIdle(
  {
    fileSystem,
    directory,
    storage,
    state,
  }: Pick<SoleMember, "fileSystem" | "directory" | "storage"> & Partial<Pick<SoleMember, "state">>,
  memberName: string,
  listener: StorageListener = { onDurable() {}, onSyncFailed() {} },
): Promise<Storage> {
  return openStorage({
    fileSystem,
    directory,
    memberName,
    listener,
    ...(state && { machine: state.machine }),
    ...(storage === undefined ? {} : { options: storage }),
  });
}

/** Writes the complete data directory of a new cluster that has one member and continues from an earlier state. */
export async function writeSoleMember(options: SoleMember): Promise<NewIds> {
  const { fileSystem, directory, name, address, state, start, round, from, nowMs = Date.now() } = options;
  await removeRemains(fileSystem, directory);
  const firstRecord = Promise.withResolvers<Error | null>();
  const listener = { onDurable: () => firstRecord.resolve(null), onSyncFailed: firstRecord.resolve };
  const storage = await openIdle(options, name, listener);
  try {
    const { id: memberId } = storage.identity;
    const record = newBootstrapRecord({
      cluster: options.drawClusterId(),
      voters: [{ id: memberId, name, address }],
      nowMs,
      from,
    });
    const { cluster, configuration, configurationSlot } = record;
    await saveNote(fileSystem, directory, options.note);
    await storage.allowVersion(state.version);
    await storage.saveBootstrap(record);
    const promised = { round, memberId };
    storage.append([{ type: "promised", ballot: promised }], 1);
    const failure = await firstRecord.promise;
    if (failure !== null) throw new SynodError("SYNOD_ERR_DISK", failure.message);
    if (from.how === "restored" || from.how === "recovered") state.beginNewCluster(nowMs);
    const { leaderBallot } = start;
    // Write the snapshot at slot 1 or later. Even a state that has applied no commands needs one, to record the
    // revisions and session ids that must not be reused.
    const slot = Math.max(start.slot, 1) as Slot;
    const handle = { slot, leaderBallot, promised, cluster, configuration, configurationSlot };
    await storage.writeSnapshot(
      { ...handle, leaderChanges: 0, epochs: [], checksum: state.checksum },
      asyncChunks(state),
    );
    return { cluster, memberId };
  } finally {
    await storage.close();
  }
}

/**
 * Deletes the files of an interrupted attempt. Throws `SYNOD_ERR_DIRECTORY_LOCKED` while another process writes the
 * directory.
 */
async function removeRemains(fileSystem: FileSystem, directory: string): Promise<void> {
  await fileSystem.makeDirectory(directory);
  await locked(fileSystem, directory, async () => {
    for (const name of [WAL_DIRECTORY, SNAPSHOT_DIRECTORY]) await emptySubdirectory(fileSystem, directory, name);
    const names = (await fileSystem.list(directory)).filter(
      (name) => isMemberFile(name) && !name.startsWith(LOCK_FILE),
    );
    for (const name of names) await fileSystem.remove(join(directory, name));
  });
}

async function* asyncChunks(state: ReplicatedState): AsyncGenerator<Uint8Array> {
  yield* state.snapshot().chunks();
}
