import type { SnapshotHandle } from "../../paxos/records.ts";
import type { StateSnapshot } from "../../state/snapshot.ts";

/** The pause after a failed attempt. On a full disk each attempt costs as much as a success. */
const RETRY_MS = 2_000;

export interface SnapshotTakerDeps {
  nowMs(): number;
  /** Bytes written to the log since the last snapshot. Expensive commands count with the work of replaying them. */
  bytesSinceSnapshot(): number;
  /** The size of the newest snapshot; 0 if there is none. */
  snapshotBytes(): number;
  /** Freezes the applied state with its header; null if that is not possible now. */
  freeze(): { readonly handle: SnapshotHandle; readonly snapshot: StateSnapshot } | null;
  write(handle: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  taken(handle: SnapshotHandle): void;
  failed(error: unknown): void;
}

/** How much the log grows between two snapshots, in bytes. */
export interface SnapshotPace {
  /** The minimum growth. */
  readonly everyBytes: number;
  /** The maximum growth, because a restart loads this part of the log into memory (rule 15a, full memory). */
  readonly maxLogBytes: number;
}

/**
 * Takes snapshots, one at a time, so that the log stays bounded (rule 20, verified snapshot). One is due when the log
 * has grown by half the size of the last one, within the bounds of `SnapshotPace`.
 */
export class SnapshotTaker {
  readonly #deps: SnapshotTakerDeps;
  readonly #pace: SnapshotPace;
  #running: Promise<void> | null = null;
  #requested = false;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(deps: SnapshotTakerDeps, pace: SnapshotPace) {
    this.#deps = deps;
    this.#pace = pace;
  }

  /** Takes a snapshot as soon as possible, whatever the size of the log. */
  request(): void {
    this.#requested = true;
  }

  get running(): Promise<void> | null {
    return this.#running;
  }

  /** Whether a snapshot is being written or due. */
  get busy(): boolean {
    if (this.#running !== null || this.#requested) return true;
    const { everyBytes, maxLogBytes } = this.#pace;
    // A restart replays the log since the last snapshot, which takes longer than reading a snapshot. On the other
    // hand, snapshots should not write more than twice as much as the log does. With little memory, the member
    // cannot wait until the log reaches half the size of a snapshot.
    const worthwhile = Math.max(everyBytes, this.#deps.snapshotBytes() / 2);
    return this.#deps.bytesSinceSnapshot() >= Math.min(worthwhile, maxLogBytes);
  }

  tick(): void {
    if (this.#running !== null || this.#deps.nowMs() < this.#notBeforeMs || !this.busy) return;
    const frozen = this.#deps.freeze();
    if (frozen === null) return;
    this.#requested = false;
    this.#running = this.#take(frozen.handle, frozen.snapshot).finally(() => (this.#running = null));
  }

  async #take(handle: SnapshotHandle, snapshot: StateSnapshot): Promise<void> {
    try {
      await this.#deps.write(handle, asyncChunks(snapshot.chunks(true)));
      this.#deps.taken(handle);
    } catch (error) {
      this.#notBeforeMs = this.#deps.nowMs() + RETRY_MS;
      this.#deps.failed(error);
    } finally {
      snapshot.release();
    }
  }
}

/** Yields the chunks asynchronously. The writer waits for the disk after each one, so other work can run in between. */
async function* asyncChunks(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
