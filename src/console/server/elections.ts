import { ballotText } from "../../paxos/ballot.ts";
import type { NamedBallot, ServiceEvent } from "../../api/service.ts";
import { followStream } from "../../client/admin/event-stream.ts";
import type { Election } from "../answers.ts";

const MAX_ELECTIONS = 100;
/** Drop an event stream after this much silence (several heartbeats). A tunnel to a lost machine never closes. */
const IDLE_MS = 60_000;

/** Collects the elections from the events of all members, because each one forgets its events when it restarts. */
export class Elections {
  readonly #signal: AbortSignal;
  readonly #followed = new Set<string>();
  #newestFirst: readonly Election[] = [];

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  list(): readonly Election[] {
    return this.#newestFirst;
  }

  /** Reads a member's past and future events, unless its stream is open already. */
  follow(member: string): void {
    if (this.#followed.has(member)) return;
    this.#followed.add(member);
    void followStream({
      url: new URL("/v1/events", member).href,
      lastEventId: "0",
      idleMs: IDLE_MS,
      signal: this.#signal,
      onEvent: ({ data }) => this.#add(electionIn(JSON.parse(data) as ServiceEvent)),
    }).then(() => this.#followed.delete(member));
  }

  #add(election: Election | null): void {
    if (election === null) return;
    const known = this.#newestFirst.find(
      ({ ballot, winner }) => ballot === election.ballot && winner === election.winner,
    );
    const isBetter =
      known === undefined || (known.reason === null && (election.reason !== null || election.timeMs < known.timeMs));
    if (!isBetter) return;
    // Sort the elections by ballot before time, because the members' clocks may differ.
    this.#newestFirst = [election, ...this.#newestFirst.filter((other) => other !== known)]
      .sort((a, b) => Number(b.ballot) - Number(a.ballot) || b.timeMs - a.timeMs)
      .slice(0, MAX_ELECTIONS);
  }
}

function electionIn({ type, timeMs, memberName, leader, ballot, reason }: ServiceEvent): Election | null {
  const winner = type === "electionWon" ? memberName : type === "leaderChanged" ? leader : null;
  if (typeof winner !== "string") return null;
  return {
    ballot: ballotText(ballot as NamedBallot),
    winner,
    timeMs,
    reason: typeof reason === "string" ? reason : null,
  };
}
