import { isMemberId } from "../../../paxos/ids.ts";
import type { FileSystem, Identity, Progress } from "../interface.ts";
import { join, PROGRESS_FILE } from "./folder-layout.ts";
import { readSealed, writeSealed } from "./sealed-document.ts";

/** The synced end of a member's log. The names also stand in for damaged documents during a salvage. */
export interface SyncedMark extends Identity {
  readonly cluster: string | null;
  /** The batch with this sequence number was synced. Later batches may have been synced too. */
  readonly batch: number;
}

export interface SavedProgress extends SyncedMark {
  readonly peers: unknown;
  readonly confirmed: unknown;
}

/** Null if the file is missing, damaged or unreadable. It holds only lower bounds, so a member can do without it. */
export async function readProgress(fileSystem: FileSystem, folder: string): Promise<SavedProgress | null> {
  const document = await readSealed(fileSystem, join(folder, PROGRESS_FILE)).catch(() => null);
  const { name, id, cluster, batch, peers = null, confirmed } = document ?? {};
  if (typeof name !== "string" || typeof id !== "string" || !isMemberId(id) || typeof batch !== "number") return null;
  return { name, id, cluster: typeof cluster === "string" ? cluster : null, batch, peers, confirmed };
}

/** Writes the progress file. No write of the log ever waits for it. */
export class ProgressFile implements Progress {
  peers: unknown;
  confirmed: unknown;
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #mark: () => SyncedMark;
  /** The document that this process last wrote, as JSON. */
  #saved: string | null = null;
  #writing: Promise<void> = Promise.resolve();
  /** A write is queued behind the running one. Further calls share it. */
  #queued = false;
  #closed = false;

  constructor(fileSystem: FileSystem, folder: string, saved: SavedProgress | null, mark: () => SyncedMark) {
    this.#fileSystem = fileSystem;
    this.#path = join(folder, PROGRESS_FILE);
    this.peers = saved?.peers ?? null;
    this.confirmed = saved?.confirmed;
    this.#mark = mark;
  }

  get isSaved(): boolean {
    return this.#saved !== null;
  }

  save(): Promise<void> {
    if (this.#queued || this.#closed) return this.#writing;
    this.#queued = true;
    this.#writing = this.#writing.then(() => this.#write());
    return this.#writing;
  }

  /** Saves even if nothing has changed. */
  rewrite(): Promise<void> {
    this.#saved = null;
    return this.save();
  }

  close(): Promise<void> {
    const saved = this.rewrite();
    this.#closed = true;
    return saved;
  }

  async #write(): Promise<void> {
    this.#queued = false;
    const document = { ...this.#mark(), peers: this.peers, confirmed: this.confirmed };
    const json = JSON.stringify(document);
    if (json === this.#saved) return;
    try {
      await writeSealed(this.#fileSystem, this.#path, document);
      this.#saved = json;
    } catch {
      // The disk is full or fails, which the log reports. The older file is still true.
    }
  }
}
