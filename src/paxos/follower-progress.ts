import { assert } from "../base/codec/assert.ts";
import type { Context } from "./context.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { HeartbeatReply } from "./messages.ts";
import { SendWindow } from "./send-window.ts";

/** How a leader treats a member. */
export type FollowerState =
  /** The normal state: the leader's accepts bring the member every entry that it lacks. */
  | "replicating"
  /** The member fetches older entries or a snapshot. Meanwhile it votes on new entries, but cannot apply them yet. */
  | "catchingUp"
  /**
   * The member is catching up, and gets new entries only if the quorum needs its vote. It either holds too many that it
   * cannot apply yet, or the next ones have left the leader's memory.
   */
  | "parked"
  /** The link to the member is closed, so it gets no entries. */
  | "disconnected";

/** The leader's traffic with one other member in this ballot. `PhaseTwo` keeps its votes. */
export class Progress {
  readonly peer: MemberId;
  /** The next slot to send. */
  next: Slot;
  /** The first slot that the leader sends this member in accepts. The member fetches earlier ones by catch-up. */
  streamFrom: Slot;
  /** The last slot that the member acknowledged at this ballot, or does not need. */
  through: Slot;
  /** When the member last sent something. If `heard` is false, when the leader began to wait for it. */
  heardAtMs: number;
  /** Whether the member sent anything in this ballot. */
  heard = false;
  /**
   * Reported by the member. Up to `chosenThrough`, it holds all slots and knows them to be chosen. Up to
   * `durableThrough`, that would still hold after a restart (rule 16a, change done).
   */
  chosenThrough: Slot = 0 as Slot;
  durableThrough: Slot = 0 as Slot;
  /** The highest heartbeat nonce that the member answered. When it did, it had promised no higher ballot. */
  answeredNonce = 0;
  /** The accepts that the member has not acknowledged. */
  readonly window = new SendWindow();
  /** Bytes of entries sent since the member last reported being up to date. While it lags, they pile up unapplied. */
  aheadBytes = 0;
  /** When the acknowledged range last advanced, or the first unacknowledged entry or the last probe was sent. */
  progressAtMs: number;
  /** The number of probes since the member last made progress. */
  probes = 0;
  /** The first slot of the last retransmission; null after progress or a probe. */
  rewoundTo: Slot | null = null;
  linkUp = true;

  constructor(peer: MemberId, next: Slot, nowMs: number) {
    this.peer = peer;
    this.next = next;
    this.streamFrom = next;
    this.through = (next - 1) as Slot;
    this.heardAtMs = nowMs;
    this.progressAtMs = nowMs;
  }

  state({ log, limits }: Context): FollowerState {
    if (!this.linkUp) return "disconnected";
    if (!this.lags) return "replicating";
    return this.next <= log.truncatedThrough || this.aheadBytes >= limits.maxAheadBytes ? "parked" : "catchingUp";
  }

  /**
   * Whether flow control allows another accept to this member. If its next entries have left the leader's memory, the
   * accept will skip them. It must then wait until all earlier accepts are acknowledged, or the member would ask for
   * entries that are still on their way.
   */
  hasRoom({ log, limits }: Context): boolean {
    return this.next <= log.truncatedThrough ? this.window.isEmpty : this.window.bytes < limits.maxInflightBytes;
  }

  /** Records that a message for this ballot arrived from the member. */
  hear(nowMs: number): void {
    this.heard = true;
    this.heardAtMs = nowMs;
  }

  /**
   * Records the member's progress from a heartbeat reply. It takes the newest `chosenThrough` and not the highest,
   * because a restart can lower it.
   */
  report({ nonce, chosenThrough, durableThrough }: HeartbeatReply): void {
    if (nonce < this.answeredNonce) return;
    this.answeredNonce = nonce;
    this.chosenThrough = chosenThrough;
    this.durableThrough = Math.max(this.durableThrough, durableThrough) as Slot;
    if (!this.lags) this.aheadBytes = 0;
  }

  /** Whether the member may lack chosen entries that no accept will bring. It can vote, but it cannot serve. */
  get lags(): boolean {
    return this.chosenThrough + 1 < this.streamFrom;
  }

  /** Slots up to `through` were sent, with `bytes` in total. */
  sent(through: Slot, bytes: number, nowMs: number): void {
    assert(through >= this.next, "an accept continues where the last one ended");
    assert(this.linkUp, "entries are sent only over an open link");
    if (this.window.isEmpty) this.progressAtMs = nowMs;
    // Do not count resent slots as in flight if the member has acknowledged them before, because no further
    // acknowledgement would remove them from the window.
    if (through > this.through) this.window.add(through, bytes);
    this.aheadBytes += bytes;
    this.next = (through + 1) as Slot;
  }

  /** The member acknowledged `from` to `through`. A late acknowledgement that adds nothing is ignored. */
  acknowledge({ from, through }: { readonly from: Slot; readonly through: Slot }, nowMs: number): void {
    this.hear(nowMs);
    if (through <= this.through) return;
    if (through + 1 >= this.streamFrom) this.streamFrom = from;
    this.through = through;
    if (this.next <= through) this.next = (through + 1) as Slot;
    this.progressAtMs = nowMs;
    this.probes = 0;
    this.rewoundTo = null;
    this.window.acknowledge(through);
  }

  /** The leader asked the member what has arrived. */
  probed(nowMs: number): void {
    this.progressAtMs = nowMs;
    this.probes += 1;
    this.rewoundTo = null;
  }

  /** Restarts sending at `slot`. */
  rewind(slot: Slot): void {
    this.next = slot;
    if (slot > this.through + 1 || slot < this.streamFrom) this.streamFrom = slot;
    this.window.acknowledge(Infinity);
    this.rewoundTo = slot;
  }
}
