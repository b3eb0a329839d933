import { isDeepStrictEqual } from "node:util";
import type { ArchiveReport, Archiving, LogPage } from "../../api/archiving.ts";
import type { ArchiveStatus, Status } from "../../engine/cluster/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { BootstrapRecord } from "../../engine/storage/interface.ts";
import { type ArchiveWatermark, MAX_ARCHIVES, NO_WATERMARK } from "../../store/archive-table.ts";
import { digestOfRules } from "../../api/backup-format.ts";
import { encodeCommand } from "../../store/commands.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Position } from "../../store/position.ts";
import { BackupRules } from "./backup-rules.ts";
import type { DiskGauge } from "./disk-gauge.ts";
import { LogTail } from "./log-tail.ts";
import type { ServiceParts } from "./member-service.ts";

/** How many seconds the log is kept after it was archived, because a second archiver may be a little behind. */
const KEPT_WATERMARKS = 3;
/** A disk needs this much free space, and room for a snapshot, to keep any log for an archiver. */
const SPARE_BYTES = 128 * 1024 * 1024;

type WallClock = { wallMs(): number };

/** A member's side of archiving. It serves the log, keeps it for a while, and knows what is not archived yet. */
export class ArchiveService implements Archiving {
  readonly rules: BackupRules;
  readonly #member: StoreMember;
  readonly #record: BootstrapRecord;
  readonly #parts: ServiceParts;
  readonly #disk: DiskGauge;
  readonly #clock: WallClock;
  readonly #tail: LogTail;
  #needed: readonly (readonly number[])[] = [];

  constructor(member: StoreMember, record: BootstrapRecord, parts: ServiceParts, disk: DiskGauge, clock: WallClock) {
    this.rules = new BackupRules(parts);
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
    const rules = digestOfRules(this.rules.forLog());
    const watermarks = this.#table.watermarks.map(({ name, timelineNumber, slot }) => ({ name, timelineNumber, slot }));
    return { ...read, cluster: this.#record.cluster, askedMs, usersSlot: this.#table.usersSlot, watermarks, rules };
  }

  /**
   * Stores an archiver's progress in the replicated state. If two reports about one archive race, one has no effect,
   * which is harmless because archivers repeat their reports.
   */
  async report(report: ArchiveReport | null): Promise<{ leaderMs: number }> {
    await this.#ask((done) => this.#member.read(done));
    const old = this.#table.watermarks.find(({ name }) => name === report?.name);
    const watermark = report === null ? NO_WATERMARK : this.#watermarkFor(report, old);
    if (report?.askTime || !isDeepStrictEqual({ ...watermark, sinceMs: old?.sinceMs }, old)) {
      const command = encodeCommand({
        type: "setArchiveWatermark",
        watermark: { ...watermark, version: this.#table.version + 1 },
      });
      await this.#ask((done) => this.#member.writes.submit(command, done));
    }
    return { leaderMs: this.#member.state.loggedAtMs };
  }

  #watermarkFor(report: ArchiveReport, old = NO_WATERMARK): ArchiveWatermark {
    if (old === NO_WATERMARK && this.#table.watermarks.length >= MAX_ARCHIVES)
      throw new SynodError(
        "SYNOD_ERR_BAD_REQUEST",
        `The cluster already knows ${MAX_ARCHIVES} archives. Run "synod backup forget" to drop those that have ended.`,
      );
    const { archived, askTime: _askTime, ...fields } = report;
    const watermark = { ...old, ...fields, ...archived };
    if (watermark.slot > this.#member.appliedSlot || watermark.revision > this.#member.state.revision)
      throw new SynodError("SYNOD_ERR_FUTURE_REVISION", "The report is ahead of this cluster. Nothing was changed.");
    return watermark;
  }

  /** The archive fields of the status. They are left out while this member's state may be stale. */
  status(): Pick<Status, "archive" | "archives"> {
    if (this.#member.status.refusal !== null) return {};
    const archives = this.#table.watermarks.map((watermark) => this.#statusOf(watermark));
    archives.sort((a, b) => severityOf(b) - severityOf(a));
    return { archive: archives[0] ?? this.#statusOf(NO_WATERMARK), archives };
  }

  #statusOf(watermark: ArchiveWatermark): ArchiveStatus {
    const ageMs = this.#clock.wallMs() - (watermark.sinceMs || Date.parse(this.#record.origin.at));
    const unarchivedMs = this.#table.isComplete(watermark, this.#member.state.revision) ? 0 : Math.max(1, ageMs);
    const texts = {
      error: watermark.error || null,
      choose: watermark.choose || null,
      warning: watermark.warning || null,
    };
    return {
      name: watermark.name,
      expected: watermark !== NO_WATERMARK,
      unarchivedMs,
      revision: watermark.revision || null,
      ...texts,
    };
  }

  get #table() {
    return this.#member.state.archive;
  }

  #keepLog(): void {
    this.#needed = [this.#table.watermarks.map(({ neededAbove }) => neededAbove), ...this.#needed].slice(
      0,
      KEPT_WATERMARKS,
    );
    const hasRoom = this.#disk.freeBytes > SPARE_BYTES + this.#parts.storage.stats().snapshotBytes;
    this.#member.keepLogAbove(hasRoom ? this.#needed.flat() : []);
  }

  #ask(request: (done: (outcome: unknown) => void) => void): Promise<void> {
    return new Promise((resolve, reject) =>
      request((outcome) => (outcome instanceof SynodError ? reject(outcome) : resolve())),
    );
  }
}

/** Ranks archives, so that the status shows the worst first. An error outranks any delay, and a warning breaks ties. */
function severityOf({ error, choose, revision, unarchivedMs, warning }: ArchiveStatus): number {
  return (error || choose || revision === null ? 2 ** 48 : 0) + unarchivedMs + (warning ? 0.5 : 0);
}
