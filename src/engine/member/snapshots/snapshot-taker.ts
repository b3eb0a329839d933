import { assert } from "../../../base/codec/assert.ts";
import { DEFAULT_SEGMENT_BYTES } from "../../../base/defaults.ts";
import type { StateSnapshot } from "../../state/snapshot.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "parts" | "machine" | "clock" | "core" | "applier" | "status" | "step" | "state">;

/** The pause after a failed attempt. On a full disk each attempt costs as much as a success. */
const RETRY_MS = 2_000;
/**
 * This many records cost as much as `everyBytes`, however small they are. Each may be a batch of its own, which a
 * replay checks and decodes, and which takes two sectors with its mark.
 */
const EVERY_RECORDS = 16_384;

/**
 * Takes snapshots, one at a time, so that the log stays bounded (rule 20, verified snapshot).
 *
 * A snapshot is due when a replay would cost as much as the last snapshot did, and at least `everyBytes`. So snapshots
 * write about as much as the log does. It is due earlier if the disk has no room for such a log.
 */
export class SnapshotTaker {
  readonly #context: Needs;
  readonly #everyBytes: number;
  #running: Promise<void> | null = null;
  /** The running snapshot fits on the disk beside this much log. */
  #maxLogBytes = Infinity;
  #requested = false;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(context: Needs, everyBytes: number) {
    this.#context = context;
    this.#everyBytes = everyBytes;
  }

  /** Takes a snapshot as soon as possible, whatever the size of the log. */
  request(): void {
    this.#requested = true;
  }

  /** A user's machine gets a last snapshot, so that new code replays nothing. It never throws. */
  async stop(): Promise<void> {
    const { machine, applier, clock, status } = this.#context;
    await this.#running;
    if (!machine.runsUserCode || status.has("fenced") || status.has("hashUnchecked") || status.isDiverged) return;
    while (applier.midEntry && applier.run()) await new Promise<void>((resolve) => clock.defer(resolve));
    this.#start();
    await this.#running;
  }

  /** Whether a snapshot is being written or due. */
  get busy(): boolean {
    if (this.#running !== null || this.#requested) return true;
    const { parts, state, applier, core } = this.#context;
    const { snapshotBytes } = parts.storage.stats();
    const replayCost = this.#logCost + state.workSinceSnapshot;
    const limit = Math.min(Math.max(this.#everyBytes, snapshotBytes), this.#roomBytes);
    return replayCost >= limit && applier.slot > core.status().snapshotSlot;
  }

  /** Whether the log has outgrown its share of the disk. */
  get isOverdue(): boolean {
    return this.#logCost >= this.#roomBytes;
  }

  get #logCost(): number {
    const { bytesSinceSnapshot, recordsSinceSnapshot } = this.#context.parts.storage.stats();
    return bytesSinceSnapshot + (recordsSinceSnapshot / EVERY_RECORDS) * this.#everyBytes;
  }

  /** Whether more log could fill the disk before the running snapshot is complete. Then nothing could free it. */
  get needsRoom(): boolean {
    return this.#running !== null && this.#context.parts.storage.stats().bytesSinceSnapshot >= this.#maxLogBytes;
  }

  /**
   * The disk holds two snapshots for a moment. A third of the rest is for the log until the next one, a third for the
   * log while that is written, and a third for the growth of the state. No snapshot frees less than a segment.
   */
  get #roomBytes(): number {
    const { disk, storage } = this.#context.parts;
    return Math.max(DEFAULT_SEGMENT_BYTES, ((disk?.usableBytes ?? Infinity) - 2 * storage.stats().snapshotBytes) / 3);
  }

  tick(): void {
    if (this.#running === null && this.#context.clock.nowMs() >= this.#notBeforeMs && this.busy) this.#start();
  }

  #start(): void {
    const { clock, applier, core, state, status, parts } = this.#context;
    const { slot, canSnapshot } = applier;
    if (status.has("forked") || status.isDiverged || !canSnapshot || slot <= core.status().snapshotSlot) return;
    // A snapshot would make a wrong replay permanent. But a full disk may need one before the replay can end.
    if (status.has("hashUnchecked") && (status.has("fenced") || !parts.storage.stats().full)) return;
    this.#requested = false;
    this.#maxLogBytes = 2 * this.#roomBytes;
    const mustSucceed = state.workSinceSnapshot === Infinity;
    this.#running = this.take()
      .catch((error: unknown) => {
        this.#requested ||= mustSucceed;
        this.#notBeforeMs = clock.nowMs() + RETRY_MS;
        this.#context.parts.observer.warning("a snapshot could not be taken", error);
      })
      .finally(() => (this.#running = null));
  }

  /** Writes the state as it is now. */
  async take(): Promise<void> {
    const { applier, core, state } = this.#context;
    assert(applier.canSnapshot, "a snapshot holds a loaded state that has reached its configuration");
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
