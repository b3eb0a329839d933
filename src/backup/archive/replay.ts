import type { LogEntry } from "../../api/archiving.ts";
import { STATE_VERSIONS } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { countBytes, type Narrator } from "../../base/text/progress.ts";
import { decodeEngineCommand, ENGINE_COMMANDS } from "../../engine/state/commands.ts";
import type { StoreState } from "../../store/store-state.ts";
import { type ReadBackup, readParts } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { type Catalog, timelineOf, intactFiles, relisting } from "./catalog.ts";
import { rangeWith, type ChosenPoint } from "./choose-point.ts";
import { orCorruption } from "./corruption.ts";
import { byBeginning, idOf, isBackup, isSegment, type ArchiveFile, requireOwnName, timeOf } from "./archive-file.ts";
import { commandsOf, prefetch } from "./log-segment.ts";

const RECLAIM_STEPS = 1_024;
/** How many full backups a restore tries as the starting point of its replay, newest first. */
const MAX_BASES = 2;

/**
 * An observer of each state in a replay. With one, the replay of a contiguous range starts at the last full backup
 * before `sinceMs`, or at the range's first full backup if none is that old.
 */
export interface Follower {
  readonly sinceMs: number;
  /** Called with the state of the full backup, and after each entry. */
  applied(state: StoreState): void;
}

type Goal = ChosenPoint & { readonly follower?: Follower | undefined };

/**
 * Reads a full backup, and applies the log after it. A corrupt file is only a warning if the point does not need it.
 * Throws `SYNOD_ERR_BAD_BACKUP`, `SYNOD_ERR_VERSION`, and any error from the store.
 */
export async function replay(catalog: Catalog, goal: Goal, narrator: Narrator): Promise<ReadBackup> {
  const { store } = catalog;
  const { timeline, revision, rules, leastSlot, lastSlot } = goal;
  const { state, facts } = await readBase(store, goal, narrator);
  goal.follower?.applied(state);
  const corruption = new Set<string>();
  await narrator.progress("replaying the log", (report) =>
    // After a new listing, the replay continues from the state that it has reached. If it started over, each attempt
    // could lose a file to the next merge.
    relisting(catalog, async (current) => {
      const files = intactFiles(timelineOf(current, timeline) ?? timeline).filter(({ slot }) => slot > state.slot);
      const ends = Map.groupBy(files, ({ slot }) => slot);
      const log = files.filter((file) => isSegment(file) && file.afterSlot < lastSlot).sort(byBeginning);
      for (const { file, read } of prefetch(store, log)) {
        if (file.afterSlot > state.slot) return;
        const entries = await orCorruption(store, file, read);
        if (typeof entries === "string") corruption.add(entries);
        else if (apply(state, file, entries, goal, ends) === "done") return;
        report(`${state.revision - facts.revision} of ${revision - facts.revision} revisions`);
      }
    }),
  );
  if (state.revision < revision || state.slot < leastSlot)
    throw failed(
      `${[...corruption].join(" ") || "A segment is gone."} The archive can restore revision ${state.revision}.`,
    );
  for (const message of corruption) narrator.warn(`${message} The restore does not need it.`);
  const { slot, checksum, counts, loggedAtMs } = state;
  const takenAt = loggedAtMs === 0 ? facts.takenAt : timeOf({ latestMs: loggedAtMs });
  return {
    state,
    facts: { ...facts, slot, revision, checksum, loggedAtMs, keys: counts.keys, takenAt, rules },
    // Identify the state by timeline and revision, so that members that restore the same point get the same digest even
    // if the archive has grown in between.
    digest: `${idOf(timeline)}-${revision}`,
  };
}

/** Reads one full backup into memory. Throws `SYNOD_ERR_BAD_BACKUP`, and any error from the store. */
export async function readStored(store: BackupStore, name: string, { progress }: Narrator): Promise<ReadBackup> {
  const backup = await progress("reading the backup", (report) =>
    store.read(name, (parts) => readParts(countBytes(parts, report))),
  );
  requireOwnName(name, backup);
  return backup;
}

async function readBase(
  store: BackupStore,
  { timeline, lastSlot, revision, follower }: Goal,
  narrator: Narrator,
): Promise<ReadBackup> {
  const { files = [] } = rangeWith(timeline, { slot: lastSlot }) ?? {};
  const bases = files.filter((file) => isBackup(file) && file.slot <= lastSlot && file.revision <= revision);
  const corruption: string[] = [];
  const earlier = bases.filter(({ latestMs }) => latestMs < (follower?.sinceMs ?? Infinity));
  for (const base of earlier.length > 0 ? earlier.slice(-MAX_BASES).reverse() : bases.slice(0, MAX_BASES)) {
    const backup = await orCorruption(store, base, readStored(store, base.name, narrator));
    if (typeof backup !== "string") {
      for (const message of corruption) narrator.warn(`${message} An older backup and the log replace it.`);
      return backup;
    }
    corruption.push(backup);
  }
  throw failed(corruption.join(" "));
}

/**
 * Applies the entries of one log segment, up to the goal. After each entry, the state's checksum must match the one
 * that a member recorded, and that of every file which ends at this slot.
 */
function apply(
  state: StoreState,
  source: ArchiveFile,
  entries: readonly LogEntry[],
  goal: Goal,
  ends: ReadonlyMap<number, readonly ArchiveFile[]>,
): "done" | "more" {
  for (const entry of entries.filter(({ slot }) => slot > state.slot)) {
    const isBeyond = entry.revision > goal.revision;
    if (entry.slot > goal.lastSlot || (isBeyond && state.revision === goal.revision)) return "done";
    const commands = commandsOf(entry);
    const version = laterVersion(commands);
    if (version !== null && state.revision === goal.revision && state.slot >= goal.leastSlot) return "done";
    if (version !== null) throw unknownVersion(version, state.revision);
    state.applySlot(entry.slot, commands, isBeyond ? goal.revision : Infinity);
    goal.follower?.applied(state);
    while (state.reclaim(RECLAIM_STEPS));
    if (isBeyond) return "done";
    if (entry.checksum !== state.checksum)
      throw failed(`${source.name} contradicts the files before slot ${entry.slot}.`);
    const other = ends.get(entry.slot)?.find(({ checksum }) => checksum !== state.checksum);
    if (other !== undefined) throw failed(`${other.name} contradicts ${source.name}.`);
  }
  return "more";
}

/**
 * The state version that these commands upgrade to, if this release does not know it. That can happen because a cluster
 * upgrades once its members are ready, and cannot ask the readers of its archive.
 */
function laterVersion(commands: readonly Uint8Array[]): number | null {
  for (const bytes of commands) {
    const command = bytes[0] === ENGINE_COMMANDS.upgradeStateVersion.code ? decodeEngineCommand(bytes) : null;
    if (command?.type === "upgradeStateVersion" && command.version > STATE_VERSIONS.newest) return command.version;
  }
  return null;
}

function unknownVersion(version: number, revision: number): SynodError {
  return new SynodError(
    "SYNOD_ERR_VERSION",
    `After revision ${revision}, the archive has state version ${version}, which this release does not know. Nothing was changed. Use the release that wrote it.`,
  );
}

function failed(why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `${why} Nothing was changed.`);
}
