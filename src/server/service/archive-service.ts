import { isDeepStrictEqual } from "node:util";
import type { ArchiveReport, Archiving, LogPage } from "../../api/archiving.ts";
import type { ArchiveStatus } from "../../api/cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { type ArchiveMark, NO_MARK } from "../../store/archive-table.ts";
import { digestOfRules } from "../../api/backup-format.ts";
import { encodeCommand } from "../../store/commands.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Position } from "../../store/position.ts";
import type { DiskGauge } from "./disk-gauge.ts";
import { LogTail } from "./log-tail.ts";
import type { ServiceParts } from "./member-service.ts";

/** A working archiver has reported a write by then. Members also agree on the time of a write within this. */
const OVERDUE_MS = 3_000;
/** The log stays for the marks of this many seconds, because a second archiver may be a little behind the first. */
const KEPT_MARKS = 3;
/** A disk needs this much free space, and room for a snapshot, to keep any log for an archiver. */
const SPARE_BYTES = 128 * 1024 * 1024;

/** A member's side of archiving. It serves the log, keeps it for a while, and knows what is not archived yet. */
export class ArchiveService implements Archiving {
  readonly #member: StoreMember;
  readonly #record: BootstrapRecord;
  readonly #parts: ServiceParts;
  readonly #disk: DiskGauge;
  readonly #tail: LogTail;
  /** When this member last saw that everything was archived, and the state at that time. */
  #complete = { revision: 0, usersSlot: 0, atMs: 0 };
  #needed: readonly number[] = [];

  constructor(member: StoreMember, record: BootstrapRecord, parts: ServiceParts, disk: DiskGauge) {
    this.#member = member;
    this.#record = record;
    this.#parts = parts;
    this.#disk = disk;
    this.#tail = new LogTail(member);
    this.#keepLog();
    member.listen({
      everySecond: () => {
        this.#keepLog();
        this.#noteTime();
      },
    });
  }

  async readLog(after: Position | null): Promise<LogPage> {
    const askedMs = Date.now();
    await this.#ask((done) => this.#member.read(done));
    const read = await this.#tail.read(after);
    if (this.#member.refusal !== null) throw this.#member.refusal;
    const rules = digestOfRules(this.#parts.accessRules());
    return {
      ...read,
      cluster: this.#record.cluster,
      askedMs,
      unarchivedMs: this.status()?.unarchivedMs ?? 0,
      usersSlot: this.#written.usersSlot,
      archivedSlot: this.#mark.slot,
      rules,
    };
  }

  /** If two reports race, one has no effect. Archivers repeat theirs. */
  async report(report: ArchiveReport | null): Promise<void> {
    await this.#ask((done) => this.#member.read(done));
    const old = this.#mark;
    const mark = report === null ? { ...NO_MARK, version: old.version } : this.#markFor(report);
    if (!isDeepStrictEqual({ ...mark, sinceMs: old.sinceMs }, old))
      await this.#ask((done) => this.#member.write(commandFor(mark), done));
  }

  #markFor({ archived, ...report }: ArchiveReport): ArchiveMark {
    const old = this.#mark;
    const { slot, revision, sinceMs } = archived ?? old;
    if (slot > this.#member.appliedSlot || revision > this.#written.revision)
      throw new SynodError("SYNOD_ERR_FUTURE_REVISION", "The report is ahead of this cluster. Nothing was changed.");
    const known = Math.max(sinceMs, slot >= old.slot ? old.sinceMs : 0);
    return { ...old, ...report, expected: true, slot, revision, sinceMs: Math.min(known, Date.now()) };
  }

  /** Undefined while this member's state may be an old one. */
  status(): ArchiveStatus | undefined {
    if (this.#member.refusal !== null) return undefined;
    const { expected, revision, error } = this.#mark;
    const unarchivedMs = this.#isArchived(this.#written) ? 0 : Math.max(1, Date.now() - this.#sinceMs);
    return { expected, unarchivedMs, revision: revision || null, error: error || null };
  }

  get #mark(): ArchiveMark {
    return this.#member.state.archive.mark;
  }

  get #written(): { readonly revision: number; readonly usersSlot: number } {
    const { revision, archive } = this.#member.state;
    return { revision, usersSlot: archive.usersSlot };
  }

  /** An empty store has revision 1. */
  #isArchived({ revision, usersSlot } = this.#written): boolean {
    return revision <= Math.max(1, this.#mark.revision) && usersSlot <= this.#mark.slot;
  }

  get #sinceMs(): number {
    const seenMs = this.#isArchived(this.#complete) ? this.#complete.atMs : 0;
    return Math.max(seenMs, this.#mark.sinceMs || Date.parse(this.#record.origin.at));
  }

  /**
   * After a quiet spell, the mark is much older than the next write, and only running members know better. If no
   * archiver takes that write, the leader puts its time into the mark, so that it survives restarts.
   */
  #noteTime(): void {
    if (this.#isArchived(this.#written)) {
      if (this.#member.health().ready) this.#complete = { ...this.#written, atMs: Date.now() };
      return;
    }
    const [mark, sinceMs] = [this.#mark, this.#sinceMs];
    if (mark.expected && this.#member.mayPropose && Math.min(sinceMs - mark.sinceMs, Date.now() - sinceMs) > OVERDUE_MS)
      this.#member.writeAsLeader(commandFor({ ...mark, sinceMs }), () => {});
  }

  #keepLog(): void {
    const { expected, neededAbove } = this.#mark;
    this.#needed = expected ? [neededAbove, ...this.#needed].slice(0, KEPT_MARKS) : [];
    const hasRoom = this.#disk.freeBytes > SPARE_BYTES + this.#parts.storage.stats().snapshotBytes;
    this.#member.keepLogAbove(hasRoom ? this.#needed : []);
  }

  #ask(request: (done: (outcome: unknown) => void) => void): Promise<void> {
    return new Promise((resolve, reject) =>
      request((outcome) => (outcome instanceof SynodError ? reject(outcome) : resolve())),
    );
  }
}

function commandFor(mark: ArchiveMark): Uint8Array {
  return encodeCommand({ type: "markArchive", mark: { ...mark, version: mark.version + 1 } });
}
