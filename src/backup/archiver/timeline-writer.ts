import type { ArchiveReport, LogEntry, LogPage } from "../../api/archiving.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Position } from "../../store/position.ts";
import { type Timeline, newestFiles } from "../archive/catalog.ts";
import { rangeWith } from "../archive/choose-point.ts";
import { isBackup, isSegment, type ArchiveFile } from "../archive/archive-file.ts";
import { addSegment } from "../archive/log-segment.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { continues, type ArchiverClient } from "./archiver-client.ts";

/** The archiver stops reading the cluster's log while this many bytes of entries wait to be uploaded. */
const FULL_BYTES = 16 * 1024 * 1024;
/**
 * Entries that change no key, such as lease renewals, are uploaded with the next write, or once they have this size.
 */
const QUIET_BYTES = 1024 * 1024;
/** The estimated memory of a waiting entry, besides its value. */
const ENTRY_BYTES = 64;

interface Opening {
  readonly store: BackupStore;
  readonly members: Pick<ArchiverClient, "read">;
  /** The archive's name in reports to the cluster. */
  readonly name: string;
  readonly say: (line: string) => void;
}

/**
 * Finds the timeline to append to: the one whose last state the cluster has passed through. If no member has kept
 * enough log to tell, the timeline that was last reported to the cluster continues after a gap. Otherwise a new
 * timeline begins. `now` is any recent page of the log.
 */
export async function openTimeline({ store, members, name, say }: Opening, now: LogPage): Promise<TimelineWriter> {
  const { cluster } = now;
  // `stage` is called only to create the archive's directory if it is missing.
  await store.stage("");
  const top = await store.list();
  const numbers = [...top.keys()].flatMap((file) => Number(file.match(`^${cluster}\\.(\\d{1,6})-`)?.[1]) || []);
  const highest = Math.max(0, ...numbers);
  const watermark = now.watermarks.find((each) => each.name === name);
  const reported = watermark?.timelineNumber || highest;
  let gap: { readonly end: ArchiveFile; readonly page: LogPage } | undefined;
  for (const timelineNumber of new Set([reported, ...numbers.sort((a, b) => b - a)])) {
    const files = await newestFiles(store, top, { cluster, timelineNumber });
    const end = files.at(-1);
    if (end === undefined) continue;
    const page = await members.read({ cluster, end });
    if (page.cluster !== cluster) throw new SynodError("SYNOD_ERR_OTHER_CLUSTER");
    if (continues(page, cluster)) {
      // A full backup can be ahead of the last log segment. Continue from the segment if possible, because the
      // revisions between the two could otherwise not be restored.
      const logged = files.findLast(isSegment) ?? files.at(-2) ?? end;
      const earlier = logged.slot < end.slot && (await members.read({ cluster, end: logged }));
      const [from, next] = earlier && continues(earlier, cluster) ? [logged, earlier] : [end, page];
      return new TimelineWriter(
        timelineNumber,
        next,
        Math.min(watermark?.slot ?? 0, end.slot),
        from,
        files.findLast(isBackup),
      );
    }
    if (page.outcome === "gap" && timelineNumber === reported) gap = { end, page };
  }
  if (gap !== undefined) {
    say(`The archive has a gap after revision ${gap.end.revision}, because no member has kept that log.`);
    return new TimelineWriter(reported, gap.page, gap.end.slot);
  }
  if (highest > 0) say(`The cluster went back in time, or has a copy. Its new timeline is ${cluster}.${highest + 1}.`);
  return new TimelineWriter(highest + 1, now, 0);
}

/** Appends log segments to a timeline, without a gap, and buffers the entries that wait for their upload. */
export class TimelineWriter {
  readonly cluster: string;
  readonly timelineNumber: number;
  /** The timeline's newest full backup. Null while no full backup allows restoring the newest archived entries. */
  backup: ArchiveFile | null;
  /** The position at the end of the last stored log segment. */
  stored: Position;
  /**
   * The full backup that made this timeline restorable. `progress` reports its position until the stored log segments
   * pass it.
   */
  #base: ArchiveFile | undefined;
  #page: Omit<LogPage, "entries">;
  #waiting: LogEntry[] = [];
  #waitingBytes = 0;
  /** Lower bounds for the time of the oldest write that is not yet read, and of the oldest that is not yet stored. */
  readonly #sinceMs = { read: 0, stored: 0 };
  /**
   * The last slot known to be restorable. `archivedSlot` falls back on it until a listing confirms the newer segments.
   */
  #earlierSlot: number;
  /** Whether a listing of the whole archive has shown an unbroken log from `backup` to the timeline's end. */
  #isConfirmed = false;
  /**
   * Whether to tell the cluster that nothing is archived, which resets its watermark, for example because files were
   * lost. A mere gap in the archived log needs no reset.
   */
  #disowned: boolean;

  /** `page` is the log after the file `from`. Without `from`, the writer begins at the end of the page. */
  constructor(timelineNumber: number, page: LogPage, earlierSlot: number, from?: ArchiveFile, backup?: ArchiveFile) {
    this.cluster = page.cluster;
    this.timelineNumber = timelineNumber;
    this.backup = backup ?? null;
    this.stored = from ?? page.to;
    this.#page = page;
    this.#earlierSlot = earlierSlot;
    this.#disowned = this.backup === null && (earlierSlot === 0 || from !== undefined);
    this.take(page);
    if (from === undefined) this.#sinceMs.stored = page.askedMs;
  }

  /** The position after the last entry that was read. */
  get end(): Position {
    return this.#page.to;
  }

  get rules(): string {
    return this.#page.rules;
  }

  get archivedSlot(): number {
    return this.#isConfirmed ? this.stored.slot : this.#earlierSlot;
  }

  get isFull(): boolean {
    return this.#waitingBytes >= FULL_BYTES;
  }

  get isDue(): boolean {
    const { revision, slot } = this.stored;
    return this.end.revision > revision || this.#page.usersSlot > slot || this.#waitingBytes >= QUIET_BYTES;
  }

  take({ entries, ...page }: LogPage): void {
    for (const entry of entries) {
      this.#waiting.push(entry);
      this.#waitingBytes += entry.value.length + ENTRY_BYTES;
    }
    this.#page = page;
    if (page.outcome !== "partial") this.#sinceMs.read = page.askedMs;
  }

  /**
   * Stores the waiting entries as one log segment. They keep waiting if that fails. Until the buffer is full, they also
   * wait for the first full backup, because no restore can use a segment without one.
   */
  async flush(store: BackupStore): Promise<void> {
    if (this.#waiting.length === 0 || (this.backup === null && !this.isFull)) return;
    const { cluster, timelineNumber, backup, stored } = this;
    const place = { cluster, timelineNumber, afterSlot: stored.slot, backupSlot: backup?.slot ?? this.#earlierSlot };
    this.stored = await addSegment(store, { ...place, entries: this.#waiting });
    this.#sinceMs.stored = this.#sinceMs.read;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /**
   * Updates `backup` from a listing of the archive. It becomes null unless the timeline reaches `slot`, and has an
   * unbroken log from its newest full backup to its end.
   */
  compare(timeline: Timeline | undefined, slot: number): void {
    const backup = timeline?.files.findLast(isBackup);
    const isSound =
      timeline && backup && timeline.end.slot >= slot && rangeWith(timeline, timeline.end)?.files.includes(backup);
    if (!isSound && this.backup !== null) this.#disowned = true;
    this.#earlierSlot = this.archivedSlot;
    if (this.backup === null) this.#base = backup;
    this.backup = isSound ? backup : null;
    this.#isConfirmed = this.backup !== null;
  }

  /** Reports nothing as archived until the next `compare`, so that the cluster's alert fires. The log is still stored. */
  disown(): void {
    [this.#earlierSlot, this.#isConfirmed, this.#disowned] = [this.archivedSlot, false, true];
  }

  /** The progress to report to the cluster. Log segments count as archived only once a full backup leads to them. */
  get progress(): Pick<ArchiveReport, "neededAbove" | "archived"> {
    const { backup, stored, timelineNumber } = this;
    const neededAbove = stored.slot;
    if (backup === null || !this.#isConfirmed)
      return { neededAbove, ...(this.#disowned && { archived: { timelineNumber, slot: 0, revision: 0, sinceMs: 0 } }) };
    const { slot, revision } = this.#base && this.#base.slot > stored.slot ? this.#base : stored;
    return { neededAbove, archived: { timelineNumber, slot, revision, sinceMs: this.#sinceMs.stored } };
  }
}
