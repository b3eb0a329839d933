import { assert } from "../../../base/codec/assert.ts";
import { DEFAULT_SEGMENT_BYTES } from "../../../base/defaults.ts";
import type { StateSnapshot } from "../../state/snapshot.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "parts" | "machine" | "clock" | "core" | "applier" | "status" | "step" | "state">;

/** The pause after a failed snapshot, because on a full disk a failed attempt costs as much as a successful one. */
const RETRY_MS = 2_000;
/**
 * Makes many small WAL records trigger a snapshot sooner: this many count as an extra `everyBytes` of log. Even a tiny
 * record can be a batch of its own, which a replay must check and decode, and which takes two sectors with its end
 * marker.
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
  /** How large the WAL may grow before the snapshot that is being written would no longer fit on the disk. */
  #maxWalBytes = Infinity;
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

  /**
   * Waits for the running snapshot. With `runsUserCode`, then takes a final one, so that a new release of the
   * application has nothing to replay. Never throws.
   */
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
    const replayCost = this.#walCost + state.workSinceSnapshot;
    const limit = Math.min(Math.max(this.#everyBytes, snapshotBytes), this.#roomBytes);
    return replayCost >= limit && applier.slot > core.status().snapshotSlot;
  }

  /** Whether the log has outgrown its share of the disk. */
  get isOverdue(): boolean {
    return this.#walCost >= this.#roomBytes;
  }

  get #walCost(): number {
    const { bytesSinceSnapshot, recordsSinceSnapshot } = this.#context.parts.storage.stats();
    return bytesSinceSnapshot + (recordsSinceSnapshot / EVERY_RECORDS) * this.#everyBytes;
  }

  /**
   * Whether writes must wait, because more WAL could fill the disk before the running snapshot is complete. Only a
   * complete snapshot frees WAL space.
   */
  get needsRoom(): boolean {
    return this.#running !== null && this.#context.parts.storage.stats().bytesSinceSnapshot >= this.#maxWalBytes;
  }

  /**
   * How large the WAL may grow before a snapshot is due. The disk briefly holds two snapshots. The remaining space is
   * split in three: the WAL until the next snapshot, the WAL while that is written, and growth of the state. The
   * minimum is one segment, because a snapshot cannot free less.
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
    // Until the replayed state's hash is checked, a snapshot could make a wrong state permanent. Take one only if the
    // disk is full, because the replay may then be unable to finish without it.
    if (status.has("hashUnchecked") && (status.has("fenced") || !parts.storage.stats().full)) return;
    this.#requested = false;
    this.#maxWalBytes = 2 * this.#roomBytes;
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
