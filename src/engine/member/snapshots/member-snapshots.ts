import { bound } from "../../../base/codec/bound.ts";
import { DEFAULT_SNAPSHOT_BYTES } from "../../../base/defaults.ts";
import type { MemberId, Slot } from "../../../paxos/ids.ts";
import type { SnapshotHandle } from "../../../paxos/records.ts";
import type { PeerMessage } from "../peers/peer-messages.ts";
import { type Chunk, SnapshotFetch } from "./snapshot-fetch.ts";
import { SNAPSHOT_PART_BYTES, SnapshotServer } from "./snapshot-server.ts";
import { SnapshotTaker } from "./snapshot-taker.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "parts" | "machine" | "clock" | "core" | "applier" | "peers" | "status" | "step" | "state">;

/**
 * Limits the WAL that is kept for lagging peers: `KEPT_SNAPSHOTS` times the snapshot's size, plus `KEPT_WALS` times the
 * least log between two snapshots. That is enough if the link is faster than the writes, because the log then grows by
 * less than one snapshot while a peer receives one.
 */
const KEPT_SNAPSHOTS = 2;
const KEPT_WALS = 4;
/**
 * Added to the limit on the WAL that is kept for lagging peers, because the WAL grows and shrinks by whole segments.
 */
const SEGMENTS_BYTES = bound("spareWalBytes", 128 * 1024 * 1024);
/**
 * A member that starts with more WAL segments than this takes a snapshot, so that they can be deleted. Each restart
 * leaves a small segment behind.
 */
const MAX_SEGMENTS_AT_START = bound("segmentsAtStart", 32);

export interface MemberSnapshotsDeps {
  /** A fetched snapshot is durable: replace the member's state with it. */
  install(handle: SnapshotHandle): Promise<void>;
  /** See `StateHashCheck.accepts`. */
  accepts(peer: MemberId, chunk: Chunk): boolean;
  /** See `StateHashCheck.copying`. */
  copying(slot: Slot): Promise<void>;
  /** Whether clients are waiting for this member. */
  busy(): boolean;
  /** A snapshot on this member's own disk could not be read. */
  unreadable(error: unknown): void;
}

/**
 * Handles all snapshots of a member: takes its own, serves them to peers, and fetches one from a peer when the member
 * is too far behind.
 */
export class MemberSnapshots {
  readonly taker: SnapshotTaker;
  readonly #context: Needs;
  readonly #deps: MemberSnapshotsDeps;
  readonly #server: SnapshotServer;
  readonly #partBytes: number;
  readonly #everyBytes: number;
  #fetch: SnapshotFetch | null = null;
  #readers: readonly number[] = [];
  #voters: readonly number[] = [];
  #keptAbove: Slot | null = null;

  constructor(context: Needs, deps: MemberSnapshotsDeps) {
    this.#context = context;
    const { storage, clock, snapshotBytes, snapshotPartBytes } = context.parts;
    this.#deps = deps;
    this.#partBytes = snapshotPartBytes ?? SNAPSHOT_PART_BYTES;
    this.#everyBytes = snapshotBytes ?? DEFAULT_SNAPSHOT_BYTES;
    this.taker = new SnapshotTaker(context, this.#everyBytes);
    this.#server = new SnapshotServer(storage, {
      partBytes: this.#partBytes,
      nowMs: () => clock.nowMs(),
      send: (to, message) => context.peers.send(to, message),
      requestSnapshot: () => this.taker.request(),
      busy: () => deps.busy(),
      after: (ms, task) => clock.schedule(ms, task),
      failed: (error) => deps.unreadable(error),
    });
    if (storage.stats().segments > MAX_SEGMENTS_AT_START.value) this.taker.request();
  }

  /** Whether `tick` may have work beyond its periodic checks. */
  get busy(): boolean {
    return this.taker.busy || this.#server.serves || this.#fetch !== null || this.#wantedAbove !== this.#keptAbove;
  }

  /** Replaces a snapshot that may be corrupt. Peers that are reading the old file then continue with the new one. */
  async rewrite(): Promise<void> {
    await this.taker.take();
    await this.#server.close();
  }

  /**
   * Fetches a snapshot at or above `minSlot`, unless a fetch is already running. A fetch from a peer that no longer
   * responds is replaced by a fetch from another peer, because the first peer may have left the cluster.
   */
  fetch(from: MemberId, minSlot: Slot): void {
    if (this.#fetch?.stalled === true && this.#fetch.from !== from) this.#fetch.abandon();
    if (this.#fetch !== null && !this.#fetch.ended) return;
    this.#fetch = new SnapshotFetch(
      {
        machine: this.#context.machine,
        partBytes: this.#partBytes,
        nowMs: () => this.#context.clock.nowMs(),
        send: (to, message) => this.#context.peers.send(to, message),
        needs: (slot) => this.needs(slot),
        write: (handle, chunks) => this.#context.parts.storage.writeSnapshot(handle, this.#copy(handle, chunks)),
        install: (handle) => this.#deps.install(handle),
        failed: (error) => this.#context.parts.observer.warning("a snapshot could not be received", error),
      },
      from,
      minSlot,
    );
  }

  /**
   * Passes on the chunks of a peer's snapshot, and then records that the state is a copy (`StateHashCheck.copying`).
   * That record is thus durable before the storage makes the snapshot its newest.
   */
  async *#copy({ slot }: SnapshotHandle, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* chunks;
    await this.#deps.copying(slot);
  }

  /** Handles a snapshot message from a peer. */
  take(
    from: MemberId,
    message: Extract<PeerMessage, { type: "snapshotRequest" | "snapshotChunk" | "snapshotUnavailable" }>,
  ): void {
    // A diverged member ignores snapshot requests, and `accepts` may reject a chunk. Both are safe, because
    // `SnapshotFetch` asks again.
    if (message.type === "snapshotUnavailable") this.#fetch?.unavailable(from);
    else if (message.type === "snapshotRequest" && !this.#context.status.isDiverged)
      void this.#server.answer(from, message);
    else if (message.type === "snapshotChunk" && this.#deps.accepts(from, message)) this.#fetch?.take(from, message);
  }

  /** Takes a snapshot if one is due, retries or ends a fetch, and closes snapshots that no peer reads any more. */
  tick(): void {
    this.#keepLog();
    this.taker.tick();
    this.#fetch?.tick();
    if (this.#fetch?.ended === true) this.#fetch = null;
    void this.#server.tick();
  }

  /**
   * Keeps the log above each of these slots for archivers, even after a snapshot covers it. That ends if part of it is
   * already deleted, or if the WAL grows too large.
   */
  keepLogAbove(slots: readonly number[]): void {
    this.#readers = slots;
  }

  /** Like `keepLogAbove`, for voters that may not have applied the later slots. It also lasts through a clean stop. */
  keepLogForVoters(slots: readonly number[]): void {
    this.#voters = slots;
    this.#keepLog();
  }

  #keepLog(): void {
    const above = this.#wantedAbove;
    if (above === this.#keptAbove) return;
    this.#keptAbove = above;
    this.#context.parts.storage.keepLog(above);
    this.#context.core.step({ type: "logKept", above });
  }

  /**
   * The slot above which the log must be kept for lagging peers and archivers. Without that log, a peer would need one
   * snapshot after another. Null if nobody needs it or the WAL has no room, so that snapshots and writes never wait for
   * a peer.
   */
  get #wantedAbove(): Slot | null {
    const { log, laggingThrough } = this.#context.core;
    const peers = Math.min(this.#server.lowestSlot, laggingThrough ?? Infinity);
    if (peers === Infinity && this.#readers.length + this.#voters.length === 0) return null;
    const { walBytes, snapshotBytes, full } = this.#context.parts.storage.stats();
    const room = KEPT_SNAPSHOTS * snapshotBytes + KEPT_WALS * this.#everyBytes + SEGMENTS_BYTES.value - walBytes;
    // Near the size limit, stop keeping old WAL for archivers and absent voters, to leave room for lagging peers.
    const readers = room >= SEGMENTS_BYTES.value / 2 ? [...this.#readers, ...this.#voters] : [];
    const above = Math.min(
      peers,
      ...readers.filter((slot) => slot >= log.truncatedThrough || log.isOnlyOnDisk((slot + 1) as Slot)),
    );
    return full || room < 0 || above === Infinity ? null : (above as Slot);
  }

  async stop(): Promise<void> {
    this.#fetch?.abandon();
    await this.#server.close();
    await this.taker.stop();
    const { core, parts } = this.#context;
    const [above, through] = [core.log.deletedThrough, core.status().snapshotSlot];
    const isNeeded = Math.min(...this.#voters) < through && above < through;
    parts.storage.progress.keptLog = isNeeded ? { above, through } : undefined;
  }

  needs(slot: Slot): boolean {
    return slot > this.#context.applier.slot;
  }
}
