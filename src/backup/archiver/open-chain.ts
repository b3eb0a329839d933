import type { ArchiveReport, LogPage } from "../../api/archiving.ts";
import type { BackupStore } from "../files/backup-store.ts";
import type { ChainEnd } from "../archive/catalog.ts";
import type { Piece } from "../archive/piece.ts";
import { digestOfRules } from "../../api/backup-format.ts";
import { addSegment, type SegmentEntry } from "../archive/segment.ts";
import type { Position } from "../../store/position.ts";
import { continues } from "./members.ts";

/** The archiver reads no further page while this much waits for the archive. */
const FULL_BYTES = 16 * 1024 * 1024;
/** Renewals and the passing of time change no key. They wait for the next write, or until they have this size. */
const QUIET_BYTES = 1024 * 1024;
/** The objects around an entry. */
const ENTRY_BYTES = 64;

/** The unbroken run of pieces that an archiver extends, and the entries that wait to be added. */
export class OpenChain {
  readonly cluster: string;
  readonly branch: number;
  /** The newest full backup, with the digest of its access rules. Null while nothing can be restored. */
  backup: (Piece & { readonly rules: string }) | null = null;
  /** The segments since that backup. */
  log = { bytes: 0, segments: 0 };
  /** The name of the last segment that this process has stored. */
  lastSegment: string | null = null;
  /** The end of the last segment. */
  stored: Position;
  /** The last page, and when it arrived. */
  #page: Omit<LogPage, "entries">;
  #pageMs = 0;
  /** No waiting write is older than this, by the archiver's clock. */
  #oldestMs = Infinity;
  #waiting: SegmentEntry[] = [];
  #waitingBytes = 0;
  /** No write that is unread, or not stored, is older than this. */
  readonly #sinceMs = { read: 0, stored: 0 };
  /** Where the archive had ended when it last could be restored. */
  #earlierSlot: number;
  /** Whether the cluster's record of the archive no longer holds. After a mere gap, it does. */
  #disowned: boolean;

  /** `page` is the cluster's answer to the end that was `found` in the archive. */
  constructor(found: ChainEnd | null, page: LogPage) {
    const forked = found !== null && page.outcome === "forked";
    const resumes = found !== null && continues(page, page.cluster);
    this.cluster = page.cluster;
    this.branch = (found?.branch ?? 1) + (forked ? 1 : 0);
    this.stored = resumes ? found.end : page.to;
    this.#page = page;
    this.#disowned = found === null || forked;
    this.#earlierSlot = this.#disowned ? 0 : found?.backup ? found.end.slot : (page.marks[0]?.slot ?? 0);
    if (resumes) this.compare(found, found.end.slot);
    this.take(page);
    if (!resumes) this.#sinceMs.stored = page.askedMs;
  }

  /** The position after the last entry that was read. */
  get end(): Position {
    return this.#page.to;
  }

  get rules(): string {
    return this.#page.rules;
  }

  get archivedSlot(): number {
    return this.backup === null ? this.#earlierSlot : this.stored.slot;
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
    if (page.to.revision > this.stored.revision) {
      const ageMs = page.askedMs - (this.#sinceMs.read || page.askedMs);
      this.#oldestMs = Math.min(this.#oldestMs, Date.now() - ageMs);
    }
    this.#page = page;
    if (entries.length > 0) this.#pageMs = Date.now();
    if (page.outcome !== "partial") this.#sinceMs.read = page.askedMs;
  }

  /**
   * Stores the waiting entries as one segment. They keep waiting if that fails. While there is room, they also wait for
   * the first full backup, because a restore would miss it.
   */
  async flush(store: BackupStore): Promise<void> {
    if (this.#waiting.length === 0 || (this.backup === null && !this.isFull)) return;
    const { cluster, branch, stored: from, end: to } = this;
    const stamp = { atMs: this.#pageMs, lateMs: Math.max(0, Math.round(this.#pageMs - this.#oldestMs)) };
    const piece = await addSegment(store, { cluster, branch, from, to, ...stamp, entries: this.#waiting });
    this.stored = to;
    this.lastSegment = piece.name;
    this.log = { bytes: this.log.bytes + piece.bytes, segments: this.log.segments + 1 };
    this.#sinceMs.stored = this.#sinceMs.read;
    this.#oldestMs = Infinity;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /** Adopts what a listing has `found`. The archive must reach `slot`, or else it has lost a piece. */
  compare(found: ChainEnd | null, slot: number): void {
    this.lastSegment = null;
    if (found?.backup && found.branch === this.branch && found.end.slot >= slot) {
      this.backup = { ...found.backup, rules: digestOfRules(found.rules) };
      this.log = { bytes: found.logBytes, segments: found.segments };
    } else if (this.backup !== null) {
      this.backup = null;
      this.#earlierSlot = slot;
      this.#disowned = true;
    }
  }

  /** Segments count as archived only once a full backup leads to them. */
  get progress(): Omit<ArchiveReport, "name"> {
    const { backup, stored } = this;
    const neededAbove = stored.slot;
    if (backup === null)
      return {
        neededAbove,
        ...(this.#disowned && { archived: { branch: this.branch, slot: 0, revision: 0, sinceMs: 0 } }),
      };
    const { slot, revision } = backup.slot > stored.slot ? backup : stored;
    return { neededAbove, archived: { branch: this.branch, slot, revision, sinceMs: this.#sinceMs.stored } };
  }
}
