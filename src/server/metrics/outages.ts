import type { Member } from "../../engine/member/member.ts";
import { type Ballot, ballotsEqual, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { PaxosEvent } from "../../paxos/interface.ts";

/** A member reports this many past outages, because several elections can lie between two scrapes. */
const KEPT = 8;
/**
 * A serving member exports "still serving at this time" for this many future elections, as the earliest start of their
 * outages. One is not enough, because when all pods stop, Prometheus scrapes none of the last leadership transfers.
 */
const AHEAD = 4;
/** The longest time between two checks of whether the member serves (`Outages.look`), unless the process is frozen. */
const LOOK_MS = 1_000;

/** The time without a working leader that an election ends. Times are milliseconds since 1970. */
export interface Outage {
  /** The number of that election in the log. */
  readonly election: number;
  /** The outage starts no earlier than this. */
  readonly startMs: number;
  /** Null for an election to come. */
  readonly endMs: number | null;
}

type Observed = Pick<Member, "problem" | "knowsLatestElection"> & {
  readonly state: { readonly loggedAtMs: number };
  readonly applier: { readonly leaderChanges: number };
  readonly core: { readonly ballot: Ballot };
};

/**
 * Measures the periods without a working leader. No member can do that alone, because it may be down during the outage.
 * So each member reports what it knows about the start and the end, and a Prometheus query joins the reports. After a
 * restart, the start comes from the log, or from an earlier scrape if the cluster was idle.
 */
export class Outages {
  readonly #member: Observed;
  readonly #wallMs: () => number;
  #past: readonly Outage[] = [];
  #election: number;
  #votedFor = ZERO_BALLOT;
  #serves = false;
  #servedAtMs = 0;

  constructor(member: Observed, wallMs: () => number) {
    this.#member = member;
    this.#wallMs = wallMs;
    this.#election = member.applier.leaderChanges;
  }

  look(): void {
    const serves = this.#member.problem === null && this.#member.knowsLatestElection;
    if (serves) this.#servedAtMs = this.#wallMs();
    else if (this.#serves) this.#servedAtMs = Math.min(this.#wallMs(), this.#servedAtMs + LOOK_MS);
    this.#serves = serves;
  }

  observe(event: PaxosEvent): void {
    if (event.type === "campaignStarted" || event.type === "promiseGiven") this.#votedFor = event.ballot;
    this.look();
  }

  /** Call this after each applied entry. */
  applied(): void {
    const member = this.#member;
    if (member.applier.leaderChanges === this.#election) return;
    this.#election = member.applier.leaderChanges;
    // Record an outage only if this member took part in the election. One that catches up later cannot time it.
    const isWitness = member.knowsLatestElection && ballotsEqual(member.core.ballot, this.#votedFor);
    if (!isWitness || this.#election === 1) return;
    const startMs = Math.max(this.#servedAtMs, member.state.loggedAtMs);
    this.#past = [...this.#past, { election: this.#election, startMs, endMs: this.#wallMs() }].slice(-KEPT);
  }

  sample(): readonly Outage[] {
    this.look();
    const coming = Array.from({ length: this.#serves ? AHEAD : 0 }, (_, index) => ({
      election: this.#member.applier.leaderChanges + 1 + index,
      startMs: this.#servedAtMs,
      endMs: null,
    }));
    return [...this.#past, ...coming];
  }
}
