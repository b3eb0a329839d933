import { assert } from "../base/codec/assert.ts";
import { type Ballot, compareBallots } from "./ballot.ts";
import type { Slot } from "./ids.ts";
import type { ValueBytes } from "./messages.ts";
import type { Outbox } from "./outbox.ts";
import { bytesEqual } from "./replica-log.ts";

interface Pending {
  readonly proposalId: number;
  readonly origin: Ballot;
  readonly value: ValueBytes;
}

/**
 * The pending proposals of this boot, keyed by slot.
 *
 * A value contains its origin, the ballot in which it was first proposed. So if the chosen value has the same bytes, it
 * is this member's own, even if a later leader got it chosen.
 */
export class Proposals {
  readonly #outbox: Outbox;
  readonly #pending = new Map<number, Pending>();

  constructor(outbox: Outbox) {
    this.#outbox = outbox;
  }

  get size(): number {
    return this.#pending.size;
  }

  add(slot: Slot, proposalId: number, origin: Ballot, value: ValueBytes): void {
    const displaced = this.#pending.get(slot);
    // An older proposal can still occupy the slot if this member became leader again, and its phase 1 found the slot
    // free. Fail that proposal as "unknown", because other members may still hold its value.
    if (displaced !== undefined) {
      assert(compareBallots(displaced.origin, origin) < 0, "a ballot proposes only once in a slot");
      this.#outbox.failProposal(displaced.proposalId, "unknown");
    }
    this.#pending.set(slot, { proposalId, origin, value });
  }

  /** Called when `value` is chosen in `slot`. Returns the id of the matching proposal, or null if there is none. */
  resolve(slot: Slot, value: ValueBytes): number | null {
    const pending = this.#pending.get(slot);
    if (pending === undefined) return null;
    this.#pending.delete(slot);
    if (bytesEqual(pending.value, value)) return pending.proposalId;
    this.#outbox.failProposal(pending.proposalId, "superseded");
    return null;
  }

  /**
   * Called when the barrier (first entry) of the leader of `ballot` is chosen at `slot`. Fails the proposals of older
   * ballots above that slot as "unknown", because they may or may not be chosen.
   */
  abandonAboveBarrier(ballot: Ballot, slot: Slot): void {
    for (const [at, pending] of this.#pending) {
      if (at > slot && compareBallots(pending.origin, ballot) < 0) this.#abandon(at, pending);
    }
  }

  /** A snapshot replaced everything up to `slot`, so the outcome of proposals there can no longer be seen. */
  abandonThrough(slot: Slot): void {
    for (const [at, pending] of this.#pending) if (at <= slot) this.#abandon(at, pending);
  }

  /** This member was removed at `slot`. It will not learn what is chosen in later slots. */
  abandonAbove(slot: Slot): void {
    for (const [at, pending] of this.#pending) if (at > slot) this.#abandon(at, pending);
  }

  #abandon(slot: number, pending: Pending): void {
    this.#pending.delete(slot);
    this.#outbox.failProposal(pending.proposalId, "unknown");
  }
}
