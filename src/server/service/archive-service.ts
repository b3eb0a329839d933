import { isDeepStrictEqual } from "node:util";
import type { ArchiveReport, Archiving, LogPage } from "../../api/archiving.ts";
import type { ArchiveStatus, Status } from "../../engine/cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { type ArchiveMark, MAX_ARCHIVES, NO_MARK } from "../../store/archive-table.ts";
import { digestOfRules } from "../../api/backup-format.ts";
import { encodeCommand } from "../../store/commands.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Position } from "../../store/position.ts";
import type { DiskGauge } from "./disk-gauge.ts";
import { LogTail } from "./log-tail.ts";
import type { ServiceParts } from "./member-service.ts";

/** The log stays for the marks of this many seconds, because a second archiver may be a little behind the first. */
const KEPT_MARKS = 3;
/** A disk needs this much free space, and room for a snapshot, to keep any log for an archiver. */
const SPARE_BYTES = 128 * 1024 * 1024;

type WallClock = { wallMs(): number };

/** A member's side of archiving. It serves the log, keeps it for a while, and knows what is not archived yet. */
export class ArchiveService implements Archiving {
  readonly #member: StoreMember;
  readonly #record: BootstrapRecord;
  readonly #parts: ServiceParts;
  readonly #disk: DiskGauge;
  readonly #clock: WallClock;
  readonly #tail: LogTail;
  #needed: readonly (readonly number[])[] = [];

  constructor(member: StoreMember, record: BootstrapRecord, parts: ServiceParts, disk: DiskGauge, clock: WallClock) {
    this.#member = member;
    this.#record = record;
    this.#parts = parts;
    this.#disk = disk;
    this.#clock = clock;
    this.#tail = new LogTail(member);
    this.#keepLog();
    member.listen({ everySecond: () => this.#keepLog() });
  }

  async readLog(after: Position | null): Promise<LogPage> {
    const askedMs = this.#clock.wallMs();
    await this.#ask((done) => this.#member.read(done));
    const read = await this.#tail.read(after);
    if (this.#member.status.refusal !== null) throw this.#member.status.refusal;
    const rules = digestOfRules(this.#parts.accessRules());
    const marks = this.#table.marks.map(({ name, timelineNumber, slot }) => ({ name, timelineNumber, slot }));
    return { ...read, cluster: this.#record.cluster, askedMs, usersSlot: this.#table.usersSlot, marks, rules };
  }

  /** If two reports about one archive race, one has no effect. Archivers repeat theirs. */
  async report(report: ArchiveReport | null): Promise<{ leaderMs: number }> {
    await this.#ask((done) => this.#member.read(done));
    const old = this.#table.marks.find(({ name }) => name === report?.name);
    const mark = report === null ? NO_MARK : this.#markFor(report, old);
    if (report?.askTime || !isDeepStrictEqual({ ...mark, sinceMs: old?.sinceMs }, old)) {
      const command = encodeCommand({ type: "markArchive", mark: { ...mark, version: this.#table.version + 1 } });
      await this.#ask((done) => this.#member.writes.submit(command, done));
    }
    return { leaderMs: this.#member.state.loggedAtMs };
  }

  #markFor(report: ArchiveReport, old = NO_MARK): ArchiveMark {
    if (old === NO_MARK && this.#table.marks.length >= MAX_ARCHIVES)
      throw new SynodError(
        "SYNOD_ERR_BAD_REQUEST",
        `The cluster already knows ${MAX_ARCHIVES} archives. Run "synod backup forget" to drop those that have ended.`,
      );
    const { archived, askTime: _askTime, ...fields } = report;
    const mark = { ...old, ...fields, ...archived };
    if (mark.slot > this.#member.appliedSlot || mark.revision > this.#member.state.revision)
      throw new SynodError("SYNOD_ERR_FUTURE_REVISION", "The report is ahead of this cluster. Nothing was changed.");
    return mark;
  }

  /** Has no fields while this member's state may be an old one. */
  status(): Pick<Status, "archive" | "archives"> {
    if (this.#member.status.refusal !== null) return {};
    const archives = this.#table.marks.map((mark) => this.#statusOf(mark));
    archives.sort((a, b) => severityOf(b) - severityOf(a));
    return { archive: archives[0] ?? this.#statusOf(NO_MARK), archives };
  }

  #statusOf(mark: ArchiveMark): ArchiveStatus {
    const ageMs = this.#clock.wallMs() - (mark.sinceMs || Date.parse(this.#record.origin.at));
    const unarchivedMs = this.#table.isComplete(mark, this.#member.state.revision) ? 0 : Math.max(1, ageMs);
    const texts = { error: mark.error || null, choose: mark.choose || null, warning: mark.warning || null };
    return { name: mark.name, expected: mark !== NO_MARK, unarchivedMs, revision: mark.revision || null, ...texts };
  }

  get #table() {
    return this.#member.state.archive;
  }

  #keepLog(): void {
    this.#needed = [this.#table.marks.map(({ neededAbove }) => neededAbove), ...this.#needed].slice(0, KEPT_MARKS);
    const hasRoom = this.#disk.freeBytes > SPARE_BYTES + this.#parts.storage.stats().snapshotBytes;
    this.#member.keepLogAbove(hasRoom ? this.#needed.flat() : []);
  }

  #ask(request: (done: (outcome: unknown) => void) => void): Promise<void> {
    return new Promise((resolve, reject) =>
      request((outcome) => (outcome instanceof SynodError ? reject(outcome) : resolve())),
    );
  }
}

/** A fault counts for more than any delay, and a warning for less. */
function severityOf({ error, choose, revision, unarchivedMs, warning }: ArchiveStatus): number {
  return (error || choose || revision === null ? 2 ** 48 : 0) + unarchivedMs + (warning ? 0.5 : 0);
}
