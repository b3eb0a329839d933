import { SynodError } from "../../../base/errors/synod-error.ts";
import type { MachineIdentity, StateMachine } from "../../state-machine.ts";
import type { ReplicatedState } from "../../state/replicated-state.ts";
import { Applier } from "../apply/applier.ts";
import { restoreState } from "../apply/restore-state.ts";
import type { Slot } from "../../../paxos/ids.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import { encodeValue } from "../../../paxos/value.ts";
import { isCorruption, reread } from "../../storage/errors.ts";
import { loadBootstrap } from "../../storage/directory/bootstrap-file.ts";
import { type Fence, readFence } from "../../storage/directory/fence-file.ts";
import {
  BOOTSTRAP_FILE,
  IDENTITY_FILE,
  join,
  WAL_DIRECTORY,
  PROGRESS_FILE,
  SNAPSHOT_DIRECTORY,
  snapshotName,
  snapshotSlots,
  SWAP_FILE,
} from "../../storage/directory/directory-layout.ts";
import { readIdentity } from "../../storage/directory/identity-file.ts";
import { bootstrappedAt } from "../../storage/directory/origin.ts";
import { readProgress } from "../../storage/directory/progress-file.ts";
import type { BootstrapRecord, FileSystem, Identity } from "../../storage/interface.ts";
import { type WalDirectory, readRun } from "../../storage/wal/read-entries.ts";
import { readWal } from "../../storage/recovery/recover-wal.ts";
import { type SalvagedWal, salvageWal } from "../../storage/recovery/salvage-wal.ts";
import { SnapshotFile } from "../../storage/snapshots/snapshot-file.ts";

/** The contents of a data directory, with every entry of its WAL applied. */
export interface DirectoryContents<S extends ReplicatedState = ReplicatedState> {
  readonly path: string;
  readonly identity: Identity;
  readonly bootstrap: BootstrapRecord;
  readonly state: S;
  readonly handle: Omit<SnapshotHandle, "promised">;
  /** The highest round that the member is known to have promised. */
  readonly round: number;
  /** Every slot up to here is known to be chosen. */
  readonly knownChosen: Slot;
  /** The slots whose entries are lost from the data directory. They were applied as no-ops. */
  readonly missing: readonly Slot[];
  readonly fence: Fence | null;
  /** A description of each corruption that was found. Empty if the files are intact. */
  readonly corruption: readonly string[];
  /** Whether records of the WAL may be lost. A slot may then also hold a value that a lost record had replaced. */
  readonly walCorrupt: boolean;
}

interface Reading {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly corruption: string[];
}

/**
 * Reads all that is intact in a directory, even in a fenced one. It takes no lock and changes nothing. Throws
 * `SYNOD_ERR_NOT_BOOTSTRAPPED`, `SYNOD_ERR_VERSION`, or `SYNOD_ERR_CORRUPT` if too little is left.
 */
export async function readDirectory<S extends ReplicatedState>(
  fileSystem: FileSystem,
  directory: string,
  machine: StateMachine<S>,
): Promise<DirectoryContents<S>> {
  const reading: Reading = { fileSystem, directory, corruption: [] };
  const { identity, record, watermark } = await readDocuments(reading, machine);
  const fence = await unlessCorrupt(reading, readFence(fileSystem, directory));
  const { state, snapshot, newestSlot } = await readSnapshot(reading, machine);
  const bootstrap = record ?? standInRecord(reading, snapshot?.cluster ?? watermark?.cluster ?? null);
  const wal = { fileSystem, directory: join(directory, WAL_DIRECTORY), memberId: identity.id };
  const intact = await unlessCorrupt(
    reading,
    readWal(wal, { snapshot, bootstrapped: true, watermark: watermark?.batch ?? 0 }),
  );
  const { segments, summary, heldSlot, snapshotSlot } = await salvageWal(wal);
  const [base, lostSlot] = [snapshot?.slot ?? 0, Math.max(newestSlot, snapshotSlot)];
  if (lostSlot > base && segments.find(base + 1, base + 1) === null)
    throw beyondSalvage(reading, `The snapshot of slot ${lostSlot} is lost, and the WAL before it is gone`);
  if (intact === null && snapshot === null && segments.highestSlot === 0)
    throw beyondSalvage(reading, "Neither a snapshot nor an entry of the WAL is left");
  const applier = new Applier({ nowMs: () => 0 }, { state, snapshot, bootstrap });
  const missing = await applyAll(applier, { ...wal, segments }, Math.max(heldSlot, summary.chosenThrough, lostSlot));
  const round = Math.max(summary.promised.round, applier.leaderBallot.round);
  const found = { missing, fence, corruption: reading.corruption, walCorrupt: intact === null };
  return {
    path: directory,
    identity,
    bootstrap,
    state,
    handle: applier.handle(),
    round,
    knownChosen: Math.max(base, summary.chosenThrough) as Slot,
    ...found,
  };
}

/** Throws `SYNOD_ERR_NOT_BOOTSTRAPPED` if the directory is missing, or no member has written to it. */
export async function requireMemberData(fileSystem: FileSystem, directory: string): Promise<void> {
  const exists = (name: string) =>
    fileSystem.readFile(join(directory, name)).then(
      (bytes) => bytes !== null,
      () => true,
    );
  for (const name of [IDENTITY_FILE, BOOTSTRAP_FILE, PROGRESS_FILE, SWAP_FILE]) if (await exists(name)) return;
  throw noMemberData(directory);
}

function noMemberData(directory: string): SynodError {
  return new SynodError("SYNOD_ERR_NOT_BOOTSTRAPPED", `There is no member data in ${directory}. Nothing was changed.`);
}

async function readDocuments(reading: Reading, machine: MachineIdentity) {
  const { fileSystem, directory, corruption } = reading;
  const owner = await unlessCorrupt(reading, readIdentity(fileSystem, directory, machine));
  const record = await unlessCorrupt(reading, loadBootstrap(fileSystem, directory));
  const progress = await readProgress(fileSystem, directory);
  const identity = owner?.identity ?? (progress === null ? null : { name: progress.name, id: progress.id });
  if (identity !== null) return { identity, record, watermark: progress?.id === identity.id ? progress : null };
  if (record !== null || corruption.length > 0) throw beyondSalvage(reading, "No file says which member this is");
  throw noMemberData(directory);
}

/**
 * Builds a substitute for a lost bootstrap record. The members are then known only if the snapshot or the WAL names
 * them.
 */
function standInRecord(reading: Reading, cluster: string | null): BootstrapRecord {
  const { directory, corruption } = reading;
  if (cluster === null && corruption.length > 0) throw beyondSalvage(reading, "No file says which cluster this is");
  if (cluster === null)
    throw new SynodError(
      "SYNOD_ERR_NOT_BOOTSTRAPPED",
      `The member in ${directory} does not belong to a cluster, so there is nothing to recover.`,
    );
  corruption.push("the bootstrap record is lost, so the old cluster may have members that are not named here");
  return {
    cluster,
    origin: bootstrappedAt(0),
    configuration: { voters: [], learners: [], removed: [] },
    configurationSlot: 0 as Slot,
  };
}

/** Restores the newest snapshot that is intact, apart from single flipped bits. */
async function readSnapshot<S extends ReplicatedState>(reading: Reading, machine: StateMachine<S>) {
  const directory = join(reading.directory, SNAPSHOT_DIRECTORY);
  const slots = snapshotSlots((await unlessCorrupt(reading, reading.fileSystem.list(directory))) ?? []);
  const newestSlot = slots.at(-1) ?? 0;
  for (const slot of slots.toReversed()) {
    const path = join(directory, snapshotName(slot));
    const restore = async (salvage: boolean) => {
      const file = await SnapshotFile.open(reading.fileSystem, path, slot, { salvage });
      const state = await restoreState({ openSnapshot: async () => file.reader() }, machine).finally(() =>
        file.release(),
      );
      if (salvage) reading.corruption.push(`${path} has flipped bits, which were corrected with its checksums`);
      return { state, snapshot: file.handle, newestSlot };
    };
    const restored = (await unlessCorrupt(reading, restore(false))) ?? (await unlessCorrupt(reading, restore(true)));
    if (restored !== null) return restored;
  }
  return { state: machine.create(), snapshot: null, newestSlot };
}

/**
 * Applies every entry, and returns the slots that it had to skip.
 *
 * Entries that were accepted but are not known to be chosen are kept: their writes may have been acknowledged. A new
 * leader with no other acceptor to ask would propose them too.
 */
async function applyAll(applier: Applier, wal: WalDirectory & Pick<SalvagedWal, "segments">, last: number) {
  const missing: Slot[] = [];
  while (applier.slot < last) {
    const run = wal.segments.find(applier.slot + 1, last);
    if (run === null) missing.push((applier.slot + 1) as Slot);
    // Try the read more often than usual, because these entries were valid a moment ago, and may be the last copy.
    const values = run && (await reread(() => readRun(wal, run, Infinity), 5));
    applier.pushValues(values ?? [encodeValue({ kind: "noop" })]);
    while (applier.run());
  }
  return missing;
}

function unlessCorrupt<T>({ corruption }: Reading, read: Promise<T>): Promise<T | null> {
  return read.catch((error: unknown) => {
    if (!isCorruption(error)) throw error;
    if (!corruption.includes(error.message)) corruption.push(error.message);
    return null;
  });
}

function beyondSalvage({ directory, corruption }: Reading, why: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_CORRUPT",
    [
      `${directory} cannot be salvaged`,
      why,
      ...corruption,
      "Nothing was changed. Use the directory of another member, or restore a backup.",
    ].join(". "),
  );
}
