// The address of a cluster may lead to another cluster, or to a fork, between any two calls of an archiver.
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parseFileName } from "../../../src/backup/archive/archive-file.ts";
import { Archiver } from "../../../src/backup/archiver/archiver.ts";
import type { ArchiveOptions } from "../../../src/backup/archiver/full-backups.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { put } from "../../store/helpers.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { HOUR_MS, namesIn, TestDirectory } from "../archive/archived-cluster.ts";
import { ModelCluster, parseBackup, Truth } from "../lifetime/cluster.ts";

const OTHER_CLUSTER = { code: "SYNOD_ERR_OTHER_CLUSTER" };

/** A cluster with one write, and its archive. */
class Site {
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

  archiver(cluster = this.own): Archiver {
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
    return new Archiver({ ...options, store: this.store, clock: this.clock }, new AbortController().signal);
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

describe("a full backup", () => {
  it.each<[string, (site: Site) => ModelCluster[]]>([
    ["it comes from another cluster", (site) => [site.successor(), site.own]],
    ["another cluster answers right after it", (site) => [site.own, site.successor()]],
    ["the cluster went back in time just before it", ({ own }) => [own.copy(1), own.copy(1)]],
  ])("is discarded if %s", async (_name, answering) => {
    const site = new Site();
    const archiver = site.archiver();
    await archiver.copy();
    site.next = answering(site);
    await expect(archiver.save()).rejects.toMatchObject(OTHER_CLUSTER);
    expect(await site.backups()).toEqual([]);
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1"]);
  });

  it.each<[string, (site: Site) => unknown]>([
    ["another cluster was never in its state", (site) => (site.next = [site.found("b")])],
    ["the cluster no longer has the log after it", ({ own }) => own.forgetLog()],
  ])("is not taken again only because %s", async (_name, change) => {
    const site = new Site();
    await site.archive();
    site.own.write(put("key", "second"));
    const restarted = site.archiver();
    await restarted.copy();
    change(site);
    await restarted.save();
    expect(await site.backups()).toEqual(["a.1"]);
  });
});

describe("an archiver", () => {
  it("begins no timeline if another cluster answers while it looks for the end of its own", async () => {
    const site = new Site();
    await site.archive();
    site.next = [site.own, site.found("b")];
    await expect(site.archiver().copy()).rejects.toMatchObject(OTHER_CLUSTER);
  });

  it("waits three seconds for its own cluster, and then archives the one that answers", async () => {
    const site = new Site();
    const archiver = await site.archive();
    site.next = Array<ModelCluster>(100).fill(site.successor());
    site.clock.advance(2_999);
    await expect(archiver.copy()).rejects.toMatchObject(OTHER_CLUSTER);
    site.clock.advance(1);
    while ((await archiver.copy()) === "behind");
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1", "b.1"]);
  });

  // `copy` looks at the archive only after a pause, and `save` inspects it every ten seconds.
  it.each([
    ["copy", 3_000],
    ["save", 0],
  ] as const)("leaves its timeline when %s finds that a fork has extended it", async (task, pauseMs) => {
    const site = new Site();
    const archiver = await site.archive();
    site.clock.advance(10_000);
    await archiver.copy();
    const fork = site.own.copy(0);
    fork.write(put("key", "fork"));
    await site.archive(fork);
    site.clock.advance(pauseMs);
    await archiver[task]();
    site.own.write(put("key", "own"));
    while ((await archiver.copy()) === "behind");
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1", "a.2"]);
  });
});
