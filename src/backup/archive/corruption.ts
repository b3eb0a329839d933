import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import { readDigest } from "../files/backup-reader.ts";
import { type BackupStore, isUnreadable } from "../files/backup-store.ts";
import { type TimelineId, fileName, idOf, isBackup, type ArchiveFile } from "./archive-file.ts";
import { readChecksummed } from "./log-segment.ts";

/** The suffix of the empty file that marks an archived file as corrupt, so that every listing shows the corruption. */
export const CORRUPT = ".corrupt";
/**
 * The scrubber aims to read the whole archive once a day. `slowest` and `fastest` bound its rate, in bytes per
 * millisecond.
 */
const SCRUB = { everyMs: 86_400_000, slowest: 4, fastest: 4_000, filesPerStep: 16 };

/** The risk of moving an unreadable file out of an archive, for each kind of file. */
const WITHOUT = {
  backup: "a restore needs an older backup and may take its access rules, which can bring back revoked permissions",
  segment: "a restore lacks its writes and all later ones, unless a later full backup has them",
};

/** The result of `read`, or a message that names the corrupt file. A store that fails proves no corruption, and throws. */
export function orCorruption<T>(store: BackupStore, file: ArchiveFile, read: Promise<T>): Promise<T | string> {
  return read.catch((error: SynodError) => {
    if (isUnreadable(error)) {
      const advice = `Without it, ${WITHOUT[file.kind]}. If it cannot be made readable, move it out of the archive.`;
      throw new SynodError(error.code, `${asSentence(error.message)} ${advice}`, error.details);
    }
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_BAD_BACKUP") throw error;
    return isBackup(file) ? `${store.locate(file.name)}: ${error.message}` : error.message;
  });
}

export function markCorrupt(store: BackupStore, { name }: ArchiveFile): Promise<void> {
  return store.put(name + CORRUPT, new Uint8Array());
}

/** Whether the file still has the digest in its name. Throws any error from the store. */
export async function isIntact(store: BackupStore, file: ArchiveFile): Promise<boolean> {
  if (!isBackup(file)) return typeof (await orCorruption(store, file, readChecksummed(store, file))) !== "string";
  return fileName(file, (await orCorruption(store, file, store.read(file.name, readDigest))) ?? "") === file.name;
}

/** The files that a restore of a timeline's newest state needs: its newest full backup, and the log after it. */
function neededFiles(sorted: readonly ArchiveFile[]): ArchiveFile[] {
  return sorted.slice(Math.max(0, sorted.findLastIndex(isBackup)));
}

/** Reads all files again and again, from the newest on, and marks the corrupt ones. */
export class Scrubber {
  #lastName = "";
  /** The name of the file at which the last step failed. */
  #stuckAt = "";
  /** The name of the last full backup that `unreadableAmong` found intact. */
  #readBack = "";
  #notBeforeMs = -Infinity;
  /** The last file that the scrubber could not read, among those that the newest state does not need. */
  #unreadable: { readonly name: string; readonly message: string } | null = null;

  /** Names a file that could not be verified, and that the newest state does not need. */
  get warnings(): string[] {
    return this.#unreadable === null ? [] : [this.#unreadable.message];
  }

  /**
   * Checks that the files needed for a restore are readable, reading at most one for each call. That is the newest full
   * backup until it has been found intact once, and afterwards any needed file at which the scrubber is stuck. Returns
   * an error if that file is unreadable, or if the new backup is corrupt, and otherwise undefined.
   */
  async unreadableAmong(store: BackupStore, files: readonly ArchiveFile[]): Promise<unknown> {
    const newest = files.findLast(isBackup);
    const isNew = newest !== undefined && newest.name !== this.#readBack;
    const file = isNew ? newest : neededFiles(files).find(({ name }) => name === this.#stuckAt);
    const outcome = file && (await isIntact(store, file).catch((error: unknown) => error));
    if (!isNew || isUnreadable(outcome)) return isUnreadable(outcome) ? outcome : undefined;
    if (outcome === false) {
      await markCorrupt(store, newest);
      return new SynodError("SYNOD_ERR_BAD_BACKUP", `${store.locate(newest.name)} is corrupt.`);
    }
    if (outcome !== true) throw outcome;
    this.#readBack = newest.name;
    return undefined;
  }

  /**
   * Verifies the next few files, if the rate allows it. `nowMs` is monotonic. Throws in each step while a file is
   * unreadable that the newest state of the timeline `own` needs. Any other unreadable file is only a warning.
   */
  async step(store: BackupStore, files: readonly ArchiveFile[], own: TimelineId, nowMs: number): Promise<void> {
    if (!files.some(({ name }) => name === this.#unreadable?.name)) this.#unreadable = null;
    if (nowMs < this.#notBeforeMs) return;
    const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
    const rate = Math.min(SCRUB.fastest, Math.max(SCRUB.slowest, total / SCRUB.everyMs));
    const all = files.toSorted((a, b) => (a.name < b.name ? 1 : -1));
    const left = all.filter(({ name }) => name < this.#lastName);
    const needed = neededFiles(files.filter((file) => idOf(file) === idOf(own)));
    this.#notBeforeMs = nowMs;
    for (const file of (left.length > 0 ? left : all).slice(0, SCRUB.filesPerStep)) {
      if (file.name === this.#unreadable?.name) this.#unreadable = null;
      const isSound = await isIntact(store, file).catch((error: Error) => {
        this.#stuckAt = file.name;
        if (!isUnreadable(error) || needed.includes(file)) throw error;
        this.#unreadable = { name: file.name, message: asSentence(error.message) };
      });
      if (isSound === false) await markCorrupt(store, file);
      [this.#lastName, this.#stuckAt] = [file.name, ""];
      this.#notBeforeMs += file.bytes / rate;
      // End this scrubbing step after a full backup, because it may be large, and segments are merged only afterwards.
      if (isBackup(file)) return;
    }
  }
}
