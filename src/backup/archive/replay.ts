import { STATE_VERSIONS } from "../../base/codec/formats.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { countBytes, type Narrator } from "../../base/text/progress.ts";
import { decodeEngineCommand, ENGINE_COMMANDS } from "../../engine/state/commands.ts";
import { decodeValue } from "../../paxos/value.ts";
import type { StoreState } from "../../store/store-state.ts";
import { type ReadBackup, readParts } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { orDamage } from "./catalog.ts";
import type { ChosenPoint } from "./choose-point.ts";
import { isBackup, type Piece, requireOwnName, stampOf } from "./piece.ts";
import { PieceTable } from "./piece-table.ts";
import { readSegment, type SegmentEntry } from "./segment.ts";

/** A bucket answers slowly, and most segments are small. These bound the downloads ahead of the replay. */
const PREFETCH_SEGMENTS = 32;
const PREFETCH_BYTES = 8 * 1024 * 1024;
const RECLAIM_STEPS = 1_024;
/** How many full backups a restore tries, from the newest on. */
const MAX_BASES = 2;

/** The part of a catalog that one replay needs. The rest may be large, and must not share the memory with the state. */
export interface ReplayPlan extends Pick<ChosenPoint, "goal" | "revision" | "rules"> {
  /** The best comes first. */
  readonly bases: readonly Piece[];
  /** Sorted by slot. */
  readonly segments: readonly Piece[];
}

export function planReplay({ chain: { pieces }, goal, revision, rules }: ChosenPoint): ReplayPlan {
  const bases = pieces
    .filter((piece) => isBackup(piece) && piece.slot <= goal.slot && piece.revision <= revision)
    .slice(-MAX_BASES);
  const from = bases[0]?.slot ?? 0;
  const segments = pieces.filter((piece) => !isBackup(piece) && piece.slot >= from && piece.afterSlot < goal.slot);
  const table = new PieceTable();
  return { goal, revision, rules, bases: bases.reverse(), segments: segments.map((piece) => table.pack(piece)) };
}

/**
 * Reads a full backup, and applies the log after it. A damaged piece is only a warning if others have the same slots.
 * Throws `SYNOD_ERR_BAD_BACKUP`, `SYNOD_ERR_VERSION`, and any error from the store.
 */
export async function replay(store: BackupStore, plan: ReplayPlan, narrator: Narrator): Promise<ReadBackup> {
  const { goal, revision, rules } = plan;
  const { state, facts } = await readBase(store, plan.bases, narrator);
  const replayer = new Replayer(store, state, plan);
  const log = plan.segments.filter(({ slot }) => slot > state.slot).sort((a, b) => a.afterSlot - b.afterSlot);
  const damage: string[] = [];
  await narrator.progress("replaying the log", async (report) => {
    for (const { piece, read } of prefetch(store, log)) {
      if (replayer.isDone || piece.afterSlot > replayer.slot) break;
      const entries = await read;
      if (typeof entries === "string") damage.push(entries);
      else replayer.apply(piece, entries);
      report(`${state.revision - facts.revision} of ${revision - facts.revision} revisions`);
    }
  });
  if (!replayer.isDone) throw failed(`${damage.join(" ")} The archive can restore revision ${state.revision}.`);
  for (const message of damage) narrator.warn(`${message} Other segments have the same slots.`);
  const { slot, checksum, loggedAtMs, counts } = state;
  return {
    state,
    facts: { ...facts, slot, revision, checksum, keys: counts.keys, loggedAtMs, takenAt: stampOf(goal), rules },
    // Members that chose the same revision must agree, although the archive has grown between their restores.
    digest: `${goal.cluster}.${goal.branch}-${revision}`,
  };
}

/** Reads one full backup into memory. Throws `SYNOD_ERR_BAD_BACKUP`, and any error from the store. */
export async function readStored(store: BackupStore, name: string, { progress }: Narrator): Promise<ReadBackup> {
  const backup = await progress("reading the backup", (report) =>
    store.read(name, (parts) => readParts(countBytes(parts, report))),
  );
  requireOwnName(name, backup);
  return backup;
}

async function readBase(store: BackupStore, bases: readonly Piece[], narrator: Narrator): Promise<ReadBackup> {
  const damage: string[] = [];
  for (const base of bases) {
    const backup = await orDamage(store, base, readStored(store, base.name, narrator));
    if (typeof backup !== "string") {
      for (const message of damage) narrator.warn(`${message} An older backup and the log replace it.`);
      return backup;
    }
    damage.push(backup);
  }
  throw failed(damage.join(" "));
}

interface Download {
  readonly piece: Piece;
  readonly read: Promise<SegmentEntry[] | string>;
}

function* prefetch(store: BackupStore, segments: readonly Piece[]): Generator<Download> {
  const ahead: Download[] = [];
  const bytes = (): number => ahead.reduce((sum, { piece }) => sum + piece.bytes, 0);
  for (const piece of segments) {
    const read = orDamage(store, piece, readSegment(store, piece));
    // The replay may end before it waits for this one.
    read.catch(() => {});
    ahead.push({ piece, read });
    while (ahead.length >= PREFETCH_SEGMENTS || bytes() >= PREFETCH_BYTES) yield ahead.shift() as Download;
  }
  yield* ahead;
}

/** Applies segments that may overlap. At the end of each, it compares the state with the one that a member had. */
class Replayer {
  /** Every slot up to here is applied. */
  slot: number;
  readonly #store: BackupStore;
  readonly #state: StoreState;
  readonly #lastSlot: number;
  /** Finite if the replay ends inside a segment. */
  readonly #lastRevision: number;
  /** The next one comes last. */
  readonly #unchecked: Piece[];

  constructor(store: BackupStore, state: StoreState, { goal, revision, segments, bases }: ReplayPlan) {
    this.slot = state.slot;
    this.#store = store;
    this.#state = state;
    this.#lastSlot = goal.slot;
    this.#lastRevision = revision < goal.revision ? revision : Infinity;
    this.#unchecked = [...segments, ...bases].filter(({ slot }) => slot >= state.slot).sort((a, b) => b.slot - a.slot);
  }

  get isDone(): boolean {
    return this.slot >= this.#lastSlot || this.#state.revision >= this.#lastRevision;
  }

  apply(source: Piece, entries: readonly SegmentEntry[]): void {
    const lastSlot = Math.min(source.slot, this.#lastSlot);
    for (const { slot, value } of entries) {
      if (slot <= this.slot || slot > lastSlot) continue;
      this.#reach(slot - 1, source);
      const decoded = decodeValue(value);
      if (decoded.kind === "commands") {
        for (const command of decoded.commands) refuseLaterVersion(command, this.#state.revision);
        this.#state.applySlot(slot, decoded.commands, this.#lastRevision);
      }
      while (this.#state.reclaim(RECLAIM_STEPS));
      if (this.isDone) return;
      this.slot = slot;
    }
    this.#reach(lastSlot, source);
  }

  #reach(slot: number, source: Piece): void {
    this.slot = Math.max(this.slot, slot);
    const { revision, checksum } = this.#state;
    while ((this.#unchecked.at(-1)?.slot ?? Infinity) <= slot) {
      const piece = this.#unchecked.pop() as Piece;
      if (piece.revision === revision && piece.checksum === checksum) continue;
      throw failed(
        `${this.#store.locate(piece.name)} contradicts ${piece === source ? "the pieces before it" : source.name}. ` +
          `At slot ${piece.slot}, a member had revision ${piece.revision} with checksum ${piece.checksum}. ` +
          `The replay has revision ${revision} with checksum ${checksum}.`,
      );
    }
  }
}

/** A cluster raises its state version once its members know it. It cannot ask those who read its archive. */
function refuseLaterVersion(bytes: Uint8Array, revision: number): void {
  const command = bytes[0] === ENGINE_COMMANDS.upgradeStateVersion.code ? decodeEngineCommand(bytes) : null;
  if (command?.type !== "upgradeStateVersion" || command.version <= STATE_VERSIONS.newest) return;
  throw new SynodError(
    "SYNOD_ERR_VERSION",
    `After revision ${revision}, the archive has state version ${command.version}, which this release does not know. Nothing was changed. Use the release that wrote it.`,
  );
}

function failed(why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `${why} Nothing was changed.`);
}
