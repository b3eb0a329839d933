import { Shares } from "../../base/shares.ts";
import type { Lane } from "./lane.ts";
import { UNAUTHENTICATED } from "./scheduler.ts";

/** With two seats, one long read does not hold up all other reads of its connection. */
const SEATS_PER_LANE = 2;

/** Gives a seat back. Call it exactly once. */
export type Leave = () => void;
/** Takes a request out of the queue. Returns false if it no longer waits. */
export type Withdraw = () => boolean;
type Seated = (leave: Leave) => void;

/**
 * Bounds how much of one kind of work runs at once. Parties take turns for a free seat, and so do the lanes of a party.
 * If there are several seats, no party gets all of them, and unauthenticated callers get one.
 */
export class Seats {
  readonly #size: number;
  readonly #maxWaiting: number;
  readonly #taken = new Set<{ readonly lane: Lane; readonly party: string }>();
  /** Both maps are in the order of the next turns. */
  readonly #waiting = new Map<string, Map<Lane, Set<Seated>>>();
  readonly #shares = new Shares();

  /** Beyond a party's share of `maxWaiting`, only its lanes that have none waiting may add one. */
  constructor(size: number, maxWaiting: number) {
    this.#size = size;
    this.#maxWaiting = maxWaiting;
  }

  /** Takes a seat, or returns null if none is free for this lane. */
  take(lane: Lane): Leave | null {
    return this.#admitsParty(lane.party) && this.#admitsLane(lane) ? this.#seat(lane) : null;
  }

  /**
   * Calls `seated` once the lane has a seat, possibly at once. Returns null, and never calls it, if too many requests
   * wait. Withdraw the request when its client has gone, because the memory accounting no longer counts what it holds.
   */
  request(lane: Lane, seated: Seated): Withdraw | null {
    // Strangers wait by their address, so that the logins of one do not hold up all others.
    const party = lane.party === UNAUTHENTICATED ? lane.origin : lane.party;
    const lanes = this.#waiting.get(party) ?? new Map<Lane, Set<Seated>>();
    const queue = lanes.get(lane) ?? new Set();
    if (!this.#shares.admits(party, this.#maxWaiting) && queue.size > 0) return null;
    queue.add(seated);
    this.#waiting.set(party, lanes.set(lane, queue));
    this.#shares.add(party, 1);
    this.#seatNext();
    return () => {
      if (!queue.delete(seated)) return false;
      this.#shares.add(party, -1);
      if (queue.size === 0) lanes.delete(lane);
      if (lanes.size === 0) this.#waiting.delete(party);
      return true;
    };
  }

  #seat(lane: Lane): Leave {
    const seat = { lane, party: lane.party };
    this.#taken.add(seat);
    return () => {
      this.#taken.delete(seat);
      while (this.#seatNext());
    };
  }

  /** Returns whether somebody got a seat. */
  #seatNext(): boolean {
    if (this.#taken.size === this.#size) return false;
    for (const [party, lanes] of this.#waiting) {
      for (const [lane, queue] of lanes) {
        if (!this.#admitsParty(lane.party)) break;
        if (!this.#admitsLane(lane)) continue;
        const seated = queue.values().next().value as Seated;
        queue.delete(seated);
        this.#shares.add(party, -1);
        lanes.delete(lane);
        if (queue.size > 0) lanes.set(lane, queue);
        this.#waiting.delete(party);
        if (lanes.size > 0) this.#waiting.set(party, lanes);
        seated(this.#seat(lane));
        return true;
      }
    }
    return false;
  }

  #admitsParty(party: string): boolean {
    const limit = party === UNAUTHENTICATED ? 1 : Math.max(1, this.#size - 1);
    return this.#taken.size < this.#size && [...this.#taken].filter((seat) => seat.party === party).length < limit;
  }

  #admitsLane(lane: Lane): boolean {
    return [...this.#taken].filter((seat) => seat.lane === lane).length < SEATS_PER_LANE;
  }
}
