import { ballotsEqual, compareBallots } from "../../../paxos/ballot.ts";
import { reachedByQuorum } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Context } from "../context.ts";
import { type Reading, RESOLUTION_MS } from "../time/log-clock.ts";
import type { WriteRouter } from "./write-router.ts";

type Needs = Pick<
  Context,
  "self" | "clock" | "core" | "applier" | "peers" | "logClock" | "status" | "state" | "mayPropose"
>;

/**
 * Keeps log time running while the state has deadlines and nobody writes (rule 25, leases).
 *
 * An entry costs several syncs on every member, so the leader mostly just announces its reading. The members remember
 * it for their readers and for the next leader. They also confirm it, because only time with a working quorum counts.
 */
export class LogTimeAnnouncer {
  readonly #context: Needs;
  readonly #writes: WriteRouter;
  /** The last announced log time that each member has confirmed, for this member and its linked peers. */
  readonly #confirmations = new Map<MemberId, Reading>();
  #announcedAtMs = -Infinity;

  constructor(context: Needs, writes: WriteRouter) {
    this.#context = context;
    this.#writes = writes;
  }

  /** Whether `tick` has work to do. */
  get busy(): boolean {
    return this.#context.mayPropose && this.#context.state.hasDeadlines;
  }

  tick(): void {
    if (!this.busy) return;
    const { logClock, core, state, clock, applier, peers, self } = this.#context;
    const nowMs = clock.nowMs();
    if (logClock.isDue(core.ballot, state, nowMs)) return this.#writes.proposeTime();
    // Announce log time at most every `RESOLUTION_MS`, and not while an entry is in flight: only that entry's commit
    // can then show that the cluster makes progress.
    if (nowMs - this.#announcedAtMs < RESOLUTION_MS || applier.slot < core.status().lastSlot) return;
    this.#announcedAtMs = nowMs;
    const reading = { timeMs: logClock.read(core.ballot, state, nowMs), ballot: core.ballot };
    for (const peer of peers.all()) peers.send(peer, { type: "time", ...reading });
    this.announced(self, reading);
  }

  /** Sends a peer the last announced log time, because the peer may have restarted and may become the next leader. */
  linkUp(peer: MemberId): void {
    const { heard } = this.#context.logClock;
    if (heard.timeMs > 0) this.#context.peers.send(peer, { type: "time", ...heard });
  }

  linkDown(peer: MemberId): void {
    this.#confirmations.delete(peer);
  }

  announced(from: MemberId, { timeMs, ballot }: Reading): void {
    const { logClock, core, peers, self, status } = this.#context;
    const order = compareBallots(ballot, core.ballot);
    // Ignore a log time from a ballot above this member's. If this member later logged it, the state would ignore all
    // times from this member's own, lower ballot.
    if (order <= 0) logClock.hear({ timeMs, ballot });
    if (order !== 0 || from !== ballot.memberId || !status.votes) return;
    // Confirm log time only up to the start of the pending disk sync, because a member with a stalled or full disk
    // still sends messages, but cannot commit.
    const confirmation = { timeMs: Math.max(0, Math.floor(timeMs - core.status().diskWaitMs)), ballot };
    if (from === self) this.confirmed(self, confirmation);
    else peers.send(from, { type: "timeConfirmed", ...confirmation });
  }

  confirmed(from: MemberId, confirmation: Reading): void {
    const { configuration, ballot } = this.#context.core;
    this.#confirmations.set(from, confirmation);
    const timeMs = reachedByQuorum(configuration, (voter) => {
      const last = this.#confirmations.get(voter);
      return last !== undefined && ballotsEqual(last.ballot, ballot) ? last.timeMs : 0;
    });
    this.#context.logClock.confirm({ timeMs, ballot });
  }
}
