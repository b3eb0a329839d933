import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { SILENT } from "../../../src/base/text/progress.ts";
import { foundedAt, type Origin } from "../../../src/engine/storage/folder/origin.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { BackupFolder } from "../../../src/backup/files/backup-folder.ts";
import { type BackupFacts, backupBytes } from "../../../src/api/backup-format.ts";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import type { BackupStore } from "../../../src/backup/files/backup-store.ts";
import type { Point } from "../../../src/backup/archive/choose-point.ts";
import { backupPiece, type Piece } from "../../../src/backup/archive/piece.ts";
import { addSegment, type SegmentEntry } from "../../../src/backup/archive/segment.ts";
import { StoreState } from "../../../src/store/store-state.ts";
import { put } from "../../store/helpers.ts";
import { factsOf } from "../files/facts.ts";

export const HOUR_MS = 3_600_000;
export const START_MS = Date.UTC(2026, 0, 1);

/** An archive for one test. It skips the syncs, which would take most of the time. */
export class TestFolder extends BackupFolder {
  constructor() {
    super(mkdtempSync(join(tmpdir(), "synod-archive-")));
    onTestFinished(() => rmSync(this.locate(""), { recursive: true, force: true }));
  }

  override async put(name: string, bytes: Uint8Array): Promise<void> {
    writeFileSync(this.locate(name), bytes);
  }
}

/** A state machine, and an archiver that the test drives by hand. Its clock advances an hour with each piece. */
export class ArchivedCluster {
  readonly store: BackupStore;
  readonly cluster: string;
  state = new StoreState();
  origin: Origin = foundedAt(START_MS);
  branch = 1;
  nowMs = START_MS;
  log: SegmentEntry[] = [];
  #archivedSlot = 0;

  constructor(store: BackupStore = new TestFolder(), digit = "a") {
    this.store = store;
    this.cluster = digit.repeat(32);
  }

  /** Applies the commands in one slot. */
  apply(...commands: Uint8Array[]): this {
    const slot = this.state.slot + 1;
    this.state.applySlot(slot, commands);
    this.log.push({ slot, value: encodeValue({ kind: "commands", origin: ZERO_BALLOT, commands }) });
    return this;
  }

  /** Each write stores its own revision in the key `n`. */
  write(times = 1): this {
    for (let done = 0; done < times; done++) this.apply(put("n", String(this.state.revision + 1)));
    return this;
  }

  segment(after = this.#archivedSlot): Promise<Piece> {
    const entries = this.log.filter(({ slot }) => slot > after);
    this.#archivedSlot = this.state.slot;
    return addSegment(this.store, { ...this.#stamp(), from: { slot: after }, to: factsOf(this.state), entries });
  }

  /** The log goes on from this backup. So writes that are in no segment yet become a gap. */
  async backup(more: Partial<BackupFacts> = {}): Promise<Piece> {
    const facts = { ...factsOf(this.state), cluster: this.cluster, origin: this.origin, ...more };
    const snapshot = this.state.snapshot();
    const bytes = Buffer.concat(Array.from(backupBytes(facts, snapshot.chunks()), (part) => Buffer.from(part)));
    snapshot.release();
    const digest = bytes.subarray(-32).toString("hex");
    const piece = backupPiece({ facts, digest }, { ...this.#stamp(), archivedSlot: this.#archivedSlot });
    this.#archivedSlot = this.state.slot;
    await this.store.put(piece.name, bytes);
    return piece;
  }

  /** `B` is a full backup, `s` is a segment of two writes, and `-` is two writes that no segment gets. */
  async archive(script: string): Promise<Piece[]> {
    const pieces: Piece[] = [];
    for (const step of script) {
      if (step !== "B") this.write(2);
      if (step !== "-") pieces.push(await (step === "B" ? this.backup() : this.segment()));
    }
    return pieces;
  }

  async successor(digit: string, revision: number): Promise<ArchivedCluster> {
    const { cluster, nowMs } = this;
    const { state } = await this.read({ cluster, revision });
    const ancestors = [{ cluster, slot: state.slot, revision }, ...this.origin.ancestors];
    const origin: Origin = { ...foundedAt(nowMs), how: "restored", revision, ancestors };
    state.beginNewCluster(nowMs);
    return Object.assign(new ArchivedCluster(this.store, digit), { state, origin, nowMs });
  }

  async read(point: Point = {}) {
    const warnings: string[] = [];
    const backup = await readBackup(this.store.locate(""), point, { ...SILENT, warn: (line) => warnings.push(line) });
    return { ...backup, revision: backup.state.revision, warnings: warnings.join("\n") };
  }

  /** Flips a bit, and returns the name of the file. */
  damage(piece: Piece | undefined, at = -1): string {
    const path = this.store.locate(piece?.name ?? "");
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.with(at, (bytes.at(at) ?? 0) ^ 1));
    return path;
  }

  #stamp() {
    return { cluster: this.cluster, branch: this.branch, atMs: (this.nowMs += HOUR_MS), lateMs: 0 };
  }
}

export function hour(hours: number): Point {
  return { timeMs: START_MS + hours * HOUR_MS };
}

export async function namesIn(store: BackupStore): Promise<string[]> {
  const names: string[] = [];
  for await (const name of store.list()) names.push(name);
  return names.sort();
}
