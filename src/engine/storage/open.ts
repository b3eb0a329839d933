import { bound } from "../../base/codec/bound.ts";
import { DEFAULT_SEGMENT_BYTES } from "../../base/defaults.ts";
import type { Timers } from "../../base/time/clock.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import { isNoSpace } from "./errors.ts";
import { fenceError, fenceOf, saveFence, readFence } from "./directory/fence-file.ts";
import { finishSwap } from "./directory/directory-swap.ts";
import { DirectoryStorage } from "./directory-storage.ts";
import {
  isMemberFile,
  join,
  LOCK_FILE,
  WAL_DIRECTORY,
  segmentName,
  segmentNumbers,
  SNAPSHOT_DIRECTORY,
  snapshotSlots,
  TEMPORARY_SUFFIX,
} from "./directory/directory-layout.ts";
import { loadBootstrap } from "./directory/bootstrap-file.ts";
import { drawMemberId, loadIdentity, requireKnownFormat } from "./directory/identity-file.ts";
import { readProgress } from "./directory/progress-file.ts";
import type { FileSystem, KeptLog, Storage, StorageListener } from "./interface.ts";
import { WalWriter } from "./wal/wal-writer.ts";
import { type WalEvidence, recoverWal } from "./recovery/recover-wal.ts";
import { SegmentList } from "./wal/segment-list.ts";
import { SnapshotStore } from "./snapshots/snapshot-store.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { MachineIdentity } from "../state-machine.ts";
import { shellWord } from "../../base/text/printable.ts";
import { STORE_IDENTITY } from "../../base/codec/formats.ts";

export interface StorageOptions {
  /** Size of a WAL segment in bytes. A batch that is larger gets a larger segment. Default 8 MiB. */
  readonly segmentBytes?: number;
  /** Maximum bytes of records in a batch; a larger record gets a batch of its own. Default 1 MiB. */
  readonly maxBatchBytes?: number;
  readonly timers?: Timers;
  /** Creates the member id of a new directory; 128 random bits by default. */
  readonly drawMemberId?: () => MemberId;
}

export interface OpenStorage {
  readonly fileSystem: FileSystem;
  /** The data directory; created if it does not exist. */
  readonly directory: string;
  /** A directory that belongs to a member with a different name is refused with `SYNOD_ERR_BAD_REQUEST`. */
  readonly memberName: string;
  /** The state machine that owns the data. Default: the store. */
  readonly machine?: MachineIdentity;
  readonly listener: StorageListener;
  readonly options?: StorageOptions;
}

const MAX_BATCH_BYTES = bound("walBatchBytes", 1024 * 1024);
const DEFAULTS = { segmentBytes: DEFAULT_SEGMENT_BYTES, endMarkerAfterMs: 50, timers: systemClock };

/**
 * Opens the data directory of a member, or creates it. When this resolves, everything that was read is durable, and the
 * WAL continues in a new segment. Throws:
 *
 * - `SYNOD_ERR_DIRECTORY_LOCKED` while another process uses the directory
 * - `SYNOD_ERR_VERSION` when the directory has another format, or a state version that this release does not know
 * - `SYNOD_ERR_OTHER_MACHINE` when the directory holds the data of another state machine
 * - `SYNOD_ERR_CORRUPT` when data that was once durable is corrupt in every read, and `SYNOD_ERR_FENCED` on every later
 *   attempt
 * - `SYNOD_ERR_NO_SPACE` when the disk has no space for a WAL segment
 * - `SYNOD_ERR_DISK` for all other disk errors
 */
export async function openStorage(open: OpenStorage): Promise<Storage> {
  try {
    await open.fileSystem.makeDirectory(open.directory);
    const unlock = await open.fileSystem.lock(join(open.directory, LOCK_FILE));
    try {
      return await openUnlessFenced(open, unlock);
    } catch (error) {
      await unlock();
      throw error;
    }
  } catch (error) {
    throw asSynodError(error, open.directory);
  }
}

/**
 * Opens the directory unless it has a fence file, and writes one if the data is corrupt. So a member with corrupt data
 * never votes again, even if the next start reads valid data (rule 14, corrupt disk).
 */
async function openUnlessFenced(open: OpenStorage, unlock: () => Promise<void>): Promise<Storage> {
  const { fileSystem, directory } = open;
  try {
    await requireKnownFormat(fileSystem, directory, open.machine);
    await finishSwap(fileSystem, directory);
  } catch (error) {
    // Rethrow, unless the error is corruption and the directory already has a fence file. That earlier fence is
    // reported below instead, because a `forked` one protects the directory from deletion.
    if (fenceOf(error) === null || (await readFence(fileSystem, directory)) === null) throw error;
  }
  const earlier = await readFence(fileSystem, directory);
  if (earlier !== null) throw fenceError(earlier);
  try {
    return await openLocked(open, unlock);
  } catch (error) {
    const fence = fenceOf(error);
    // Write the fence file, which bars the member from voting. If that fails, the next start finds the corruption
    // again.
    if (fence !== null) await saveFence(fileSystem, directory, fence).catch(() => {});
    throw error;
  }
}

/** Opens or creates the contents of a directory that is already locked. */
async function openLocked(open: OpenStorage, unlock: () => Promise<void>): Promise<Storage> {
  const { fileSystem, directory, memberName } = open;
  for (const path of directoriesOf(directory)) await fileSystem.makeDirectory(path);
  await removeTemporaryFiles(fileSystem, directory);
  const bootstrap = await loadBootstrap(fileSystem, directory);
  const mayCreate = bootstrap === null && (await isUnused(fileSystem, directory));
  const owner = await loadIdentity(
    fileSystem,
    directory,
    memberName,
    open.machine ?? STORE_IDENTITY,
    mayCreate ? (open.options?.drawMemberId ?? drawMemberId) : null,
  );
  for (const path of directoriesOf(directory)) await fileSystem.syncDirectory(path);
  const saved = await readProgress(fileSystem, directory);
  const progress = saved?.id === owner.identity.id ? saved : null;
  const snapshots = await SnapshotStore.open(fileSystem, directory);
  try {
    const kept = progress?.keptLog?.through === snapshots.newest?.slot ? progress?.keptLog : undefined;
    const evidence = { snapshot: snapshots.newest, bootstrapped: bootstrap !== null, watermark: progress?.batch ?? 0 };
    const { wal, state, aboveSnapshot, segments } = await openWal(open, snapshots, owner.identity.id, evidence, kept);
    await snapshots.removeOlder();
    if (snapshots.newest !== null) await segments.truncate(snapshots.newest.slot, wal.syncedSegment);
    return new DirectoryStorage({
      fileSystem,
      directory,
      owner,
      bootstrap,
      state,
      wal,
      segments,
      snapshots,
      aboveSnapshot,
      progress,
      unlock,
    });
  } catch (error) {
    await snapshots.close();
    throw error;
  }
}

async function openWal(
  open: OpenStorage,
  snapshots: SnapshotStore,
  memberId: MemberId,
  evidence: WalEvidence,
  kept?: KeptLog,
) {
  const { fileSystem, listener } = open;
  const directory = join(open.directory, WAL_DIRECTORY);
  const recover = (more = {}) => recoverWal({ fileSystem, directory, memberId }, { ...evidence, ...more });
  // If the older WAL that was kept for peers is corrupt, recover again without it. This member does not need it itself.
  const recovered = await (kept ? recover({ keptAbove: kept.above }).catch(() => recover()) : recover());
  const segments = new SegmentList(fileSystem, directory, recovered.segments);
  segments.keptAbove = kept?.above ?? Infinity;
  const { summary, synced, nextSequence, nextRecord, nextSegment, state, aboveSnapshot } = recovered;
  const wal = new WalWriter({
    ...DEFAULTS,
    maxBatchBytes: MAX_BATCH_BYTES.value,
    ...open.options,
    fileSystem,
    directory,
    memberId,
    listener,
    summary,
    segments,
    synced,
    nextSequence,
    nextRecord,
    nextSegment,
    snapshotSlot: () => snapshots.newest?.slot ?? (0 as Slot),
  });
  try {
    // Delete the unused segments before opening a new one, which may need their space on a full disk.
    for (const segment of recovered.unopened) await fileSystem.remove(join(directory, segmentName(segment)));
    await wal.begin(recovered.carried);
    for (const segment of recovered.superseded) await fileSystem.remove(join(directory, segmentName(segment)));
  } catch (error) {
    await wal.close();
    throw error;
  }
  if (kept && segments.holds(kept.above + 1, kept.through))
    return { wal, state: { ...state, keptAbove: kept.above }, aboveSnapshot, segments };
  segments.keptAbove = Infinity;
  return { wal, state, aboveSnapshot, segments };
}

/** Whether the directory has no data, so that a new member may be created in it. */
async function isUnused(fileSystem: FileSystem, directory: string): Promise<boolean> {
  const wal = await fileSystem.list(join(directory, WAL_DIRECTORY));
  const snapshots = await fileSystem.list(join(directory, SNAPSHOT_DIRECTORY));
  return segmentNumbers(wal).length === 0 && snapshotSlots(snapshots).length === 0;
}

async function removeTemporaryFiles(fileSystem: FileSystem, directory: string): Promise<void> {
  const names = await fileSystem.list(directory);
  for (const name of await fileSystem.list(join(directory, SNAPSHOT_DIRECTORY)))
    names.push(join(SNAPSHOT_DIRECTORY, name));
  for (const name of names)
    if (name.endsWith(TEMPORARY_SUFFIX) && isMemberFile(name)) await fileSystem.remove(join(directory, name));
}

function directoriesOf(directory: string): readonly string[] {
  return [directory, join(directory, WAL_DIRECTORY), join(directory, SNAPSHOT_DIRECTORY)];
}

/** Converts operating system errors, which have a code. Anything else is a bug and is returned unchanged. */
function asSynodError(error: unknown, directory: string): unknown {
  if (error instanceof SynodError || !(error instanceof Error) || !("code" in error)) return error;
  if (isNoSpace(error)) return new SynodError("SYNOD_ERR_NO_SPACE", `${error.message}: no space for a new WAL segment`);
  const cause = String(error.code);
  const message = NOT_WRITABLE.has(cause) ? notWritable(directory, error.message) : error.message;
  return new SynodError("SYNOD_ERR_DISK", message, { cause });
}

const NOT_WRITABLE: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);

function notWritable(directory: string, reason: string): string {
  const user = process.geteuid?.();
  const who = user === undefined ? "This user" : `The user with id ${user}`;
  const chown = `mkdir -p ${shellWord(directory)} && chown -R ${user ?? "USER"} ${shellWord(directory)}`;
  const cure = `Run synod as another user, or let this one own all files in it (as root: ${chown}) and enter its parents.`;
  return `${who} cannot write to the data directory ${directory}. ${cure} If it should hold data already, check first that its volume is mounted. The reason: ${reason}`;
}
