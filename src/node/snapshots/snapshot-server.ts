import type { MemberId, Slot } from "../../paxos/ids.ts";
import type { SnapshotReader, Storage } from "../../storage/interface.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";

/** Bytes of snapshot data per message. */
export const SNAPSHOT_PART_BYTES = 192 * 1024;
/** The maximum number of concurrent transfers. A transfer that gets no request for `IDLE_MS` is closed. */
const MAX_TRANSFERS = 16;
/** A fetcher asks again at least once per part, and a part takes far less than this even at 20 Mbit/s. */
const IDLE_MS = 10_000;

export interface SnapshotServerPort {
  /** The maximum bytes of snapshot data per message. */
  readonly partBytes: number;
  nowMs(): number;
  send(to: MemberId, message: PeerMessage): void;
  /** Asks for a new snapshot as soon as possible. */
  requestSnapshot(): void;
  /** The lowest slot of the snapshots that peers are reading, or null. Later log entries must be kept for them. */
  wanted(above: Slot | null): void;
  /** Whether clients are waiting for this member. */
  busy(): boolean;
  after(ms: number, task: () => void): void;
  failed(error: unknown): void;
}

/**
 * The maximum delay before each part while clients are waiting for this member, and the maximum total delay per
 * transfer. The log entries after the snapshot must be kept until the transfer ends, so a large snapshot is sent at a
 * higher rate.
 */
const PACE_MS = 15;
const ALL_PAUSES_MS = 3_000;
/**
 * After a peer receives a snapshot, it needs the log entries that follow it. So for this long after a transfer starts,
 * this member takes no new snapshot, which would truncate its log. If the log uses too much memory in the meantime,
 * writes wait. This limit keeps a slow peer from blocking them any longer.
 */
const YOUNG_MS = 20_000;

interface Transfer {
  readonly reader: SnapshotReader;
  readonly startedAtMs: number;
  usedAtMs: number;
}

/** Serves the newest snapshot to peers, one part per request. A snapshot stays open until its peer stops asking. */
export class SnapshotServer {
  readonly #storage: Storage;
  readonly #port: SnapshotServerPort;
  readonly #transfers = new Map<MemberId, Transfer>();
  readonly #busy = new Set<MemberId>();

  constructor(storage: Storage, port: SnapshotServerPort) {
    this.#storage = storage;
    this.#port = port;
  }

  /** Whether there are transfers for `tick` to close. */
  get serves(): boolean {
    return this.#transfers.size + this.#busy.size > 0;
  }

  /** Whether a transfer started within the last `YOUNG_MS`. */
  get isYoung(): boolean {
    const nowMs = this.#port.nowMs();
    return [...this.#transfers.values()].some(({ startedAtMs }) => nowMs - startedAtMs < YOUNG_MS);
  }

  /** Answers one request. Until it is answered, further requests from the same peer are ignored. */
  async answer(
    from: MemberId,
    request: { readonly minSlot: Slot; readonly slot: Slot; readonly offset: number },
  ): Promise<void> {
    if (this.#busy.has(from)) return;
    this.#busy.add(from);
    try {
      const transfer = await this.#transferFor(from, request);
      if (transfer === null) return this.#port.send(from, { type: "snapshotUnavailable", minSlot: request.minSlot });
      transfer.usedAtMs = this.#port.nowMs();
      const { handle, size } = transfer.reader;
      const offset = Math.min(request.offset, size);
      if (this.#port.busy()) await new Promise<void>((resolve) => this.#port.after(this.#pauseMs(size), resolve));
      // The server may have closed during the pause.
      if (this.#transfers.get(from) !== transfer) return;
      const bytes = await transfer.reader.read(offset, Math.min(this.#port.partBytes, size - offset));
      this.#port.send(from, { type: "snapshotChunk", handle, size, offset, bytes });
    } catch (error) {
      this.#port.failed(error);
      await this.#end(from);
    } finally {
      this.#busy.delete(from);
    }
  }

  #pauseMs(size: number): number {
    const parts = Math.ceil(size / this.#port.partBytes);
    return Math.min(PACE_MS, Math.max(1, Math.floor(ALL_PAUSES_MS / parts)));
  }

  /**
   * Continues the peer's transfer of snapshot `slot`, or begins one with the newest snapshot. Returns null if the peer
   * has to start over. If the newest snapshot is too old for the peer, also requests a new one.
   */
  async #transferFor(
    from: MemberId,
    { minSlot, slot }: { readonly minSlot: Slot; readonly slot: Slot },
  ): Promise<Transfer | null> {
    const known = this.#transfers.get(from);
    if (known !== undefined && slot !== 0 && known.reader.handle.slot === slot) return known;
    await this.#end(from);
    if (this.#transfers.size >= MAX_TRANSFERS) return null;
    const reader = await this.#storage.openSnapshot();
    // A transfer can resume after a pause or a restart of this member, as long as its snapshot is still the newest.
    const replaced = reader !== null && slot !== 0 && reader.handle.slot !== slot;
    if (reader === null || reader.handle.slot < minSlot || replaced) {
      await reader?.close();
      if (!replaced) this.#port.requestSnapshot();
      return null;
    }
    const nowMs = this.#port.nowMs();
    const transfer = { reader, startedAtMs: nowMs, usedAtMs: nowMs };
    this.#transfers.set(from, transfer);
    this.#reportWanted();
    return transfer;
  }

  #reportWanted(): void {
    const slots = [...this.#transfers.values()].map(({ reader }) => reader.handle.slot);
    this.#port.wanted(slots.length === 0 ? null : (Math.min(...slots) as Slot));
  }

  async #end(peer: MemberId): Promise<void> {
    const transfer = this.#transfers.get(peer);
    if (transfer === undefined) return;
    this.#transfers.delete(peer);
    this.#reportWanted();
    await transfer.reader.close();
  }

  /** Closes transfers whose peers have stopped asking. */
  async tick(): Promise<void> {
    const nowMs = this.#port.nowMs();
    for (const [peer, transfer] of this.#transfers) {
      if (nowMs - transfer.usedAtMs > IDLE_MS && !this.#busy.has(peer)) await this.#end(peer);
    }
  }

  async close(): Promise<void> {
    for (const peer of [...this.#transfers.keys()]) await this.#end(peer);
  }
}
