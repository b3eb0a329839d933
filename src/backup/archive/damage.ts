import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import { readDigest } from "../files/backup-reader.ts";
import { type BackupStore, isUnreadable } from "../files/backup-store.ts";
import { type TimelineId, fileName, idOf, isBackup, type Piece } from "./piece.ts";
import { readSealed } from "./segment.ts";

/** An empty file with a piece's name and this ending records its damage for all who list the archive. */
export const DAMAGED = ".damaged";
/** The scrubber reads the archive once a day, within these bytes per millisecond. */
const SCRUB = { everyMs: 86_400_000, slowest: 4, fastest: 4_000, filesPerStep: 16 };

/** The result of `read`, or a message that names the damaged piece. A store that fails proves no damage, and throws. */
export function orDamage<T>(store: BackupStore, piece: Piece, read: Promise<T>): Promise<T | string> {
  return read.catch((error: unknown) => {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_BAD_BACKUP") throw error;
    return isBackup(piece) ? `${store.locate(piece.name)}: ${error.message}` : error.message;
  });
}

export function markDamaged(store: BackupStore, { name }: Piece): Promise<void> {
  return store.put(name + DAMAGED, new Uint8Array());
}

/** Whether the file still has the digest in its name. Throws any error from the store. */
export async function isIntact(store: BackupStore, piece: Piece): Promise<boolean> {
  if (isBackup(piece)) return fileName(piece, (await store.read(piece.name, readDigest)) ?? "") === piece.name;
  return typeof (await orDamage(store, piece, readSealed(store, piece))) !== "string";
}

/** Reads all pieces again and again, from the newest on, and marks the damaged ones. */
export class Scrubber {
  #lastName = "";
  #notBeforeMs = -Infinity;
  /** The last piece of another timeline that the store did not deliver. */
  #unreadable: { readonly name: string; readonly message: string } | null = null;

  /** Names a piece of another timeline that could not be verified. */
  get warnings(): string[] {
    return this.#unreadable === null ? [] : [this.#unreadable.message];
  }

  /**
   * `nowMs` is monotonic. An unreadable piece of the timeline `own` throws in each step, because a restore of this
   * cluster may need it. One of another timeline is only a warning.
   */
  async step(store: BackupStore, pieces: readonly Piece[], own: TimelineId, nowMs: number): Promise<void> {
    if (!pieces.some(({ name }) => name === this.#unreadable?.name)) this.#unreadable = null;
    if (nowMs < this.#notBeforeMs) return;
    const total = pieces.reduce((sum, { bytes }) => sum + bytes, 0);
    const rate = Math.min(SCRUB.fastest, Math.max(SCRUB.slowest, total / SCRUB.everyMs));
    const all = pieces.toSorted((a, b) => (a.name < b.name ? 1 : -1));
    const left = all.filter(({ name }) => name < this.#lastName);
    this.#notBeforeMs = nowMs;
    for (const piece of (left.length > 0 ? left : all).slice(0, SCRUB.filesPerStep)) {
      if (piece.name === this.#unreadable?.name) this.#unreadable = null;
      const isSound = await isIntact(store, piece).catch((error: Error) => {
        if (!isUnreadable(error) || idOf(piece) === idOf(own)) throw error;
        this.#unreadable = { name: piece.name, message: asSentence(error.message) };
      });
      if (isSound === false) await markDamaged(store, piece);
      this.#lastName = piece.name;
      this.#notBeforeMs += piece.bytes / rate;
      // A full backup may be large, and merges wait for this step.
      if (isBackup(piece)) return;
    }
  }
}
