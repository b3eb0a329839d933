import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import type { MachineIdentity } from "../../state-machine.ts";
import { SnapshotCheck } from "../../state/snapshot-check.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";
import { MAX_WINDOW_PARTS } from "./snapshot-server.ts";

/**
 * How long to wait for the next part of a snapshot before probing the peer. The probe requests zero bytes, so that a
 * peer that is only slow sends nothing twice.
 */
const RETRY_MS = 1_000;
/** How many retries may go unanswered before the fetch is abandoned. The peer may be restarting. */
const MAX_RETRIES = bound("fetchRetries", 15, 2);
/** How many retries may go unanswered before another peer's snapshot is preferred. */
const PATIENT_RETRIES = bound("patientRetries", 5);
/**
 * At most this share of a snapshot is requested ahead of what is written to disk, so that it takes little memory beside
 * the state. The minimum is `MIN_WINDOW_PARTS`.
 */
const WINDOW_SHARE = 1 / 16;
const MIN_WINDOW_PARTS = 16;
/**
 * Limits the snapshot bytes in flight to what the link delivers in this time, because Paxos accept messages queue
 * behind them. `MIN_WINDOW_PARTS` parts may always be in flight.
 */
const WINDOW_MS = 500;

export interface SnapshotFetchDeps {
  readonly machine: MachineIdentity;
  /** The maximum bytes of snapshot data per message. */
  readonly partBytes: number;
  nowMs(): number;
  send(to: MemberId, message: PeerMessage): void;
  /** Whether the member still needs a snapshot of `slot`, because it has not applied that slot yet. */
  needs(slot: Slot): boolean;
  /** Writes the snapshot to disk. Resolves once it is synced and verified. */
  write(handle: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** The snapshot is durable: replace the state with it. Resolves once that is done. */
  install(handle: SnapshotHandle): Promise<void>;
  failed(error: unknown): void;
}

export type Chunk = Extract<PeerMessage, { type: "snapshotChunk" }>;

/**
 * Fetches one snapshot from one peer. Requests a window of bytes ahead of those that are written to disk. Requests
 * bytes again only if a later part shows that they were lost. The state is restored from disk after the old state is
 * discarded, because there may not be enough memory for both (rule 15a, full memory).
 */
export class SnapshotFetch {
  readonly from: MemberId;
  readonly minSlot: Slot;
  readonly #deps: SnapshotFetchDeps;
  readonly #check: SnapshotCheck;
  readonly #startedAtMs: number;
  #handle: SnapshotHandle | null = null;
  #size = 0;
  /** How many bytes of the snapshot are written to disk, received (`#offset`), and requested. */
  #written = 0;
  #offset = 0;
  #requested = 0;
  /**
   * Whether the bytes from `#offset` on were requested again after a lost part. Every later part reveals the same gap,
   * and must not cause another request.
   */
  #rewound = false;
  /** When a part last arrived, or a request was sent. */
  #activeAtMs = 0;
  #retries = 0;
  #ended = false;
  /** Whether the member has caught up from the log, so it no longer needs the snapshot. */
  #needless = false;
  /** Whether the storage has begun to read the parts. */
  #consumed = false;
  /** The received parts that are not written yet. */
  readonly #received: Uint8Array[] = [];
  /** Wakes the writer when a part has arrived. */
  #wake: (() => void) | null = null;

  constructor(deps: SnapshotFetchDeps, from: MemberId, minSlot: Slot) {
    this.#deps = deps;
    this.#check = new SnapshotCheck(deps.machine);
    this.from = from;
    this.minSlot = minSlot;
    this.#startedAtMs = deps.nowMs();
    this.#request(0);
  }

  /** Whether the fetch has succeeded, failed or been abandoned. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Whether the peer has not responded for so long that it may be gone for good. */
  get stalled(): boolean {
    return this.#retries > PATIENT_RETRIES.value;
  }

  /**
   * Whether all parts have arrived. From then on the fetch cannot be abandoned: the snapshot will be on disk, so the
   * state must be replaced to match.
   */
  get #complete(): boolean {
    return this.#handle !== null && this.#offset === this.#size;
  }

  /** Requests the next `length` bytes. */
  #request(length: number): void {
    this.#activeAtMs = this.#deps.nowMs();
    const slot = this.#handle?.slot ?? (0 as Slot);
    const offset = this.#requested;
    this.#requested += length;
    assert(this.#offset <= offset && this.#requested <= this.#size, "a fetch asks only for missing bytes");
    this.#deps.send(this.from, { type: "snapshotRequest", minSlot: this.minSlot, slot, offset, length });
  }

  #fillWindow(): void {
    const { partBytes } = this.#deps;
    const bytesPerMs = this.#written / Math.max(WINDOW_MS, this.#deps.nowMs() - this.#startedAtMs);
    const share = Math.floor(Math.min(this.#size * WINDOW_SHARE, bytesPerMs * WINDOW_MS) / partBytes);
    const windowBytes = partBytes * Math.min(MAX_WINDOW_PARTS.value, Math.max(MIN_WINDOW_PARTS, share));
    const end = Math.min(this.#size, this.#written + windowBytes);
    if (end > this.#requested && !this.#ended) this.#request(end - this.#requested);
  }

  take(from: MemberId, chunk: Chunk): void {
    if (this.#ended || from !== this.from) return;
    if (this.#handle === null) this.#begin(chunk);
    if (this.#handle?.slot !== chunk.handle.slot || this.#size !== chunk.size) return;
    this.#retries = 0;
    const end = chunk.offset + chunk.bytes.length;
    if (chunk.offset > this.#offset) return this.#rewind();
    if (end <= this.#offset || end > this.#requested) return;
    this.#received.push(chunk.bytes.slice(this.#offset - chunk.offset));
    this.#offset = end;
    this.#rewound = false;
    this.#activeAtMs = this.#deps.nowMs();
    this.#wake?.();
  }

  #rewind(): void {
    if (this.#rewound || this.#requested === this.#offset) return;
    this.#rewound = true;
    const length = this.#requested - this.#offset;
    this.#requested = this.#offset;
    this.#request(length);
  }

  #begin(chunk: Chunk): void {
    if (chunk.handle.slot < this.minSlot) return;
    this.#handle = chunk.handle;
    this.#size = chunk.size;
    void this.#finish(chunk.handle);
  }

  async #finish(handle: SnapshotHandle): Promise<void> {
    try {
      await this.#deps.write(handle, this.#parts());
      // Skip the install if the storage ignored the fetched snapshot. It does so if this member has meanwhile taken its
      // own at the same slot or a later one.
      if (!this.#consumed) return;
      await this.#deps.install(handle);
    } catch (error) {
      if (!this.#needless) this.#deps.failed(error);
    } finally {
      this.#ended = true;
    }
  }

  async *#parts(): AsyncGenerator<Uint8Array> {
    this.#consumed = true;
    while (this.#written < this.#size) {
      this.#fillWindow();
      while (this.#received.length === 0) {
        if (this.#ended) throw new Error("the snapshot transfer was abandoned");
        await new Promise<void>((resolve) => (this.#wake = resolve));
      }
      const part = this.#received.shift() as Uint8Array;
      this.#written += part.length;
      assert(this.#written <= this.#offset, "only bytes that have arrived are written");
      this.#check.push(part);
      yield part;
    }
    this.#check.finish((this.#handle as SnapshotHandle).checksum);
  }

  unavailable(from: MemberId): void {
    if (from === this.from) this.abandon();
  }

  /**
   * Asks for an empty part after a silence, or abandons the fetch after too many retries. Also abandons it if the
   * member catches up from the log first: as long as the snapshot is being written, this member cannot take its own.
   */
  tick(): void {
    if (this.#handle !== null && !this.#ended && !this.#complete && !this.#deps.needs(this.#handle.slot)) {
      this.#needless = true;
      return this.abandon();
    }
    const waits = this.#handle === null || this.#offset < this.#requested;
    if (this.#ended || !waits || this.#deps.nowMs() - this.#activeAtMs < RETRY_MS) return;
    this.#retries += 1;
    if (this.#retries > MAX_RETRIES.value) return this.abandon();
    this.#rewound = false;
    this.#request(0);
  }

  abandon(): void {
    if (this.#ended || this.#complete) return;
    this.#ended = true;
    this.#wake?.();
  }
}
