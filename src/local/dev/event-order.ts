import { compareBallots } from "../../paxos/ballot.ts";
import type { ServiceEvent, Status } from "../../api/service.ts";
import { promisedBy } from "./dev-view.ts";

/** Events wait until all streams have been quiet for this long, so that an election is sorted as a whole. */
const QUIET_MS = 100;
const MAX_HOLD_MS = 1_000;

/**
 * Merges the event streams of all nodes in chronological order. All nodes run on this machine, so they share a clock.
 */
export class EventOrder {
  readonly #deliver: (events: readonly ServiceEvent[]) => void;
  #held: ServiceEvent[] = [];
  #deadlineMs = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(deliver: (events: readonly ServiceEvent[]) => void) {
    this.#deliver = deliver;
  }

  add(event: ServiceEvent): void {
    this.#held.push(event);
    if (this.#timer === null) this.#deadlineMs = performance.now() + MAX_HOLD_MS;
    else if (performance.now() < this.#deadlineMs) clearTimeout(this.#timer);
    else return;
    this.#timer = setTimeout(() => this.flush(), QUIET_MS);
  }

  /** Delivers the held events now. */
  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const events = causesFirst(this.#held);
    this.#held = [];
    if (events.length > 0) this.#deliver(events);
  }
}

/**
 * Sorts events by time, but never an effect before its cause. A member timestamps its events after sending its
 * messages, so a follower's `leaderChanged` can predate the leader's `electionWon`. The cause then moves before its
 * effect, and takes the effect's time.
 */
function causesFirst(events: readonly ServiceEvent[]): ServiceEvent[] {
  const waiting = new Set(events.toSorted((a, b) => a.timeMs - b.timeMs));
  const sorted: ServiceEvent[] = [];
  const take = (event: ServiceEvent, timeMs: number): void => {
    waiting.delete(event);
    for (const other of waiting) if (isCause(other, event)) take(other, timeMs);
    sorted.push({ ...event, timeMs });
  };
  for (const event of waiting) take(event, event.timeMs);
  return sorted;
}

/** Maps the type of an election event to the type of its cause, an event at another member. */
const CAUSES: Readonly<Record<string, string>> = {
  promiseGiven: "campaignStarted",
  promiseReceived: "promiseGiven",
  leaderChanged: "electionWon",
};

function isCause(cause: ServiceEvent, effect: ServiceEvent): boolean {
  if (cause.memberName === effect.memberName) return cause.id < effect.id;
  // Order two nearly simultaneous wins by ballot, because readers take the last winner for the leader.
  if (cause.type === "electionWon" && effect.type === "electionWon") return byBallot(cause, effect) < 0;
  if (cause.type !== CAUSES[effect.type] || effect["leader"] === null) return false;
  const sender = promisedBy(effect) ?? cause.memberName;
  return sender === cause.memberName && byBallot(cause, effect) === 0;
}

function byBallot(a: ServiceEvent, b: ServiceEvent): number {
  return compareBallots(a["ballot"] as Status["ballot"], b["ballot"] as Status["ballot"]);
}
