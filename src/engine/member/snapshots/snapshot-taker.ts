import type { StateSnapshot } from "../../state/snapshot.ts";
import type { Context } from "../context.ts";

/** The pause after a failed attempt. On a full disk each attempt costs as much as a success. */
const RETRY_MS = 2_000;

/**
 * Takes snapshots, one at a time, so that the log stays bounded (rule 20, verified snapshot). One is due when the log
 * has grown by half the size of the last one, and by at least `everyBytes`. A restart loads this part of the log into
 * memory, so the memory plan bounds it (rule 15a, full memory).
 */
export class SnapshotTaker {
  readonly #context: Context;
  readonly #everyBytes: number;
  #running: Promise<void> | null = null;
  #requested = false;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, everyBytes: number) {
    this.#context = context;
    this.#everyBytes = everyBytes;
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
    const { parts, state, plan } = this.#context;
    const { snapshotBytes, bytesSinceSnapshot } = parts.storage.stats();
    // A restart replays the log since the last snapshot, which takes longer than reading a snapshot. On the other
    // hand, snapshots should not write more than twice as much as the log does. With little memory, the member
    // cannot wait until the log reaches half the size of a snapshot.
    const worthwhile = Math.max(this.#everyBytes, snapshotBytes / 2);
    return bytesSinceSnapshot + state.workSinceSnapshot >= Math.min(worthwhile, plan.logBytes);
  }

  tick(): void {
    const { clock, applier, core, disputed, replaying, unverified, fence, parts } = this.#context;
    if (this.#running !== null || clock.nowMs() < this.#notBeforeMs || !this.busy) return;
    const { slot, canSnapshot } = applier;
    if (disputed || !canSnapshot || slot <= core.status().snapshotSlot) return;
    // After a restart, replay the log on disk first. A snapshot taken halfway would barely shorten it.
    if (replaying) return;
    // A snapshot would make a wrong replay permanent. But a full disk may need one before the replay can end.
    if (unverified && (fence !== null || !parts.storage.stats().full)) return;
    this.#requested = false;
    this.#running = this.take()
      .catch((error: unknown) => {
        this.#notBeforeMs = clock.nowMs() + RETRY_MS;
        this.#context.parts.observer.warning("a snapshot could not be taken", error);
      })
      .finally(() => (this.#running = null));
  }

  /** Writes the state as it is now. */
  async take(): Promise<void> {
    const { applier, core, state } = this.#context;
    state.workSinceSnapshot = 0;
    const handle = { ...applier.handle(), promised: core.ballot };
    const snapshot: StateSnapshot = state.snapshot();
    try {
      await this.#context.parts.storage.writeSnapshot(handle, asyncChunks(snapshot.chunks(true)));
      this.#context.step({ type: "snapshotTaken", handle });
    } finally {
      snapshot.release();
    }
  }
}

/** Yields the chunks asynchronously. The writer waits for the disk after each one, so other work can run in between. */
async function* asyncChunks(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
