import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import type { LogEntry } from "../../../src/api/archiving.ts";
import { type Timeline, timelineOf, problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { recordChoice } from "../../../src/backup/archive/choose-timeline.ts";
import { mergeSegments } from "../../../src/backup/archive/merge-segments.ts";
import { prune } from "../../../src/backup/archive/prune.ts";
import { timestampCommand } from "../../../src/engine/state/commands.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import { bootstrappedAt, type Origin } from "../../../src/engine/storage/directory/origin.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { BackupDirectory } from "../../../src/backup/files/backup-directory.ts";
import { type BackupFacts, backupBytes } from "../../../src/api/backup-format.ts";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import type { BackupStore } from "../../../src/backup/files/backup-store.ts";
import type { Point } from "../../../src/backup/archive/choose-point.ts";
import { backupName, parseFileName, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { addSegment } from "../../../src/backup/archive/log-segment.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { put } from "../../store/helpers.ts";
import { factsOf } from "../files/facts.ts";

export const HOUR_MS = 3_600_000;
export const START_MS = Date.UTC(2026, 0, 1);

/** An archive for one test. It skips the syncs, which would take most of the time. */
export class TestDirectory extends BackupDirectory {
  constructor() {
    super(mkdtempSync(join(tmpdir(), "synod-archive-")));
    onTestFinished(() => rmSync(this.locate(""), { recursive: true, force: true }));
  }

  override async put(name: string, bytes: Uint8Array): Promise<void> {
    mkdirSync(dirname(this.locate(name)), { recursive: true });
    writeFileSync(this.locate(name), bytes);
  }
}

/** A state machine, and an archiver that the test drives by hand. Its clock advances an hour with each file. */
export class ArchivedCluster {
  readonly store: BackupStore;
  readonly cluster: string;
  state = new StoreState();
  origin: Origin = bootstrappedAt(START_MS);
  timelineNumber = 1;
  nowMs = START_MS;
  log: LogEntry[] = [];
  /** The lead of the archiver's clock over the leader's. */
  skewMs = 0;
  #archivedSlot = 0;
  #backupSlot = 0;

  constructor(store: BackupStore = new TestDirectory(), digit = "a") {
    this.store = store;
    this.cluster = digit.repeat(32);
  }

  /** Applies the commands in one slot, at the time of the next file. */
  apply(...own: Uint8Array[]): this {
    const commands = [timestampCommand(this.nowMs + HOUR_MS), ...own];
    const slot = this.state.slot + 1;
    this.state.applySlot(slot, commands);
    const { revision, checksum } = this.state;
    this.log.push({
      slot,
      revision,
      checksum,
      value: encodeValue({ kind: "commands", origin: ZERO_BALLOT, commands }),
    });
    return this;
  }

  /** Each write stores its own revision in the key `n`. */
  write(times = 1): this {
    for (let done = 0; done < times; done++) this.apply(put("n", String(this.state.revision + 1)));
    return this;
  }

  segment(after = this.#archivedSlot): Promise<ArchiveFile> {
    const entries = this.log.filter(({ slot }) => slot > after);
    this.#archivedSlot = this.state.slot;
    this.nowMs += HOUR_MS;
    const { cluster, timelineNumber } = this;
    return addSegment(this.store, { cluster, timelineNumber, afterSlot: after, backupSlot: this.#backupSlot, entries });
  }

  /** The log goes on from this backup. So writes that are in no segment yet become a gap. */
  async backup(more: Partial<BackupFacts> = {}): Promise<ArchiveFile> {
    const facts = { ...factsOf(this.state), cluster: this.cluster, origin: this.origin, ...more };
    const snapshot = this.state.snapshot();
    const bytes = Buffer.concat(Array.from(backupBytes(facts, snapshot.chunks()), (part) => Buffer.from(part)));
    snapshot.release();
    const digest = bytes.subarray(-32).toString("hex");
    const savedMs = (this.nowMs += HOUR_MS) + this.skewMs;
    const name = backupName(
      { facts, digest },
      { timelineNumber: this.timelineNumber, afterSlot: this.#archivedSlot, savedMs, bytes: bytes.length },
    );
    this.#archivedSlot = this.#backupSlot = this.state.slot;
    await this.store.put(name, bytes);
    return parseFileName(name) as ArchiveFile;
  }

  /** `B` is a full backup, `s` is a segment of two writes, and `-` is two writes that no segment gets. */
  async archive(script: string): Promise<ArchiveFile[]> {
    const files: ArchiveFile[] = [];
    for (const step of script) {
      if (step !== "B") this.write(2);
      if (step !== "-") files.push(await (step === "B" ? this.backup() : this.segment()));
    }
    return files;
  }

  /** Restores a point, or a revision of this cluster. */
  async successor(digit: string, point: Point | number = {}): Promise<ArchivedCluster> {
    const { nowMs } = this;
    const { state, facts, archive } = await this.read(
      typeof point === "number" ? { cluster: this.cluster, revision: point } : point,
    );
    const { cluster, slot, revision } = facts;
    const ancestors = [{ cluster, slot, revision }, ...facts.origin.ancestors];
    const origin: Origin = {
      ...bootstrappedAt(nowMs),
      how: "restored",
      revision,
      ancestors,
      ...(archive && { archive }),
    };
    state.beginNewCluster(nowMs);
    return Object.assign(new ArchivedCluster(this.store, digit), { state, origin, nowMs });
  }

  async read(point: Point = {}) {
    const warnings: string[] = [];
    const backup = await readBackup(this.store.locate(""), point, { ...SILENT, warn: (line) => warnings.push(line) });
    return { ...backup, revision: backup.state.revision, warnings: warnings.join("\n") };
  }

  /** Flips a bit, and returns the name of the file. */
  corrupt(file: ArchiveFile | undefined, at = -1): string {
    const path = this.store.locate(file?.name ?? "");
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.with(at, (bytes.at(at) ?? 0) ^ 1));
    return path;
  }

  async listed() {
    const catalog = await readCatalog(this.store);
    return [catalog, timelineOf(catalog, this) as Timeline] as const;
  }

  async problems(): Promise<string[]> {
    return (await readCatalog(this.store)).timelines.flatMap(problemsOf);
  }

  async choose(): Promise<void> {
    await recordChoice(...(await this.listed()));
  }

  async merge(): Promise<void> {
    await mergeSegments(this.store, (await this.listed())[1]);
  }

  /** Prunes, and returns the number of deleted files. */
  async keep(hours: number): Promise<number> {
    const clocks = { nowMs: this.nowMs + this.skewMs, leaderMs: async () => this.nowMs };
    return prune(...(await this.listed()), { ...clocks, retentionMs: hours * HOUR_MS });
  }
}

export function hour(hours: number): Point {
  return { timeMs: START_MS + hours * HOUR_MS };
}

export async function namesIn(store: BackupStore): Promise<string[]> {
  const names: string[] = [];
  for (const name of (await store.list()).keys())
    names.push(...(name.endsWith("/") ? (await store.list(name)).keys() : [name]));
  return names.sort();
}
