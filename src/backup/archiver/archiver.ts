import { type ArchiveReport, chooseAdvice, type LogPage, MAX_REPORTED_CHARS } from "../../api/archiving.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { count, shellWord } from "../../base/text/printable.ts";
import { orAborted, untilAborted } from "../../base/time/abort-signals.ts";
import { type BackOffBounds, backOffMs } from "../../base/time/back-off.ts";
import { atMost, pause } from "../../base/time/clock.ts";
import {
  type Catalog,
  type Timeline,
  timelineOf,
  intactFiles,
  newestFiles,
  problemsOf,
  readCatalog,
  relisting,
  unreadableIn,
} from "../archive/catalog.ts";
import { recordOutlived, standingOf } from "../archive/choose-timeline.ts";
import { Scrubber } from "../archive/corruption.ts";
import { mergeSegments } from "../archive/merge-segments.ts";
import { isBackup, LOG_DIRECTORY, type ArchiveFile } from "../archive/archive-file.ts";
import { oldBackups, prune } from "../archive/prune.ts";
import { recordedRetention, recordRetention } from "../archive/retention.ts";
import { type ArchiveOptions, FullBackups } from "./full-backups.ts";
import { continues } from "./archiver-client.ts";
import { type TimelineWriter, openTimeline } from "./timeline-writer.ts";
import { removeLeftovers } from "./scratch-directory.ts";

/**
 * How often a log segment is stored. We promise to archive a write within five seconds, which leaves four for an
 * election and an upload.
 */
const SEGMENT_MS = 1_000;
/** How often `save` and `report` check for work. */
const LOOK_MS = 200;
/**
 * How often the archiver resends an unchanged status report, because another archiver's report may have replaced it.
 */
const REPORT_MS = 10_000;
/**
 * The pause between two inspections of the archive. It grows with the number of log directories, because a bucket
 * charges for listing each.
 */
const INSPECT_MS = { least: 10_000, perDirectory: 1_000 };
/**
 * A failure is reported to the cluster once it has lasted this long, so an election is only logged. The archiver also
 * waits this long for its own cluster before it follows another one.
 */
const LASTING_MS = 3_000;
/** How long storing the last writes may take after SIGTERM. Kubernetes kills the process after 30 s. */
const STOP_MS = 15_000;
const QUICK_RETRY = { firstMs: 100, mostMs: 1_000 };
const SLOW_RETRY = { firstMs: 1_000, mostMs: 60_000 };

const COPY = "archive the log";
const SAVE = "keep a full backup";
const TIDY = "prune, merge and verify the archive";
/** The tasks whose errors are reported to the cluster. If several fail, the first in this list counts. */
const REPORTED = [COPY, SAVE, TIDY];

type Verdict = Pick<ArchiveReport, "choose" | "warning">;

/** A listing of the whole archive, and what to report about it. The next inspection is due at `untilMs`. */
interface Inspection {
  readonly writer: TimelineWriter;
  readonly catalog: Catalog;
  readonly verdict: Verdict;
  readonly untilMs: number;
}

/**
 * Copies a cluster's log to an archive. `run` repeats `copy`, `save`, `tidy` and `report` side by side, so that none of
 * them delays a segment.
 */
export class Archiver {
  readonly #options: ArchiveOptions;
  readonly #stop: AbortSignal;
  /** Ends the work that is under way. */
  readonly #abort = new AbortController();
  readonly #backups: FullBackups;
  readonly #scrubber = new Scrubber();
  /** The last error of each task that fails, and since when it does. */
  readonly #failures = new Map<string, { readonly text: string; readonly sinceMs: number }>();
  #cluster: string | null = null;
  #writer: TimelineWriter | null = null;
  #inspection: Inspection | null = null;
  #untidy: Inspection | null = null;
  /** While the end of the timeline is unreadable: the name of the full backup that was the newest when that began. */
  #unreadableFrom: string | undefined;
  /** When the log was last read, and when the last copy ended if it succeeded. */
  #readMs = 0;
  #copiedMs = 0;
  #reported = { text: "", atMs: 0 };

  constructor(options: ArchiveOptions, stop: AbortSignal) {
    this.#options = options;
    this.#stop = stop;
    this.#backups = new FullBackups(options, this.#abort.signal);
  }

  /** Retries every failure until it is stopped. It then stores the rest of the log, and throws if it cannot. */
  async run(): Promise<void> {
    const { scratch, clock } = this.#options;
    await removeLeftovers(scratch);
    const { signal } = this.#abort;
    const copying = this.#repeat(COPY, SEGMENT_MS, QUICK_RETRY, () => this.copy());
    const saving = this.#repeat(SAVE, LOOK_MS, this.#backups.retry, () => this.save());
    const reporting = this.#repeat("report to the cluster", LOOK_MS, QUICK_RETRY, () => this.report());
    void this.#repeat(TIDY, SEGMENT_MS, SLOW_RETRY, () => this.tidy());
    await untilAborted(this.#stop);
    const late = new SynodError("SYNOD_ERR_TIMEOUT", "The archiver stopped before it had stored the last writes.");
    const cancel = clock.schedule(STOP_MS, () => this.#abort.abort(late));
    try {
      await orAborted(
        copying.then(() => this.#finish(saving)),
        signal,
      );
      await orAborted(
        reporting.then(() => this.report()),
        signal,
      ).catch(() => {});
    } finally {
      cancel();
      this.#abort.abort();
      // Let the aborted `save` delete its temporary files, but do not wait for an upload that hangs.
      await atMost(clock, SEGMENT_MS, saving);
    }
  }

  async #finish(saving: Promise<void>): Promise<void> {
    while ((await this.copy()) === "behind" || this.#writer === null);
    const writer = this.#writer;
    await writer.flush(this.#options.store);
    // List the archive once more before exiting, to notice if somebody has just moved it and it needs a new full
    // backup.
    await this.#inspect(writer);
    if (writer.backup === null) await saving;
    if (writer !== this.#writer) return this.#finish(saving);
    if (writer.backup === null) await this.#backups.take(writer).then(() => this.#inspect(writer));
    await writer.flush(this.#options.store);
    this.#options.say(`Stopped. The archive reaches revision ${writer.progress.archived?.revision}.`);
  }

  /** Starts `step` every `everyMs`, at once if it is "behind", and after a growing pause if it fails. */
  async #repeat(task: string, everyMs: number, retry: BackOffBounds, step: () => Promise<unknown>): Promise<void> {
    const { say, clock } = this.#options;
    for (let failures = 0; !this.#stop.aborted;) {
      const startedMs = clock.nowMs();
      let pauseMs = 0;
      try {
        if ((await step()) !== "behind") pauseMs = Math.max(0, startedMs + everyMs - clock.nowMs());
        if (this.#failures.delete(task)) say(`Can ${task} again.`);
        failures = 0;
      } catch (error) {
        if (this.#stop.aborted) return;
        const text =
          error instanceof SynodError ? `${error.code}: ${error.message}` : `SYNOD_ERR_INTERNAL: ${String(error)}`;
        this.#failures.set(task, { text, sinceMs: this.#failures.get(task)?.sinceMs ?? clock.nowMs() });
        failures += 1;
        if (Number.isInteger(Math.log2(failures))) say(`Cannot ${task}, attempt ${failures}. ${text}`);
        pauseMs = backOffMs(retry, failures, clock.random());
      }
      await pause(clock, pauseMs, this.#stop);
    }
  }

  /**
   * Reads the log up to its end, or for one segment, and stores the entries. Entries that were read are stored even if
   * the cluster then stops answering.
   */
  async copy(): Promise<"behind" | "done"> {
    const { store, clock } = this.#options;
    const writer = this.#writer;
    const wasAway = clock.nowMs() - this.#copiedMs >= LASTING_MS;
    this.#copiedMs = -Infinity;
    const outcome = await (writer === null
      ? this.#open()
      : this.#read(writer, wasAway).finally(() => writer === this.#writer && writer.isDue && writer.flush(store)));
    this.#copiedMs = clock.nowMs();
    return outcome;
  }

  /**
   * Opens the writer at the end of the archive. Stores the first log segment at once rather than after `#inspect`,
   * which has to list every directory.
   */
  async #open(): Promise<"behind"> {
    const { members, archive, store, say } = this.#options;
    const now = await members.read();
    this.#cluster = now.cluster;
    const writer = await openTimeline(this.#options, now);
    say(`Archiving cluster ${writer.cluster} to ${archive}, after revision ${writer.stored.revision}.`);
    await Promise.resolve(writer.isDue && writer.flush(store)).finally(() => (this.#writer = writer));
    return "behind";
  }

  async #read(writer: TimelineWriter, wasAway: boolean): Promise<"behind" | "done"> {
    const { members, store, clock } = this.#options;
    for (const untilMs = clock.nowMs() + SEGMENT_MS; !writer.isFull && clock.nowMs() < untilMs; wasAway = false) {
      const page = await members.read(writer);
      if (!continues(page, writer.cluster)) return this.#close(writer, page);
      // While this archiver was not copying, another one may have stored entries that the cluster has since lost.
      if (wasAway) await this.#leaveIfForked(writer, (await newestFiles(store, await store.list(), writer)).at(-1));
      this.#readMs = clock.nowMs();
      writer.take(page);
      if (page.outcome === "complete") return writer === this.#writer ? "done" : "behind";
    }
    return "behind";
  }

  async #close(writer: TimelineWriter, { cluster }: LogPage): Promise<"behind"> {
    if (cluster !== writer.cluster && this.#options.clock.nowMs() - this.#readMs < LASTING_MS)
      throw new SynodError("SYNOD_ERR_OTHER_CLUSTER", `Only members of another cluster answer: ${cluster}.`);
    // Before leaving the timeline, upload the buffered entries, unless they are only a few lease renewals. Another
    // archiver may have stored different entries for these slots, and only writes are worth the risk of contradicting
    // it.
    if (writer.isDue) await writer.flush(this.#options.store);
    this.#writer = null;
    return "behind";
  }

  /**
   * Leaves the timeline if another archiver has extended it to a state, `end`, that this cluster never had. The
   * cluster's next entries then need a timeline of their own.
   */
  async #leaveIfForked(writer: TimelineWriter, end: ArchiveFile | undefined): Promise<void> {
    const { stored } = writer;
    if (end === undefined || end.slot < stored.slot || end.checksum === stored.checksum) return;
    if ((await this.#isForeign(end)) && writer === this.#writer) this.#writer = null;
  }

  /** Whether the cluster says that it never had the state at which this file ends. */
  async #isForeign(end: ArchiveFile): Promise<boolean> {
    const page = await this.#options.members.read({ cluster: end.cluster, end });
    return page.cluster === end.cluster && page.outcome === "forked";
  }

  /** Inspects the archive when that is due, and takes a full backup if the timeline needs one. */
  async save(): Promise<void> {
    const [writer, last] = [this.#writer, this.#inspection];
    if (writer === null) return;
    const isRecent = last?.writer === writer && this.#options.clock.nowMs() < last.untilMs && !this.#failures.has(SAVE);
    const { catalog } = isRecent ? last : await this.#inspect(writer, true);
    const isStuck = this.#failures.get(COPY)?.text.startsWith("SYNOD_ERR_NO_SPACE") === true;
    if (writer === this.#writer && (await this.#backups.takeIfDue(writer, timelineOf(catalog, writer), isStuck)))
      await this.#inspect(writer);
  }

  /** Throws if a file that a restore of the end needs is unreadable. With `mayRepair`, a repeat starts a full backup. */
  async #inspect(writer: TimelineWriter, mayRepair = false): Promise<Inspection> {
    const { store, say, clock, retentionMs } = this.#options;
    const { stored, backup } = writer;
    await store.stage("");
    const catalog = await readCatalog(store);
    const own = timelineOf(catalog, writer);
    await this.#leaveIfForked(writer, own?.end);
    const newest = own?.files.findLast(isBackup);
    const isFirstFailure = this.#unreadableFrom === undefined;
    const unreadable = own?.unreadable ?? (await this.#scrubber.unreadableAmong(store, own?.files ?? []));
    this.#unreadableFrom = unreadable === undefined ? undefined : (this.#unreadableFrom ?? newest?.name ?? "");
    if (unreadable !== undefined) {
      if (isFirstFailure) throw unreadable;
      writer.disown();
      // Store only one new backup. If that is unreadable too, the store is at fault, and more would only fill it.
      const isDue = mayRepair && writer === this.#writer && (newest?.name ?? "") === this.#unreadableFrom;
      if (!isDue || !(await this.#backups.takeIfDue(writer, own, false, "a restore needs an unreadable file")))
        throw unreadable;
      return this.#inspect(writer);
    }
    // Check that a newly seen full backup is this cluster's, because a copy of the cluster may write to the same
    // timeline.
    const isNew = newest && (newest.name !== backup?.name || this.#inspection?.writer !== writer);
    writer.compare(
      isNew && (await this.#isForeign(newest)) ? undefined : own,
      Math.max(stored.slot, backup?.slot ?? 0),
    );
    if (backup !== null && writer.backup === null)
      say("The archive has lost files, so its end needs a new full backup.");
    if (own !== undefined) await recordOutlived(catalog, own, () => this.#leaderMs(writer));
    const verdict = judge(catalog, own, this.#scrubber.warnings, this.#options);
    const { choose, warning } = this.#inspection?.verdict ?? {};
    if (verdict.choose && verdict.choose !== choose) say(chooseAdvice(verdict.choose));
    if (verdict.warning && verdict.warning !== warning) say(verdict.warning);
    const directories = catalog.names.filter((name) => LOG_DIRECTORY.test(name)).length;
    const pauseMs = Math.min(retentionMs / 4, Math.max(INSPECT_MS.least, directories * INSPECT_MS.perDirectory));
    return (this.#untidy = this.#inspection = { writer, catalog, verdict, untilMs: clock.nowMs() + pauseMs });
  }

  /**
   * Prunes, scrubs and merges, once after each inspection. Pruning comes first, because the others may need free space.
   */
  async tidy(): Promise<void> {
    const { store, hasDefaultRetention, say, clock } = this.#options;
    const inspection = this.#untidy;
    if (inspection?.writer !== this.#writer) return;
    const { writer } = inspection;
    const leaderMs = (): Promise<number> => this.#leaderMs(writer);
    await relisting(inspection.catalog, async (catalog) => {
      const own = timelineOf(catalog, writer);
      if (own === undefined) return;
      const retentionMs = retentionIn(catalog, this.#options);
      const deleted = await prune(catalog, own, { retentionMs, nowMs: clock.wallMs(), leaderMs });
      if (deleted > 0) say(`Deleted ${count(deleted, "expired file")}.`);
      if (!hasDefaultRetention) await recordRetention(catalog, retentionMs);
      await this.#scrubber
        .step(store, catalog.timelines.flatMap(intactFiles), own, clock.nowMs())
        .finally(() => mergeSegments(store, own));
    });
    if (inspection === this.#untidy) this.#untidy = null;
  }

  /** Asks the cluster for its time. That takes a write, so it fails without a quorum. */
  async #leaderMs({ cluster }: TimelineWriter): Promise<number> {
    const { members, name } = this.#options;
    return (await members.report(cluster, { name, askTime: true })).leaderMs;
  }

  /** Tells the cluster how far the archive reaches, and what is wrong with it. */
  async report(): Promise<void> {
    const { members, name, clock } = this.#options;
    const atMs = clock.nowMs();
    const lasting = REPORTED.map((task) => this.#failures.get(task)).find(
      (failure) => failure !== undefined && atMs - failure.sinceMs >= LASTING_MS,
    );
    // Clear the reported error only after inspecting the archive, so that a restart of the archiver hides no problem.
    const verdict = this.#inspection?.writer === this.#writer && { ...this.#inspection.verdict, error: "" };
    const report = { name, ...this.#writer?.progress, ...verdict, ...(lasting && { error: reportable(lasting.text) }) };
    const text = JSON.stringify([this.#cluster, report]);
    if (this.#cluster === null || (text === this.#reported.text && atMs - this.#reported.atMs < REPORT_MS)) return;
    await members.report(this.#cluster, report);
    this.#reported = { text, atMs };
  }
}

function retentionIn(catalog: Catalog, { retentionMs, hasDefaultRetention }: ArchiveOptions): number {
  return Math.max(retentionMs, hasDefaultRetention ? recordedRetention(catalog) : 0);
}

function judge(catalog: Catalog, own: Timeline | undefined, scrubbed: string[], options: ArchiveOptions): Verdict {
  const { archive, clock } = options;
  const retentionMs = retentionIn(catalog, options);
  if (own === undefined) return { choose: "", warning: "" };
  const choose = `synod backup choose ${shellWord(archive)} --cluster ${own.id}`;
  const { isChosen, pruned } = standingOf(catalog, own);
  const hasExpired = (each: Timeline): boolean => oldBackups(each, { retentionMs, nowMs: clock.wallMs() }).length > 0;
  const warnings = [...[own, ...catalog.timelines].flatMap(problemsOf), ...unreadableIn(catalog), ...scrubbed].slice(
    0,
    1,
  );
  if (isChosen && catalog.timelines.some((each) => !pruned.includes(each) && hasExpired(each)))
    warnings.push(
      `Other timelines have expired points. If this cluster has replaced them, "${choose}" frees that room.`,
    );
  return { choose: isChosen ? "" : reportable(choose), warning: reportable(warnings.join(" ")) };
}

export function reportable(text: string): string {
  return text.replaceAll(/[^ -~]/g, "?").slice(0, MAX_REPORTED_CHARS);
}
