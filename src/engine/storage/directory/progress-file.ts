import type { FileSystem, Identity, KeptLog, Progress } from "../interface.ts";
import { join, PROGRESS_FILE } from "./directory-layout.ts";
import { readChecksummed, writeChecksummed } from "./checksummed-json.ts";
import { integer, orNull, shape, text } from "../../../base/input/checks.ts";
import { readMemberId } from "./origin.ts";

/**
 * How far a member's WAL was synced. It repeats the member's and the cluster's ids, so that `synod recover` has them if
 * `identity.json` or `bootstrap.json` is corrupt.
 */
export interface SyncWatermark extends Identity {
  readonly cluster: string | null;
  /** The batch with this sequence number was synced. Later batches may have been synced too. */
  readonly batch: number;
}

export type SavedProgress = SyncWatermark & Readonly<Omit<Progress, "save">>;

const readWatermark = shape<SyncWatermark>({ name: text, id: readMemberId, cluster: orNull(text), batch: integer });

/** Null if the file is missing, corrupt or unreadable. It holds only lower bounds, so a member can do without it. */
export function readProgress(fileSystem: FileSystem, directory: string): Promise<SavedProgress | null> {
  return readChecksummed(fileSystem, join(directory, PROGRESS_FILE))
    .then((saved) => saved && { peers: null, ...saved, ...readWatermark(saved, "") })
    .catch(() => null);
}

/** Writes the progress file. No write of the WAL ever waits for it. */
export class ProgressFile implements Progress {
  peers: unknown;
  confirmed: unknown;
  applied: Progress["applied"];
  copiedSlot: number | undefined;
  keptLog: KeptLog | undefined;
  #savedLog: KeptLog | undefined;
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #watermark: () => SyncWatermark;
  /** The document that this process last wrote, as JSON. */
  #saved: string | null = null;
  #writing: Promise<boolean> = Promise.resolve(true);
  /** Whether a write of the file is queued but has not started. Further calls of `save` share that write. */
  #queued = false;
  #closed = false;

  constructor(fileSystem: FileSystem, directory: string, saved: SavedProgress | null, watermark: () => SyncWatermark) {
    this.#fileSystem = fileSystem;
    this.#path = join(directory, PROGRESS_FILE);
    this.peers = saved?.peers ?? null;
    this.confirmed = saved?.confirmed;
    this.applied = saved?.applied;
    this.copiedSlot = saved?.copiedSlot;
    this.keptLog = this.#savedLog = saved?.keptLog;
    this.#watermark = watermark;
  }

  get isSaved(): boolean {
    return this.#saved !== null;
  }

  save(): Promise<boolean> {
    if (this.#queued || this.#closed) return this.#writing;
    this.#queued = true;
    this.#writing = this.#writing.then(() => this.#write());
    return this.#writing;
  }

  /** Saves even if nothing has changed. */
  rewrite(): Promise<boolean> {
    this.#saved = null;
    return this.save();
  }

  close(isWalDurable: boolean): Promise<boolean> {
    if (isWalDurable) this.#savedLog = this.keptLog;
    const saved = this.rewrite();
    this.#closed = true;
    return saved;
  }

  async #write(): Promise<boolean> {
    this.#queued = false;
    const { peers, confirmed, applied, copiedSlot } = this;
    const document = { ...this.#watermark(), peers, confirmed, applied, copiedSlot, keptLog: this.#savedLog };
    const json = JSON.stringify(document);
    if (json === this.#saved) return true;
    try {
      await writeChecksummed(this.#fileSystem, this.#path, document);
      this.#saved = json;
    } catch {
      // Ignore a failed save. The WAL reports a full or failing disk, and the previous file stays valid, because it
      // holds only lower bounds.
    }
    return json === this.#saved;
  }
}
