import type { MemberId, Slot } from "./ids.ts";

/** What the leader knows about one other member in the current ballot. */
export class Progress {
  readonly peer: MemberId;
  /** The next slot to send. */
  next: Slot;
  /**
   * The slots that the member acknowledged at this ballot: all from `from` to `through`. The range is empty when `from
   * = through + 1`. `from <= through + 1`.
   */
  from: Slot;
  through: Slot;
  /** When the member last sent something. If `heard` is false, when the leader began to wait for it. */
  heardAtMs: number;
  /** Whether the member sent anything in this ballot. */
  heard = false;
  /**
   * Reported by the member. Up to `chosenThrough`, it holds all slots and knows them to be chosen. Up to
   * `durableThrough`, that would still hold after a restart (rule 16a, change done). `durableThrough <=
   * chosenThrough`.
   */
  chosenThrough: Slot = 0 as Slot;
  durableThrough: Slot = 0 as Slot;
  /** The highest heartbeat nonce that the member answered. When it did, it had promised no higher ballot. */
  answeredNonce = 0;
  /** Bytes sent and not yet acknowledged: the sum of `#sizes`. */
  inflightBytes = 0;
  /** When the acknowledged range last advanced, or the first unacknowledged entry was sent. */
  progressAtMs: number;
  /** The number of retransmissions since the member last made progress. */
  rewinds = 0;
  /** The first slot of the last retransmission; null once the member makes progress. */
  rewoundTo: Slot | null = null;
  linkUp = true;
  /** The size of each unacknowledged message, and its last slot. */
  readonly #sizes: { through: Slot; bytes: number }[] = [];

  constructor(peer: MemberId, next: Slot, nowMs: number) {
    this.peer = peer;
    this.next = next;
    this.from = next;
    this.through = (next - 1) as Slot;
    this.heardAtMs = nowMs;
    this.progressAtMs = nowMs;
  }

  /** Records that a message for this ballot arrived from the member. */
  hear(nowMs: number): void {
    this.heard = true;
    this.heardAtMs = nowMs;
  }

  /** Slots up to `through` were sent, with `bytes` in total. */
  sent(through: Slot, bytes: number, nowMs: number): void {
    if (this.#sizes.length === 0) this.progressAtMs = nowMs;
    this.#sizes.push({ through, bytes });
    this.inflightBytes += bytes;
    this.next = (through + 1) as Slot;
  }

  /** The member acknowledged `from` to `through`. A late acknowledgement that adds nothing is ignored. */
  acknowledge({ from, through }: { readonly from: Slot; readonly through: Slot }, nowMs: number): void {
    this.hear(nowMs);
    if (through <= this.through) return;
    this.from = from;
    this.through = through;
    if (this.next <= through) this.next = (through + 1) as Slot;
    this.progressAtMs = nowMs;
    this.rewinds = 0;
    this.rewoundTo = null;
    let done = 0;
    for (const { through: sentThrough, bytes } of this.#sizes) {
      if (sentThrough > through) break;
      this.inflightBytes -= bytes;
      done += 1;
    }
    this.#sizes.splice(0, done);
  }

  /** Restarts sending at `slot`. */
  rewind(slot: Slot, nowMs: number): void {
    this.next = slot;
    this.#sizes.length = 0;
    this.inflightBytes = 0;
    this.progressAtMs = nowMs;
    this.rewinds += 1;
    this.rewoundTo = slot;
  }

  get hasInflight(): boolean {
    return this.#sizes.length > 0;
  }

  /** Whether the member acknowledged `slot` at this ballot. */
  holds(slot: number): boolean {
    return this.from <= slot && slot <= this.through;
  }
}
