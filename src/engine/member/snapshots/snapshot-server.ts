import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { SnapshotReader, Storage } from "../../storage/interface.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";

/** Bytes of snapshot data per message. */
export const SNAPSHOT_PART_BYTES = 192 * 1024;
/** The most parts that one request can ask for. They fit in the queue of a link, beside accepts and chosen entries. */
export const MAX_WINDOW_PARTS = bound("windowParts", 64);
/** The maximum number of concurrent transfers. A transfer that gets no request for `IDLE_MS` is closed. */
const MAX_TRANSFERS = 16;
/**
 * A snapshot transfer is closed after this long without a request. The peer asks at least once per part, and a part
 * takes far less than this even at 20 Mbit/s.
 */
const IDLE_MS = 10_000;

export interface SnapshotServerDeps {
  /** The maximum bytes of snapshot data per message. */
  readonly partBytes: number;
  nowMs(): number;
  send(to: MemberId, message: PeerMessage): void;
  /** Asks for a new snapshot as soon as possible. */
  requestSnapshot(): void;
  /** Whether clients are waiting for this member. */
  busy(): boolean;
  after(ms: number, task: () => void): void;
  failed(error: unknown): void;
}

/**
 * How many snapshot parts are read from disk at once. A read takes a few turns of the event loop, so with one part per
 * read, a busy member would leave the link idle.
 */
const PARTS_PER_READ = bound("partsPerRead", 4);
/**
 * The pause before each read of the snapshot file while this member has pending writes. It throttles a transfer to
 * about 1.5 Gbit/s.
 */
const PACE_MS = 4;

type Request = Omit<Extract<PeerMessage, { type: "snapshotRequest" }>, "type">;

interface Transfer {
  readonly reader: SnapshotReader;
  usedAtMs: number;
  /** The bytes from `next` to `end` were requested, and are not being read yet. */
  next: number;
  end: number;
  sending: boolean;
}

/**
 * Serves the newest snapshot to peers. A peer requests bytes ahead of those that have arrived, and so sets the window.
 * A snapshot stays open until its peer stops asking.
 */
export class SnapshotServer {
  readonly #storage: Storage;
  readonly #deps: SnapshotServerDeps;
  readonly #transfers = new Map<MemberId, Transfer>();
  /** Peers for which a snapshot is being opened. */
  readonly #opening = new Set<MemberId>();

  constructor(storage: Storage, deps: SnapshotServerDeps) {
    this.#storage = storage;
    this.#deps = deps;
  }

  /** Whether there are transfers for `tick` to close. */
  get serves(): boolean {
    return this.#transfers.size + this.#opening.size > 0;
  }

  /** The lowest slot of the snapshots that peers are reading; Infinity if there is none. */
  get lowestSlot(): number {
    let slot = Infinity;
    for (const { reader } of this.#transfers.values()) slot = Math.min(slot, reader.handle.slot);
    return slot;
  }

  /** Answers one request. While a snapshot is being opened for a peer, its further requests are ignored. */
  async answer(from: MemberId, request: Request): Promise<void> {
    if (this.#opening.has(from)) return;
    try {
      const known = this.#transfers.get(from);
      const transfer = known?.reader.handle.slot === request.slot ? known : await this.#open(from, request);
      if (transfer === null) return this.#deps.send(from, { type: "snapshotUnavailable", minSlot: request.minSlot });
      const { size } = transfer.reader;
      const offset = Math.min(request.offset, size);
      transfer.usedAtMs = this.#deps.nowMs();
      // If the requested range does not follow the previous one, as after a lost part, continue from the new offset.
      if (offset !== transfer.end) transfer.next = offset;
      transfer.end = Math.min(size, offset + Math.min(request.length, MAX_WINDOW_PARTS.value * this.#deps.partBytes));
      if (!transfer.sending) await this.#send(from, transfer);
    } catch (error) {
      this.#deps.failed(error);
      await this.#end(from);
    }
  }

  /** Sends the requested parts, or an empty one if there are none. */
  async #send(to: MemberId, transfer: Transfer): Promise<void> {
    const { reader } = transfer;
    assert(!transfer.sending, "a transfer has one read at a time, so its parts leave in order");
    transfer.sending = true;
    do {
      if (this.#deps.busy()) await new Promise<void>((resolve) => this.#deps.after(PACE_MS, resolve));
      // Stop if the transfer was closed while this loop waited.
      if (this.#transfers.get(to) !== transfer) return;
      const offset = transfer.next;
      transfer.next = Math.min(transfer.end, offset + PARTS_PER_READ.value * this.#deps.partBytes);
      const bytes = await reader.read(offset, transfer.next - offset).catch((error: unknown) => {
        // Ignore the error if the transfer was closed during the read: it says nothing about the disk.
        if (this.#transfers.get(to) === transfer) throw error;
        return null;
      });
      if (bytes === null) return;
      this.#sendParts(to, reader, offset, bytes);
    } while (transfer.next < transfer.end);
    transfer.sending = false;
  }

  #sendParts(to: MemberId, { handle, size }: SnapshotReader, offset: number, read: Uint8Array): void {
    const { partBytes } = this.#deps;
    for (let at = 0; at === 0 || at < read.length; at += partBytes) {
      const bytes = read.subarray(at, at + partBytes);
      this.#deps.send(to, { type: "snapshotChunk", handle, size, offset: offset + at, bytes });
    }
  }

  async #open(from: MemberId, request: Request): Promise<Transfer | null> {
    this.#opening.add(from);
    try {
      await this.#end(from);
      return await this.#begin(from, request);
    } finally {
      this.#opening.delete(from);
    }
  }

  /**
   * Begins a transfer of the newest snapshot. Returns null if the peer has to start over. If the newest snapshot is too
   * old for the peer, also requests a new one.
   */
  async #begin(from: MemberId, { minSlot, slot }: Request): Promise<Transfer | null> {
    if (this.#transfers.size >= MAX_TRANSFERS) return null;
    const reader = await this.#storage.openSnapshot();
    // A peer that resumes a transfer names its snapshot by `slot`. It must start over if that is no longer the newest.
    const replaced = reader !== null && slot !== 0 && reader.handle.slot !== slot;
    if (reader === null || reader.handle.slot < minSlot || replaced) {
      await reader?.close();
      if (!replaced) this.#deps.requestSnapshot();
      return null;
    }
    const transfer = { reader, usedAtMs: this.#deps.nowMs(), next: 0, end: 0, sending: false };
    this.#transfers.set(from, transfer);
    return transfer;
  }

  async #end(peer: MemberId): Promise<void> {
    const transfer = this.#transfers.get(peer);
    if (transfer === undefined) return;
    this.#transfers.delete(peer);
    await transfer.reader.close();
  }

  /** Closes transfers whose peers have stopped asking. */
  async tick(): Promise<void> {
    const nowMs = this.#deps.nowMs();
    for (const [peer, transfer] of this.#transfers) {
      if (nowMs - transfer.usedAtMs > IDLE_MS && !transfer.sending) await this.#end(peer);
    }
  }

  async close(): Promise<void> {
    for (const peer of [...this.#transfers.keys()]) await this.#end(peer);
  }
}
