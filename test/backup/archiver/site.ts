import { readFileSync } from "node:fs";
import { parseFileName } from "../../../src/backup/archive/archive-file.ts";
import { Archiver } from "../../../src/backup/archiver/archiver.ts";
import type { ArchiveOptions } from "../../../src/backup/archiver/full-backups.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { put } from "../../store/helpers.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { HOUR_MS, namesIn, TestDirectory } from "../archive/archived-cluster.ts";
import { ModelCluster, parseBackup, Truth } from "../lifetime/cluster.ts";

/** A cluster with one write, and its archive. */
export class Site {
  readonly truth = new Truth();
  readonly store = new TestDirectory();
  readonly clock = new ManualClock();
  readonly own = this.found("a");
  /** These clusters answer the next calls for the log or a backup, one each. Then `own` answers again. */
  next: ModelCluster[] = [];

  constructor() {
    this.own.write(put("key", "first"));
  }

  found(digit: string, state = new StoreState()): ModelCluster {
    return new ModelCluster(this.truth, { cluster: digit.repeat(32), origin: bootstrappedAt(this.truth.nowMs) }, state);
  }

  /** Another cluster with the present state of this one. It reports no fork, so only its id gives it away. */
  successor(): ModelCluster {
    return this.found("b", parseBackup(this.own.backup()).state);
  }

  archiver(cluster = this.own, more: Partial<ArchiveOptions> = {}): Archiver {
    const answering = (): ModelCluster => this.next.shift() ?? cluster;
    const members: ArchiveOptions["members"] = {
      read: (after) => answering().service.readLog(after?.end ?? null),
      async *backup() {
        yield answering().backup();
      },
      report: (_cluster, report) => cluster.service.report(report),
    };
    const check = async (file: string) => parseBackup(readFileSync(file));
    const options = { archive: "archive", name: "archive", retentionMs: HOUR_MS, say() {}, check, members };
    return new Archiver({ ...options, store: this.store, clock: this.clock, ...more }, new AbortController().signal);
  }

  /** Starts an archiver, which stores the log and takes a full backup if one is due. */
  async archive(cluster = this.own): Promise<Archiver> {
    const archiver = this.archiver(cluster);
    await archiver.copy();
    await archiver.save();
    await archiver.copy();
    return archiver;
  }

  /** The timeline of each full backup. For example, `a.1` is timeline 1 of cluster `a`. */
  async backups(): Promise<string[]> {
    const files = (await namesIn(this.store)).flatMap((name) => parseFileName(name) ?? []);
    return files
      .filter(({ kind }) => kind === "backup")
      .map(({ cluster, timelineNumber }) => `${cluster[0]}.${timelineNumber}`);
  }
}
