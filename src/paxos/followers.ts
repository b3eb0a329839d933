import { bound } from "../base/codec/bound.ts";
import { allMembers, type Configuration, isMember, isQuorum } from "./configuration.ts";
import type { Context } from "./context.ts";
import { Progress } from "./follower-progress.ts";
import type { MemberId, Slot } from "./ids.ts";

/** A learner can be promoted if it is at most this many slots behind (rule 17, learner first). */
const MAX_LEARNER_LAG_SLOTS = bound("learnerLagSlots", 1_000, 8);

/** The progress of one member, as its leader knows it. */
export interface MemberProgress {
  readonly memberId: MemberId;
  /** The member holds every slot up to this one and knows it to be chosen. 0: it has not reported in this ballot. */
  readonly chosenThrough: Slot;
  /** Milliseconds since the last message from the member; null if there was none in this ballot. */
  readonly heardAgoMs: number | null;
  /** In contact and nearly up to date. A learner in this state can be promoted. */
  readonly caughtUp: boolean;
}

/** The other members, as a leader sees them: who is in contact, who lags, and who could take over. */
export class Followers {
  readonly #context: Context;
  readonly #peers = new Map<MemberId, Progress>();

  constructor(context: Context) {
    this.#context = context;
  }

  get(member: MemberId): Progress | undefined {
    return this.#peers.get(member);
  }

  all(): Iterable<Progress> {
    return this.#peers.values();
  }

  /**
   * Tracks the members of the current and the `next` configuration. Members that leave are tracked until the change is
   * `done`.
   */
  track({ next, done }: { readonly next: Configuration | null; readonly done: boolean }): void {
    const { configuration, self, log, nowMs, linksDown } = this.#context;
    for (const { id } of [...allMembers(configuration), ...(next === null ? [] : allMembers(next))]) {
      if (id === self || this.#peers.has(id)) continue;
      const progress = new Progress(id, (log.chosenThrough + 1) as Slot, nowMs);
      progress.linkUp = !linksDown.has(id);
      this.#peers.set(id, progress);
    }
    if (done) for (const peer of this.#peers.keys()) if (!isMember(configuration, peer)) this.#peers.delete(peer);
  }

  /** Whether the progress of `voter` satisfies `holds`. The leader itself always does. */
  satisfies(voter: MemberId, holds: (progress: Progress) => boolean): boolean {
    if (voter === this.#context.self) return true;
    const progress = this.#peers.get(voter);
    return progress !== undefined && holds(progress);
  }

  /** Whether a quorum is in contact. If not, the leader steps down (rule 8, quorum-connected leader). */
  inContactWithQuorum(): boolean {
    return isQuorum(this.#context.configuration, (voter) => this.inContactWith(voter));
  }

  /** Whether `member` was in contact within the last election timeout. */
  inContactWith(member: MemberId): boolean {
    return this.satisfies(member, (progress) => this.#isInContact(progress));
  }

  #isInContact(progress: Progress): boolean {
    const { nowMs, timeouts } = this.#context;
    return nowMs - progress.heardAtMs <= timeouts.contactMs(progress.peer);
  }

  /** Whether `member` is in contact, has an open link, and has sent a message in this ballot. */
  isAlive(member: MemberId): boolean {
    return this.satisfies(member, (progress) => progress.heard && progress.linkUp && this.#isInContact(progress));
  }

  /** Whether a member is in contact, is live, and has caught up well enough to vote (rule 17, learner first). */
  isCaughtUp(member: MemberId): boolean {
    const { sick, behind, log } = this.#context;
    const progress = this.#peers.get(member);
    if (progress === undefined || progress.answeredNonce === 0 || !this.isAlive(member)) return false;
    if (sick.has(member) || behind.has(member)) return false;
    return log.chosenThrough - progress.chosenThrough <= MAX_LEARNER_LAG_SLOTS.value;
  }

  /** Whether `peer` must fetch or apply old entries before it could serve. */
  isBehind(peer: MemberId): boolean {
    return this.#peers.get(peer)?.lags !== false || this.#context.behind.has(peer);
  }

  /**
   * The lowest `chosenThrough` of the members that are catching up; null if there are none. The log above it is still
   * needed for them.
   */
  get laggingThrough(): Slot | null {
    let slot = Infinity;
    for (const { peer, lags, linkUp, answeredNonce, chosenThrough } of this.#peers.values())
      if (lags && linkUp && answeredNonce > 0 && !this.#context.sick.has(peer)) slot = Math.min(slot, chosenThrough);
    return slot === Infinity ? null : (slot as Slot);
  }

  /**
   * The voter that can take over fastest, among those that are live, are in contact and linked, and are accepted by
   * `fits`. If all of them lag, it returns one anyway, and the transfer waits until that voter has caught up.
   */
  mostCaughtUp(fits: (voter: MemberId) => boolean = () => true): MemberId | null {
    let best: Progress | null = null;
    for (const { id } of this.#context.configuration.voters) {
      const progress = this.#peers.get(id);
      if (progress === undefined || !progress.linkUp || !this.#isInContact(progress) || !fits(id)) continue;
      if (this.#context.sick.has(id)) continue;
      if (best === null || this.#servesSooner(progress, best)) best = progress;
    }
    return best?.peer ?? null;
  }

  /**
   * Whether `one` is a better next leader than `other`: it has less of the log to fetch or apply or, in a tie, votes
   * faster.
   */
  #servesSooner(one: Progress, other: Progress): boolean {
    const { behind, timeouts } = this.#context;
    if (one.lags !== other.lags) return other.lags;
    if (one.lags) return one.chosenThrough > other.chosenThrough;
    if (behind.has(one.peer) !== behind.has(other.peer)) return behind.has(other.peer);
    if (one.through !== other.through) return one.through > other.through;
    return timeouts.voteMs(one.peer) < timeouts.voteMs(other.peer);
  }

  /** The progress of every member of the configuration in force. */
  memberProgress(): MemberProgress[] {
    const { configuration, self, log, nowMs } = this.#context;
    return allMembers(configuration).map(({ id }) => {
      if (id === self) return { memberId: id, chosenThrough: log.chosenThrough, heardAgoMs: 0, caughtUp: true };
      const progress = this.#peers.get(id);
      const heardAgoMs = progress?.heard === true ? nowMs - progress.heardAtMs : null;
      return {
        memberId: id,
        chosenThrough: progress?.chosenThrough ?? (0 as Slot),
        heardAgoMs,
        caughtUp: this.isCaughtUp(id),
      };
    });
  }
}
