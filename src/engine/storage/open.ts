import { bound } from "../../base/codec/bound.ts";
import { DEFAULT_SEGMENT_BYTES } from "../../base/defaults.ts";
import type { Timers } from "../../base/time/clock.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId, Slot } from "../../paxos/ids.ts";
import { isNoSpace } from "./errors.ts";
import { fenceError, fenceOf, saveFence, readFence } from "./folder/fence-file.ts";
import { finishSwap } from "./folder/folder-swap.ts";
import { FolderStorage } from "./folder-storage.ts";
import {
  isMemberFile,
  join,
  LOCK_FILE,
  LOG_FOLDER,
  segmentName,
  segmentNumbers,
  SNAPSHOT_FOLDER,
  snapshotSlots,
  TEMPORARY_SUFFIX,
} from "./folder/folder-layout.ts";
import { loadBootstrap } from "./folder/bootstrap-file.ts";
import { drawMemberId, loadIdentity, requireKnownFormat } from "./folder/identity-file.ts";
import { readProgress } from "./folder/progress-file.ts";
import type { FileSystem, Storage, StorageListener } from "./interface.ts";
import { LogWriter } from "./log/log-writer.ts";
import { type LogEvidence, recoverLog } from "./recovery/recover-log.ts";
import { SegmentList } from "./log/segment-list.ts";
import { SnapshotStore } from "./snapshots/snapshot-store.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import type { MachineIdentity } from "../state-machine.ts";
import { STORE_IDENTITY } from "../../base/codec/formats.ts";

export interface StorageOptions {
  /** Size of a log segment in bytes. A batch that is larger gets a larger segment. Default 8 MiB. */
  readonly segmentBytes?: number;
  /** Maximum bytes of records in a batch; a larger record gets a batch of its own. Default 1 MiB. */
  readonly maxBatchBytes?: number;
  /**
   * How long the log must be idle, in milliseconds, before it writes a mark: an empty batch which proves that the last
   * one was synced. At most 100 (rule 14, corrupt disk); default 50.
   */
  readonly markAfterMs?: number;
  readonly timers?: Timers;
  /** Creates the member id of a new folder; 128 random bits by default. */
  readonly drawMemberId?: () => MemberId;
}

export interface OpenStorage {
  readonly fileSystem: FileSystem;
  /** The data folder; created if it does not exist. */
  readonly folder: string;
  /** A folder that belongs to a member with a different name is refused with `SYNOD_ERR_BAD_REQUEST`. */
  readonly memberName: string;
  /** The state machine that owns the data. Default: the store. */
  readonly machine?: MachineIdentity;
  readonly listener: StorageListener;
  readonly options?: StorageOptions;
}

const MAX_BATCH_BYTES = bound("logBatchBytes", 1024 * 1024);
const DEFAULTS = { segmentBytes: DEFAULT_SEGMENT_BYTES, markAfterMs: 50, timers: systemClock };

/**
 * Opens the data folder of a member, or creates it. When this resolves, everything that was read is durable, and the
 * log continues in a new segment. Throws:
 *
 * - `SYNOD_ERR_FOLDER_LOCKED` while another process uses the folder
 * - `SYNOD_ERR_VERSION` when the folder has another format, or a state version that this release does not know
 * - `SYNOD_ERR_OTHER_MACHINE` when the folder holds the data of another state machine
 * - `SYNOD_ERR_CORRUPT` when data that was once durable is damaged in every read, and `SYNOD_ERR_FENCED` on every later
 *   attempt
 * - `SYNOD_ERR_NO_SPACE` when the disk has no space for a log segment
 * - `SYNOD_ERR_DISK` for all other disk errors
 */
export async function openStorage(open: OpenStorage): Promise<Storage> {
  try {
    await open.fileSystem.makeFolder(open.folder);
    const unlock = await open.fileSystem.lock(join(open.folder, LOCK_FILE));
    try {
      return await openUnlessFenced(open, unlock);
    } catch (error) {
      await unlock();
      throw error;
    }
  } catch (error) {
    throw asSynodError(error, open.folder);
  }
}

/** A member with damaged data never votes again, even if the next start reads valid data (rule 14, corrupt disk). */
async function openUnlessFenced(open: OpenStorage, unlock: () => Promise<void>): Promise<Storage> {
  const { fileSystem, folder } = open;
  try {
    await requireKnownFormat(fileSystem, folder, open.machine);
    await finishSwap(fileSystem, folder);
  } catch (error) {
    // New damage must not hide an earlier fence, which may keep the folder.
    if (fenceOf(error) === null || (await readFence(fileSystem, folder)) === null) throw error;
  }
  const earlier = await readFence(fileSystem, folder);
  if (earlier !== null) throw fenceError(earlier);
  try {
    return await openLocked(open, unlock);
  } catch (error) {
    const fence = fenceOf(error);
    // If the fence cannot be written, the next start finds the damage again.
    if (fence !== null) await saveFence(fileSystem, folder, fence).catch(() => {});
    throw error;
  }
}

/** Opens or creates the contents of a folder that is already locked. */
async function openLocked(open: OpenStorage, unlock: () => Promise<void>): Promise<Storage> {
  const { fileSystem, folder, memberName } = open;
  for (const path of foldersOf(folder)) await fileSystem.makeFolder(path);
  await removeTemporaryFiles(fileSystem, folder);
  const bootstrap = await loadBootstrap(fileSystem, folder);
  const mayCreate = bootstrap === null && (await isUnused(fileSystem, folder));
  const owner = await loadIdentity(
    fileSystem,
    folder,
    memberName,
    open.machine ?? STORE_IDENTITY,
    mayCreate ? (open.options?.drawMemberId ?? drawMemberId) : null,
  );
  for (const path of foldersOf(folder)) await fileSystem.syncFolder(path);
  const saved = await readProgress(fileSystem, folder);
  const progress = saved?.id === owner.identity.id ? saved : null;
  const snapshots = await SnapshotStore.open(fileSystem, folder);
  try {
    const { log, state, aboveSnapshot, segments } = await openLog(open, snapshots, owner.identity.id, {
      snapshot: snapshots.newest,
      bootstrapped: bootstrap !== null,
      mark: progress?.batch ?? 0,
    });
    await snapshots.removeOlder();
    if (snapshots.newest !== null) await segments.truncate(snapshots.newest.slot, log.syncedSegment);
    return new FolderStorage({
      fileSystem,
      folder,
      owner,
      bootstrap,
      state,
      log,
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

async function openLog(open: OpenStorage, snapshots: SnapshotStore, memberId: MemberId, evidence: LogEvidence) {
  const { fileSystem, listener } = open;
  const folder = join(open.folder, LOG_FOLDER);
  const recovered = await recoverLog({ fileSystem, folder, memberId }, evidence);
  const segments = new SegmentList(fileSystem, folder, recovered.segments);
  const { summary, synced, nextSequence, nextRecord, nextSegment, state, aboveSnapshot } = recovered;
  const log = new LogWriter({
    ...DEFAULTS,
    maxBatchBytes: MAX_BATCH_BYTES.value,
    ...open.options,
    fileSystem,
    folder,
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
    // Delete these first: on a full disk the new segment may need their space.
    for (const segment of recovered.unopened) await fileSystem.remove(join(folder, segmentName(segment)));
    await log.begin(recovered.carried);
    for (const segment of recovered.superseded) await fileSystem.remove(join(folder, segmentName(segment)));
  } catch (error) {
    await log.close();
    throw error;
  }
  return { log, state, aboveSnapshot, segments };
}

/** Whether the folder has no data, so that a new member may be created in it. */
async function isUnused(fileSystem: FileSystem, folder: string): Promise<boolean> {
  const log = await fileSystem.list(join(folder, LOG_FOLDER));
  const snapshots = await fileSystem.list(join(folder, SNAPSHOT_FOLDER));
  return segmentNumbers(log).length === 0 && snapshotSlots(snapshots).length === 0;
}

async function removeTemporaryFiles(fileSystem: FileSystem, folder: string): Promise<void> {
  const names = await fileSystem.list(folder);
  for (const name of await fileSystem.list(join(folder, SNAPSHOT_FOLDER))) names.push(join(SNAPSHOT_FOLDER, name));
  for (const name of names)
    if (name.endsWith(TEMPORARY_SUFFIX) && isMemberFile(name)) await fileSystem.remove(join(folder, name));
}

function foldersOf(folder: string): readonly string[] {
  return [folder, join(folder, LOG_FOLDER), join(folder, SNAPSHOT_FOLDER)];
}

/** Converts operating system errors, which have a code. Anything else is a bug and is returned unchanged. */
function asSynodError(error: unknown, folder: string): unknown {
  if (error instanceof SynodError || !(error instanceof Error) || !("code" in error)) return error;
  if (isNoSpace(error)) return new SynodError("SYNOD_ERR_NO_SPACE", `${error.message}: no space for a new log segment`);
  const cause = String(error.code);
  const message = NOT_WRITABLE.has(cause) ? notWritable(folder, error.message) : error.message;
  return new SynodError("SYNOD_ERR_DISK", message, { cause });
}

const NOT_WRITABLE: ReadonlySet<string> = new Set(["EACCES", "EPERM"]);

function notWritable(folder: string, reason: string): string {
  const user = process.geteuid?.();
  const who = user === undefined ? "This user" : `The user with id ${user}`;
  return `${who} cannot write to the data folder ${folder}. Make that user its owner, or run synod as another user. The reason: ${reason}`;
}
