import { setTimeout as sleep } from "node:timers/promises";
import { type LogPage, MAX_REPORTED_CHARS } from "../../api/archiving.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { count } from "../../base/text/printable.ts";
import { orAborted, untilAborted } from "../../base/time/abort-signals.ts";
import { type BackOffBounds, backOffMs } from "../../base/time/back-off.ts";
import { type ArchiveOptions, FullBackups } from "./full-backups.ts";
import { JOBS, runJob } from "./jobs.ts";
import { continues } from "./members.ts";
import { OpenChain } from "./open-chain.ts";
import { removeLeftovers } from "./scratch.ts";

/** One segment a second leaves four of the promised five seconds for an election and an upload. */
const SEGMENT_MS = 1_000;
/** How often the other tasks look for work. */
const LOOK_MS = 200;
/** An unchanged report is repeated, because another archiver's may have replaced it. */
const REPORT_MS = 10_000;
/** Trouble that ends sooner, such as an election, is only logged. The own cluster has this long to answer again. */
const LASTING_MS = 3_000;
/** A full archive is pruned sooner. */
const PRUNE_MS = { usual: 3_600_000, failing: 60_000 };
/** Kubernetes waits 30 s after SIGTERM. */
const STOP_MS = 15_000;
const QUICK_RETRY = { firstMs: 100, mostMs: 1_000 };
const SLOW_RETRY = { firstMs: 1_000, mostMs: 60_000 };

const COPY = "archive the log";
const SAVE = "keep a full backup";
const PRUNE = "delete expired pieces";
/** The cluster hears the error of the first of these tasks that fails. */
const REPORTED = [COPY, SAVE, PRUNE];

/** Copies a cluster's log to an archive. Its four tasks run side by side, so that none of them delays a segment. */
export class Archiver {
  readonly #options: ArchiveOptions;
  readonly #stop: AbortSignal;
  /** Ends the work that is under way. */
  readonly #abort = new AbortController();
  /** The last error of each task that fails, and since when it does. */
  readonly #failures = new Map<string, { readonly text: string; readonly sinceMs: number }>();
  #cluster: string | null = null;
  #chain: OpenChain | null = null;
  #readMs = 0;
  #reported = { text: "", atMs: 0 };
  #prunedMs = -Infinity;

  constructor(options: ArchiveOptions, stop: AbortSignal) {
    this.#options = options;
    this.#stop = stop;
  }

  /** Retries every failure until it is stopped. It then stores the rest of the log, and throws if it cannot. */
  async run(): Promise<void> {
    await removeLeftovers(this.#options.scratch);
    const { signal } = this.#abort;
    const backups = new FullBackups(this.#options, signal);
    const copying = this.#repeat(COPY, SEGMENT_MS, QUICK_RETRY, () => this.#copy());
    const saving = this.#repeat(SAVE, LOOK_MS, backups.retry, async () => this.#chain && backups.step(this.#chain));
    const reporting = this.#repeat("report to the cluster", LOOK_MS, QUICK_RETRY, () => this.#report());
    void this.#repeat(PRUNE, SEGMENT_MS, SLOW_RETRY, () => this.#prune());
    await untilAborted(this.#stop);
    const late = new SynodError("SYNOD_ERR_TIMEOUT", "The archiver stopped before it had stored the last writes.");
    const timer = setTimeout(() => this.#abort.abort(late), STOP_MS);
    try {
      await orAborted(
        copying.then(() => this.#finish(backups, saving)),
        signal,
      );
      await orAborted(
        reporting.then(() => this.#report()),
        signal,
      ).catch(() => {});
    } finally {
      clearTimeout(timer);
      this.#abort.abort();
      // It deletes its temporary files, unless an upload hangs.
      await Promise.race([saving, sleep(SEGMENT_MS)]);
    }
  }

  async #finish(backups: FullBackups, saving: Promise<void>): Promise<void> {
    while ((await this.#copy()) === "behind");
    const chain = this.#chain as OpenChain;
    if (chain.backup === null) await saving;
    if (chain.backup === null) await backups.take(chain);
    await chain.flush(this.#options.store);
    this.#options.say(`Stopped. The archive reaches revision ${chain.progress.archived?.revision}.`);
  }

  /** Starts `step` every `everyMs`, at once if it is "behind", and after a growing pause if it fails. */
  async #repeat(task: string, everyMs: number, retry: BackOffBounds, step: () => Promise<unknown>): Promise<void> {
    const { say } = this.#options;
    for (let failures = 0; !this.#stop.aborted;) {
      const startedMs = performance.now();
      let pauseMs = 0;
      try {
        if ((await step()) !== "behind") pauseMs = Math.max(0, startedMs + everyMs - performance.now());
        if (this.#failures.delete(task)) say(`Can ${task} again.`);
        failures = 0;
      } catch (error) {
        if (this.#stop.aborted) return;
        const text =
          error instanceof SynodError ? `${error.code}: ${error.message}` : `SYNOD_ERR_INTERNAL: ${String(error)}`;
        this.#failures.set(task, { text, sinceMs: this.#failures.get(task)?.sinceMs ?? performance.now() });
        failures += 1;
        if (Number.isInteger(Math.log2(failures))) say(`Cannot ${task}, attempt ${failures}. ${text}`);
        pauseMs = backOffMs(retry, failures, Math.random());
      }
      await sleep(pauseMs, null, { signal: this.#stop }).catch(() => {});
    }
  }

  /** Reads up to the end of the log, or for one segment. It stores those entries even if the cluster is gone. */
  async #copy(): Promise<"behind" | "done"> {
    const { members, store } = this.#options;
    const chain = (this.#chain ??= await this.#open());
    const untilMs = performance.now() + SEGMENT_MS;
    try {
      while (!chain.isFull && performance.now() < untilMs) {
        const page = await members.read(chain);
        if (!continues(page, chain.cluster)) return await this.#close(chain, page);
        this.#readMs = performance.now();
        chain.take(page);
        if (page.outcome === "complete") return "done";
      }
      return "behind";
    } finally {
      if (chain.isDue) await chain.flush(store);
    }
  }

  async #close(chain: OpenChain, { cluster }: LogPage): Promise<"behind"> {
    if (cluster !== chain.cluster && performance.now() - this.#readMs < LASTING_MS)
      throw new SynodError("SYNOD_ERR_OTHER_CLUSTER", `Only members of another cluster answer: ${cluster}.`);
    await chain.flush(this.#options.store);
    this.#chain = null;
    return "behind";
  }

  /** Continues where the archive ends, if the cluster can. Another archiver may have moved that end. */
  async #open(): Promise<OpenChain> {
    const { members, archive, say } = this.#options;
    const { cluster } = await members.read();
    this.#cluster = cluster;
    const found = await JOBS.findEnd(archive, cluster);
    const page = await members.read(found === null ? undefined : { cluster, end: found.end });
    if (page.cluster !== cluster) throw new SynodError("SYNOD_ERR_OTHER_CLUSTER");
    const chain = new OpenChain(found, page);
    if (found !== null && page.outcome === "gap")
      say(`The archive has a gap after revision ${found.end.revision}, because no member has kept that log.`);
    if (page.outcome === "forked")
      say(`The cluster went back in time. Its history goes on as ${cluster}.${chain.branch}.`);
    say(`Archiving cluster ${cluster} to ${archive}, after revision ${chain.stored.revision}.`);
    return chain;
  }

  async #report(): Promise<void> {
    const atMs = performance.now();
    const lasting = REPORTED.map((task) => this.#failures.get(task)).find(
      (failure) => failure !== undefined && atMs - failure.sinceMs >= LASTING_MS,
    );
    const error = (lasting?.text ?? "").replaceAll(/[^ -~]/g, "?").slice(0, MAX_REPORTED_CHARS);
    // A restart must not clear the last error before it has seen the archive.
    if (this.#cluster === null || (this.#chain === null && error === "")) return;
    const report = { ...this.#chain?.progress, name: process.env["SYNOD_ARCHIVE_NAME"] ?? "archive", error };
    const text = JSON.stringify([this.#cluster, report]);
    if (text === this.#reported.text && atMs - this.#reported.atMs < REPORT_MS) return;
    await this.#options.members.report(this.#cluster, report);
    this.#reported = { text, atMs };
  }

  async #prune(): Promise<void> {
    const { archive, retentionMs, say } = this.#options;
    const everyMs = Math.min(retentionMs / 4, this.#failures.size > 0 ? PRUNE_MS.failing : PRUNE_MS.usual);
    if (this.#chain === null || performance.now() - this.#prunedMs < everyMs) return;
    // A missing full backup comes first, unless it finds no room.
    if (this.#chain.backup === null && this.#failures.size === 0) return;
    const deleted = await runJob(this.#abort.signal, "prune", archive, this.#chain.cluster, retentionMs);
    this.#prunedMs = performance.now();
    if (deleted > 0) say(`Deleted ${count(deleted, "expired piece")}.`);
  }
}
