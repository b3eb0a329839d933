import { digestOfRules } from "../../api/backup-format.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { count } from "../../base/text/printable.ts";
import { SILENT } from "../../base/text/progress.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { Timeline } from "../archive/catalog.ts";
import { backupName, logBytesOf } from "../archive/archive-file.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { saveChecked } from "../restore/save-and-check.ts";
import type { CheckedBackup } from "../restore/verify-backup.ts";
import type { checkInChild } from "./check-in-child.ts";
import type { ArchiverClient } from "./archiver-client.ts";
import type { TimelineWriter } from "./timeline-writer.ts";
import { makeScratch, removeScratch } from "./scratch-directory.ts";

/**
 * Bounds the log that a restore must replay. A full backup is due after `ms`, or once the log exceeds both `bytes` and
 * `backups` times the size of the last one.
 */
const MAX_LOG = { bytes: 1024 * 1024 * 1024, backups: 2, ms: 24 * 3_600_000 };
/**
 * The back-off between full backups. An archiver that cannot keep up misses part of the log again and again, and needs
 * a new full backup each time.
 */
const SPACING = { firstMs: 1_000, mostMs: 5 * 60_000 };
/**
 * The back-off after a failed full backup. It is longer for a large one, so that retries take about 2 MB a second from
 * a member.
 */
const RETRY = { firstMs: 1_000, mostMs: 30_000 };
const RETRY_BYTES_PER_MS = 2_000;

export interface ArchiveOptions {
  /** The archive's location: a directory or an s3:// URL. */
  readonly archive: string;
  readonly store: BackupStore;
  /** The archive's name in reports to the cluster. */
  readonly name: string;
  readonly members: Pick<ArchiverClient, "read" | "backup" | "report">;
  readonly retentionMs: number;
  /** Nobody gave a retention, so a longer one that the archive has recorded counts. */
  readonly hasDefaultRetention?: boolean;
  readonly scratch?: string | undefined;
  readonly check: typeof checkInChild;
  readonly clock: Clock;
  readonly say: (line: string) => void;
}

/**
 * Why the timeline needs a full backup now, or null. A backup's age is measured by the timestamps in the archived log,
 * so that two archivers agree. But the log in a full archive stops growing, and only a newer backup lets it expire. In
 * that case the caller passes the archiver's time as `stuckAtMs`.
 */
export function backupReason(
  { backup, rules }: Pick<TimelineWriter, "backup" | "rules">,
  timeline: Timeline | undefined,
  retentionMs: number,
  stuckAtMs?: number,
): string | null {
  if (backup === null || timeline === undefined) return "the log needs one to begin from";
  const { facts, files, end } = timeline;
  if (digestOfRules(facts?.rules) !== rules) return "the access rules have changed";
  const logBytes = logBytesOf(files.slice(files.lastIndexOf(backup)));
  if (logBytes >= Math.max(MAX_LOG.bytes, MAX_LOG.backups * backup.bytes)) return "the log has grown";
  const everyMs = Math.min(MAX_LOG.ms, retentionMs / 2);
  if (stuckAtMs !== undefined && stuckAtMs - backup.savedMs >= everyMs) return "the log has no room";
  const isOld = Math.abs(end.latestMs - backup.latestMs) >= everyMs;
  return isOld && end.revision > backup.revision ? "the last one is old" : null;
}

/** Takes full backups, at a pace that the members can bear. */
export class FullBackups {
  /** The back-off after a failed step. */
  readonly retry = { ...RETRY };
  readonly #options: ArchiveOptions;
  readonly #signal: AbortSignal;
  #inARow = 0;
  #notBeforeMs = 0;

  constructor(options: ArchiveOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  /** Takes a full backup if `fault` or `backupReason` gives a reason, after the back-off. Returns whether it did. */
  async takeIfDue(writer: TimelineWriter, timeline: Timeline | undefined, isStuck: boolean, fault = "") {
    const { retentionMs, say, clock } = this.#options;
    const reason = fault || backupReason(writer, timeline, retentionMs, isStuck ? clock.wallMs() : undefined);
    if (reason === null || clock.nowMs() < this.#notBeforeMs) return false;
    say(`Taking a full backup, because ${reason}.`);
    const isRoutine = !fault && writer.backup !== null && digestOfRules(timeline?.facts?.rules) === writer.rules;
    await this.take(writer);
    this.#inARow = isRoutine || clock.nowMs() - this.#notBeforeMs > SPACING.mostMs ? 1 : this.#inARow + 1;
    this.#notBeforeMs = clock.nowMs() + backOffMs(SPACING, this.#inARow, 0);
    return true;
  }

  async take(writer: TimelineWriter): Promise<void> {
    const { store, say, members, name, clock } = this.#options;
    // `askTime` adds an entry to the log, so that two backups of an idle cluster have different slots. A failure is
    // ignored, because a cluster that cannot write still needs its backup.
    await members.report(writer.cluster, { name, askTime: true }).catch(() => {});
    const about = { timelineNumber: writer.timelineNumber, afterSlot: writer.archivedSlot, bytes: 0 };
    const scratch = await makeScratch(this.#options.scratch);
    const { facts } = await saveChecked(
      {
        parts: this.#download(about),
        store,
        scratch,
        check: (file, directory) => this.#check(writer, file, directory),
        nameFor: (checked) => backupName(checked, { ...about, savedMs: Math.max(0, Math.round(clock.wallMs())) }),
        nameHasDigest: true,
      },
      SILENT.progress,
    ).finally(() => removeScratch(scratch));
    say(`Saved and checked a full backup with ${count(facts.keys, "key")} at revision ${facts.revision}.`);
  }

  async *#download(received: { bytes: number }): AsyncGenerator<Uint8Array> {
    for await (const part of this.#options.members.backup(this.#signal)) {
      received.bytes += part.length;
      this.retry.mostMs = Math.max(RETRY.mostMs, received.bytes / RETRY_BYTES_PER_MS);
      yield part;
    }
  }

  /**
   * Verifies a new full backup. Throws if the cluster was replaced or rolled back just before it, because the backup
   * then does not belong in this timeline.
   */
  async #check(writer: TimelineWriter, file: string, scratch: string): Promise<CheckedBackup> {
    const checked = await this.#options.check(file, scratch, this.#signal);
    const { cluster, outcome } = await this.#options.members.read(writer);
    if (checked.facts.cluster === writer.cluster && cluster === writer.cluster && outcome !== "forked") return checked;
    throw new SynodError("SYNOD_ERR_OTHER_CLUSTER", "The cluster changed during a full backup, which was discarded.");
  }
}
