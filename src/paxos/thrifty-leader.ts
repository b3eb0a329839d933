import { isVoter, quorumSize } from "./configuration.ts";
import type { Context } from "./context.ts";
import type { Slot } from "./ids.ts";
import type { Progress } from "./follower-progress.ts";

/**
 * A thrifty leader sends a new entry at once only to the followers that it needs for a quorum. The others get several
 * entries together a few milliseconds later, which saves them messages and syncs. This cannot affect safety, because
 * the network may delay any message (docs/decisions/0014-thrifty-leader.md).
 */
export class Thrift {
  readonly #context: Pick<Context, "configuration" | "log">;
  #releasedThrough: Slot = 0 as Slot;
  /** The followers, fastest first. */
  #ranking: Progress[] = [];

  constructor(context: Pick<Context, "configuration" | "log">) {
    this.#context = context;
  }

  /**
   * Entries up to this slot are sent to all followers without delay, and later ones only to a quorum. It can be ahead
   * of the last proposed slot.
   */
  get releasedThrough(): Slot {
    return this.#releasedThrough;
  }

  release(through: Slot): void {
    if (through > this.#releasedThrough) this.#releasedThrough = through;
  }

  /** Call this when the members change. Those that stay keep their rank. */
  track(peers: readonly Progress[]): void {
    this.#ranking = [...new Set([...this.#ranking.filter((known) => peers.includes(known)), ...peers])];
  }

  /**
   * The fastest voters that form a quorum with the leader. They get new entries without delay. While the leader's own
   * disk is behind, its vote is not counted, and one more voter is returned.
   */
  needed(ownThrough: Slot): Progress[] {
    const { configuration, log } = this.#context;
    const count = quorumSize(configuration) - (ownThrough >= log.chosenThrough ? 1 : 0);
    return this.#ranking.filter(({ peer, linkUp }) => linkUp && isVoter(configuration, peer)).slice(0, count);
  }

  /** Call this after each acknowledgement. The sort is stable, so members with equal progress keep their order. */
  rank(): void {
    this.#ranking.sort((a, b) => b.through - a.through);
  }
}
