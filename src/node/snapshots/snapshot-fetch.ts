import type { MemberId, Slot } from "../../paxos/ids.ts";
import type { SnapshotHandle } from "../../paxos/records.ts";
import { SnapshotCheck } from "../../state/snapshot-check.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";

/** How long to wait for a response before repeating a request. */
const RETRY_MS = 1_000;
/** How many retries may go unanswered before the fetch is abandoned. The peer may be restarting. */
const MAX_RETRIES = 15;
/** How many retries may go unanswered before another peer's snapshot is preferred. */
const PATIENT_RETRIES = 5;
/**
 * Received parts become garbage, and V8 would let up to 64 MiB of it pile up. That is too much on top of the old state.
 */
const MAX_GARBAGE_BYTES = 16 * 1024 * 1024;

export interface SnapshotFetchPort {
  nowMs(): number;
  send(to: MemberId, message: PeerMessage): void;
  /** Whether the state is still wrong, or older than a snapshot at this slot. */
  needs(slot: Slot): boolean;
  /** Writes the snapshot to disk. Resolves once it is synced and verified. */
  write(handle: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** The snapshot is durable: replace the state with it. Resolves once that is done. */
  install(handle: SnapshotHandle): Promise<void>;
  /** Frees the memory of objects that are no longer in use. */
  collectGarbage(): void;
  failed(error: unknown): void;
}

type Chunk = Extract<PeerMessage, { type: "snapshotChunk" }>;

/**
 * Fetches one snapshot from one peer. Requests it in parts, and writes each part to disk as it arrives. The state is
 * restored from disk after the old state is discarded, because there may not be enough memory for both (rule 15a, full
 * memory).
 */
export class SnapshotFetch {
  readonly from: MemberId;
  readonly minSlot: Slot;
  readonly #port: SnapshotFetchPort;
  readonly #check = new SnapshotCheck();
  #handle: SnapshotHandle | null = null;
  #size = 0;
  #offset = 0;
  #requestedAtMs = 0;
  #retries = 0;
  #ended = false;
  /** Whether the member has caught up from the log, so it no longer needs the snapshot. */
  #needless = false;
  /** Whether the storage has begun to read the parts. */
  #consumed = false;
  /** The received part that is not written yet. At most one part is held. */
  #part: Uint8Array | null = null;
  /** Wakes the writer when a part has arrived. */
  #wake: (() => void) | null = null;

  constructor(port: SnapshotFetchPort, from: MemberId, minSlot: Slot) {
    this.#port = port;
    this.from = from;
    this.minSlot = minSlot;
    this.#request();
  }

  /** Whether the fetch has succeeded, failed or been abandoned. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Whether the peer has not responded for so long that it may be gone for good. */
  get stalled(): boolean {
    return this.#retries > PATIENT_RETRIES;
  }

  /**
   * Whether all parts have arrived. From then on the fetch cannot be abandoned: the snapshot will be on disk, so the
   * state must be replaced to match.
   */
  get #complete(): boolean {
    return this.#handle !== null && this.#offset === this.#size;
  }

  #request(): void {
    this.#requestedAtMs = this.#port.nowMs();
    const slot = this.#handle?.slot ?? (0 as Slot);
    this.#port.send(this.from, { type: "snapshotRequest", minSlot: this.minSlot, slot, offset: this.#offset });
  }

  take(from: MemberId, chunk: Chunk): void {
    if (this.#ended || from !== this.from || chunk.offset !== this.#offset || this.#part !== null) return;
    if (this.#handle === null) this.#begin(chunk);
    if (this.#handle?.slot !== chunk.handle.slot || this.#size !== chunk.size) return;
    if (chunk.bytes.length === 0 && this.#offset < this.#size) return;
    this.#retries = 0;
    this.#offset += chunk.bytes.length;
    this.#part = chunk.bytes.slice();
    this.#wake?.();
  }

  #begin(chunk: Chunk): void {
    if (chunk.handle.slot < this.minSlot) return;
    this.#handle = chunk.handle;
    this.#size = chunk.size;
    void this.#finish(chunk.handle);
  }

  async #finish(handle: SnapshotHandle): Promise<void> {
    try {
      await this.#port.write(handle, this.#parts());
      // If this member has meanwhile taken a snapshot of its own at this slot or above, the storage keeps the local
      // snapshot and never reads the fetched one.
      if (!this.#consumed) return;
      await this.#port.install(handle);
    } catch (error) {
      if (!this.#needless) this.#port.failed(error);
    } finally {
      this.#ended = true;
    }
  }

  async *#parts(): AsyncGenerator<Uint8Array> {
    this.#consumed = true;
    let written = 0;
    let garbage = 0;
    while (written < this.#size) {
      while (this.#part === null) {
        if (this.#ended) throw new Error("the snapshot transfer was abandoned");
        await new Promise<void>((resolve) => (this.#wake = resolve));
      }
      const part = this.#part;
      this.#part = null;
      written += part.length;
      if (this.#offset < this.#size) this.#request();
      this.#check.push(part);
      yield part;
      garbage += part.length;
      if (garbage < MAX_GARBAGE_BYTES) continue;
      garbage = 0;
      this.#port.collectGarbage();
    }
    this.#check.finish((this.#handle as SnapshotHandle).checksum);
  }

  unavailable(from: MemberId): void {
    if (from === this.from) this.abandon();
  }

  /**
   * Retries an unanswered request, or abandons the fetch after too many retries. Also abandons it if the member catches
   * up from the log first: as long as the snapshot is being written, this member cannot take its own.
   */
  tick(): void {
    if (this.#handle !== null && !this.#ended && !this.#complete && !this.#port.needs(this.#handle.slot)) {
      this.#needless = true;
      return this.abandon();
    }
    if (this.#ended || this.#complete || this.#part !== null || this.#port.nowMs() - this.#requestedAtMs < RETRY_MS)
      return;
    this.#retries += 1;
    if (this.#retries > MAX_RETRIES) return this.abandon();
    this.#request();
  }

  abandon(): void {
    if (this.#ended || this.#complete) return;
    this.#ended = true;
    this.#wake?.();
  }
}
