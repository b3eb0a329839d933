import { type Configuration, quorumSize } from "./configuration.ts";
import type { MemberId } from "./ids.ts";
import type { Latency, Timings } from "./interface.ts";

/** The ceiling of the election timeout, unless its lower bound is higher. It allows for a round trip of about 1 s. */
const MAX_ELECTION_TIMEOUT_MS = 3_000;
/**
 * The upper limit of every timeout that waits for a disk. An idle disk gets a probe write every 3 s, so a hung one is
 * detected within 9 s.
 */
const MAX_DISK_WAIT_MS = 6_000;

/** A heartbeat may be this many round trips late before its sender counts as lost. */
const LATE_ROUND_TRIPS = 3;
/**
 * A disk counts as stalled after this multiple of its slowest recent sync, but not before `Timings.diskStallMs`. The
 * margin allows for starting a new WAL segment, which takes several syncs.
 */
const LATE_SYNCS = 4;

const UNMEASURED: Latency = { roundTripMs: 0, syncMs: 0 };

/**
 * The timeouts in force, in milliseconds. They follow the measured round trips and sync times. `Timings` gives their
 * lower bounds, and each has a ceiling. Only progress depends on them, never safety.
 */
export class Timeouts {
  readonly #self: MemberId;
  readonly #timings: Timings;
  readonly #configuration: () => Configuration;
  /** The latest measurements for this member, and for each peer with an open link. */
  readonly #measured = new Map<MemberId, Latency>();

  constructor(self: MemberId, timings: Timings, configuration: () => Configuration) {
    this.#self = self;
    this.#timings = timings;
    this.#configuration = configuration;
  }

  note(member: MemberId, latency: Latency): void {
    this.#measured.set(member, latency);
  }

  forget(peer: MemberId): void {
    this.#measured.delete(peer);
  }

  /** The measurements of `member`; null if there are none, or if it has no link. */
  latencyOf(member: MemberId): Latency | null {
    return this.#measured.get(member) ?? null;
  }

  /** The round trip to `peer`, or to the slowest peer. 0 until it is measured. */
  roundTripMs(peer?: MemberId): number {
    if (peer !== undefined) return this.#measured.get(peer)?.roundTripMs ?? 0;
    return Math.max(0, ...Array.from(this.#measured.values(), ({ roundTripMs }) => roundTripMs));
  }

  /** How long this member's own syncs take. */
  get syncMs(): number {
    return this.#measured.get(this.#self)?.syncMs ?? 0;
  }

  /** How long it should take this member to get a value accepted by a quorum. */
  get commitMs(): number {
    return Math.min(MAX_DISK_WAIT_MS, this.#ofQuorum(voteMs));
  }

  /** How long a vote of `member` takes. 0 until it is measured. */
  voteMs(member: MemberId): number {
    return voteMs(this.#measured.get(member) ?? UNMEASURED);
  }

  /** How long a vote of the slowest member takes, whether a quorum needs it or not. */
  get slowestVoteMs(): number {
    return Math.max(0, ...Array.from(this.#measured.values(), voteMs));
  }

  /** How long `peer` may be silent before it counts as out of contact. */
  contactMs(peer: MemberId): number {
    return this.#silenceMs(this.roundTripMs(peer));
  }

  /** The election timeout of a member that has no leader. A slow minority does not lengthen it. */
  get electionTimeoutMs(): number {
    return this.#silenceMs(this.#ofQuorum(({ roundTripMs }) => roundTripMs));
  }

  /** How long this member's disk may leave records unsynced before it counts as stalled (rule 9, stalled disk). */
  get diskStallMs(): number {
    return clamp(LATE_SYNCS * this.syncMs, this.#timings.diskStallMs, MAX_DISK_WAIT_MS);
  }

  /** How long an accepted value may wait while nothing is chosen. */
  get chosenStallMs(): number {
    return clamp(LATE_SYNCS * this.commitMs, this.diskStallMs, MAX_DISK_WAIT_MS);
  }

  /**
   * How long a candidate waits for the next promise. The time doubles with each campaign that timed out in a row,
   * because a disk or a link can be slower than it was last measured.
   */
  campaignMs(timedOut: number): number {
    const { electionTimeoutMs } = this;
    return clamp(Math.max(electionTimeoutMs, 2 * this.commitMs) * 2 ** timedOut, electionTimeoutMs, MAX_DISK_WAIT_MS);
  }

  /** The timeout of a leadership transfer. It allows `target` to accept the pending entries, and then to campaign. */
  transferMs(target: MemberId): number {
    const contactMs = this.contactMs(target);
    return clamp(contactMs + 2 * this.voteMs(target), contactMs, MAX_DISK_WAIT_MS);
  }

  #silenceMs(roundTripMs: number): number {
    const { heartbeatMs, electionTimeoutMs } = this.#timings;
    return clamp(heartbeatMs + LATE_ROUND_TRIPS * roundTripMs, electionTimeoutMs, MAX_ELECTION_TIMEOUT_MS);
  }

  /**
   * The latency of the fastest quorum, by the measure `timeOf`. With three voters, that is the second lowest value.
   * Peers without a measurement are left out.
   */
  #ofQuorum(timeOf: (latency: Latency) => number): number {
    const configuration = this.#configuration();
    const times: number[] = [];
    for (const { id } of configuration.voters) {
      const latency = id === this.#self ? (this.#measured.get(id) ?? UNMEASURED) : this.#measured.get(id);
      if (latency !== undefined) times.push(timeOf(latency));
    }
    times.sort((a, b) => a - b);
    return times[Math.min(times.length, quorumSize(configuration)) - 1] ?? 0;
  }
}

/** A vote takes a round trip and a sync. The sync may first wait for one that is under way. */
const voteMs = ({ roundTripMs, syncMs }: Latency): number => roundTripMs + 2 * syncMs;

/** Clamps a timeout. A lower bound above the ceiling wins, because the administrator has configured it. */
const clamp = (ms: number, lowerBoundMs: number, ceilingMs: number): number =>
  Math.max(lowerBoundMs, Math.min(ms, ceilingMs));
