import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { busyAtLimit } from "../../../base/limit-errors.ts";
import { LIMITS } from "../../../base/limits.ts";
import { isWithinShare, Shares } from "../../../base/fair-shares.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Result } from "../../state-machine.ts";
import { isForgotten } from "../../state/results.ts";
import { weightOfSize } from "../../state/weight.ts";
import { noSpaceError } from "../quota/no-space.ts";
import type { Context } from "../context.ts";
import { MAX_UNSYNCED_BYTES } from "../health/member-health.ts";
import type { MemoryQuota } from "../quota/memory-quota.ts";
import type { SnapshotTaker } from "../snapshots/snapshot-taker.ts";
import { flowOf, WritePacer } from "./write-pacer.ts";
import type { Write, WriteDone, WriteSource } from "./write.ts";

type Needs = Pick<
  Context,
  | "parts"
  | "machine"
  | "commands"
  | "clock"
  | "plan"
  | "core"
  | "peers"
  | "newestVersion"
  | "status"
  | "schedule"
  | "state"
  | "others"
>;

/** Limits on the client writes that a member holds. */
export interface WriteLimits {
  /** The maximum number of unanswered writes. Further ones are refused as busy. */
  readonly maxWrites: number;
  readonly maxBytes: number;
  /**
   * The maximum bytes of commands sent in one turn, so that large values do not block the event loop (rule 26, bounded
   * work).
   */
  readonly turnBytes: number;
  /**
   * The maximum bytes of small commands that are proposed, or forwarded to one leader, and have no outcome yet. The
   * slowest link must carry them in time. Further writes wait here, where they can still be refused with a known
   * outcome.
   */
  readonly windowBytes: number;
}

const MAX_WRITES = bound("pendingWrites", LIMITS.pendingWrites.value, 4);
const TURN_BYTES = bound("turnBytes", 1024 * 1024);
const WINDOW_BYTES = bound("writeWindowBytes", 4 * 1024 * 1024, 500);
/**
 * A forwarded write expires this much earlier on the leader, so that its refusal reaches the follower before the
 * follower reports the outcome as unknown.
 */
const PEER_HEADSTART_MS = 500;
/** The share of the write queue's `maxBytes` that may be filled by expensive writes which `WritePacer` holds back. */
const PACED_SHARE = 3 / 4;
/**
 * A write for which `ReplicatedState.mayLinger` is true waits up to `LINGER_MS` to share a slot with a later write.
 * Once more than `MAX_LINGERING` writes wait, they are proposed at once.
 */
const LINGER_MS = 5;
const MAX_LINGERING = 8;
/** How many urgent writes a member accepts beyond `maxWrites`. */
const URGENT_RESERVE = bound("renewalReserve", 4_096);
/** An upper bound for the bytes that a proposal and its timestamp add to each command, even when it holds only one. */
export const PROPOSAL_OVERHEAD_BYTES = 64;

/** Writes that may leave the queue now, and whether the next turn of the event loop could take more. */
export interface Admitted {
  readonly writes: readonly Write[];
  readonly hasMore: boolean;
}

/**
 * Decides whether a write may enter, and whose turn it is. A write waits here until `WriteRouter` takes it, and every
 * outcome reaches its client through `answer`, exactly once. A write is refused, with nothing changed:
 *
 * - in `submit`, if the member's status serves no clients (see the table in `status.ts`)
 * - in `enqueue`, if the member holds too many writes, or too many of this write's flow (see `flowOf`)
 * - in `takeToPropose`, if it would grow a state that has reached the memory quota and cannot make room
 * - there and in `takeToForward`, if it is too new for the state's version, or too many expensive writes wait
 * - in `refuseLeaderOnly`, if it was meant for this member as the leader, and another one leads
 * - in `expire`, if no leader took it in time, and in `stop`, if the member stops or is fenced
 *
 * Later, the core can refuse it for a full disk or backlog (`WriteRouter.failed`), and the state when it is applied.
 */
export class WriteAdmission {
  /** Whether the state version is about to rise. `VersionUpgrade` sets this. */
  expectsUpgrade: () => boolean = () => false;
  readonly #context: Needs;
  readonly #snapshots: SnapshotTaker;
  readonly #memory: MemoryQuota;
  readonly #limits: WriteLimits;
  /** Writes that have not been proposed or forwarded yet. */
  #waiting: Write[] = [];
  /** Whether `#waiting` must be sorted, because writes were put back into it. */
  #disordered = false;
  /** One pacer for each leader (null for this member), so that writes stuck at a hung leader do not block the next. */
  readonly #pacers = new Map<MemberId | null, WritePacer>();
  #nextOrder = 1;
  #held = 0;
  #heldBytes = 0;
  /**
   * The queued bytes of each flow (see `flowOf`), for sharing the queue fairly. To save work, only writes that arrive
   * while the queue is over half full are counted.
   */
  readonly #shares = new Shares();

  constructor(context: Needs, snapshots: SnapshotTaker, memory: MemoryQuota, limits: Partial<WriteLimits> = {}) {
    this.#context = context;
    this.#snapshots = snapshots;
    this.#memory = memory;
    const defaults = { maxWrites: MAX_WRITES.value, turnBytes: TURN_BYTES.value, windowBytes: WINDOW_BYTES.value };
    this.#limits = { ...defaults, maxBytes: context.plan.writesBytes, ...limits };
  }

  /** The number of unanswered writes, and how many of them wait for a leader. */
  get sizes(): { readonly held: number; readonly waiting: number } {
    return { held: this.#held, waiting: this.#waiting.length };
  }

  /**
   * Whether `WritePacer` holds writes back until earlier ones end. Checking the first in the queue is enough, because
   * cheap writes overtake expensive ones.
   */
  get isPacing(): boolean {
    const [first] = this.#waiting;
    return first !== undefined && (first.weight > 0 || this.#exceedsWindow);
  }

  get #exceedsWindow(): boolean {
    return this.#heldBytes > this.#limits.windowBytes;
  }

  #pacerFor(leader: MemberId | null): WritePacer {
    return this.#pacers.getOrInsertComputed(leader, () => new WritePacer(this.#limits.windowBytes));
  }

  /** Whether writes are held in the queue by pacing, a full log or full memory, rather than by the lack of a leader. */
  get holdsBack(): boolean {
    return this.isPacing || (this.#waiting.length > 0 && (this.#logIsFull || this.#memory.full));
  }

  /**
   * Whether writes must wait, because a member could not hold more of the log. That concerns the room on the disk, the
   * entries that wait for the disk, and those that a voter cannot apply yet.
   */
  get #logIsFull(): boolean {
    const { parts, core } = this.#context;
    const { waitingBytes } = parts.storage.stats();
    return this.#snapshots.needsRoom || waitingBytes >= MAX_UNSYNCED_BYTES.value || core.waitsForCatchUp;
  }

  /** How much longer the leader may delay the queued writes, so that they can share a slot with a later write. */
  get lingerMs(): number {
    const { clock, state } = this.#context;
    const leftMs = (this.#waiting[0]?.acceptedAtMs ?? -Infinity) + LINGER_MS - clock.nowMs();
    const isFew = this.#waiting.length <= MAX_LINGERING;
    return leftMs > 0 && isFew && this.#waiting.every(({ command }) => state.mayLinger(command)) ? leftMs : 0;
  }

  /** Submits a client's validated command. `done` is called exactly once. */
  submit(command: Uint8Array, done: WriteDone): void {
    const { refusal } = this.#context.status;
    if (refusal === null) this.enqueue(command, done, null);
    else done(refusal);
  }

  /** Submits a command that this member decided on as the leader. It is refused rather than forwarded. */
  submitAsLeader(command: Uint8Array, done: WriteDone): void {
    this.enqueue(command, done, { isCongested: () => false });
  }

  /** Queues a write whatever this member's status, as it does for peers and for the member's own commands. */
  enqueue(command: Uint8Array, done: WriteDone, source: WriteSource | null): void {
    this.#context.schedule();
    const { maxWrites, maxBytes } = this.#limits;
    // Count each write as at least `leastBytes`, so that `freeBytes` reflects both `maxWrites` and `maxBytes`.
    const leastBytes = Math.ceil(maxBytes / maxWrites);
    const freeBytes = Math.min((maxWrites - this.#held) * leastBytes, maxBytes - this.#heldBytes);
    const flow = freeBytes < maxBytes / 2 ? flowOf(command, this.#context.commands.senderBytes(command)) : null;
    const isFull =
      this.#heldBytes + command.length > maxBytes ||
      (flow !== null && !isWithinShare(this.#shares.of(flow), freeBytes));
    const goesFirst = (isFull || this.#exceedsWindow) && this.#context.commands.isUrgent(command);
    if (isFull && !(goesFirst && this.#held < maxWrites + URGENT_RESERVE.value))
      return done(busyAtLimit("pendingWrites"));
    this.#disordered ||= goesFirst;
    this.#held += 1;
    this.#heldBytes += command.length;
    this.#waiting.push({
      order: goesFirst ? 0 : this.#nextOrder,
      command,
      done: flow === null ? done : this.#countUntil(done, flow, Math.max(command.length, leastBytes)),
      acceptedAtMs: this.#context.clock.nowMs(),
      source,
      weight: 0,
      flow: "",
      maybeExecuted: false,
      answered: false,
    });
    this.#nextOrder += 1;
  }

  #countUntil(done: WriteDone, flow: string, bytes: number): WriteDone {
    this.#shares.add(flow, bytes);
    return (outcome) => {
      this.#shares.add(flow, -bytes);
      done(outcome);
    };
  }

  /**
   * Takes the writes that this leader may propose now. Those that grow the state wait while log or memory is full.
   * Those that would be downgraded wait if the state version is about to rise.
   */
  takeToPropose(roomBytes: number): Admitted {
    const { state, commands, newestVersion } = this.#context;
    this.#refuseAbove(state.version);
    const isNewer = ({ command }: Write): boolean => commands.versionOf(command) > state.version;
    const awaitsUpgrade = state.version < newestVersion && this.#waiting.some(isNewer) && this.expectsUpgrade();
    const early = awaitsUpgrade ? this.#remove(isNewer) : [];
    const { full } = this.#memory;
    const grows = ({ command }: Write): boolean => this.#context.commands.grows(command);
    if (full && this.#memory.exhausted) this.#refuseForQuota(this.#remove(grows));
    const growing = full || this.#logIsFull ? this.#remove(grows) : [];
    const admitted = this.#takeBatch(null, roomBytes);
    for (const write of [...early, ...growing]) this.requeue(write);
    return admitted;
  }

  #refuseForQuota(writes: readonly Write[]): void {
    if (writes.length > 0) this.#context.parts.observer.proposalsEnded("memoryFull", writes.length);
    for (const write of writes) this.answer(write, noSpaceError("memory"));
  }

  /** Takes the writes that this member may forward to `leader` now. `version` is that of their link. */
  takeToForward(leader: MemberId, version: number): Admitted {
    this.#refuseAbove(version);
    return this.#takeBatch(leader, Infinity);
  }

  /**
   * Refuses the writes of peers and of `submitAsLeader`. A peer finds the new leader itself, so no write is forwarded
   * in circles.
   */
  refuseLeaderOnly(): void {
    for (const write of this.#remove(({ source }) => source !== null))
      this.answer(write, new SynodError("SYNOD_ERR_NO_LEADER"));
  }

  /**
   * Refuses commands that are too new for `version` of the state. They must not get into the log before all members
   * understand them: older members would refuse them, and their states would differ (rule 25a, rolling updates).
   */
  #refuseAbove(version: number): void {
    if (version >= this.#context.machine.versions.newest) return;
    const { versionOf, downgrade } = this.#context.commands;
    for (const write of this.#remove(({ command }) => versionOf(downgrade(command, version)) > version))
      this.answer(write, tooNewError(this.#context));
  }

  /** Removes the matching writes from the queue, and returns them in their order. */
  #remove(matches: (write: Write) => boolean): Write[] {
    this.#sort();
    const removed: Write[] = [];
    const others: Write[] = [];
    for (const write of this.#waiting) (matches(write) ? removed : others).push(write);
    this.#waiting = others;
    return removed;
  }

  #sort(): void {
    if (this.#disordered) this.#waiting.sort((a, b) => a.order - b.order);
    this.#disordered = false;
  }

  /**
   * Takes the waiting writes for one turn: at least one, even if it exceeds the per-turn byte limit, but never more
   * than fit in `roomBytes`. Later writes overtake an expensive one that must wait.
   */
  #takeBatch(leader: MemberId | null, roomBytes: number): Admitted {
    this.#sort();
    const pacer = this.#pacerFor(leader);
    const taken: Write[] = [];
    const passed: Write[] = [];
    let bytes = 0;
    for (const write of this.#waiting) {
      const total = bytes + write.command.length;
      if (total + (taken.length + 1) * PROPOSAL_OVERHEAD_BYTES > roomBytes || pacer.isWindowFullFor(write)) break;
      if (taken.length > 0 && total > this.#limits.turnBytes) break;
      if (this.#pace(write, pacer, leader)) {
        taken.push(write);
        bytes = total;
      } else {
        passed.push(write);
      }
    }
    const rest = this.#waiting.slice(taken.length + passed.length);
    const surplus = passed.splice(this.#countWithinShare(passed));
    this.#waiting = passed.length === 0 ? rest : passed.concat(rest);
    for (const write of surplus) this.answer(write, busyAtLimit("pacedWrites"));
    return { writes: taken, hasMore: taken.length > 0 && this.#waiting.length > 0 };
  }

  /** How many of these expensive writes may keep waiting. They must leave room for the writes of other clients. */
  #countWithinShare(writes: readonly Write[]): number {
    let bytes = 0;
    const first = writes.findIndex(({ command }) => (bytes += command.length) > this.#limits.maxBytes * PACED_SHARE);
    return Math.min(first === -1 ? writes.length : first, LIMITS.pacedWrites.value);
  }

  /**
   * Weighs a write and adds it to the pacer, or returns false if it must wait. A waiting write is weighed again only
   * once the pacer has room for its previous weight.
   */
  #pace(write: Write, pacer: WritePacer, leader: MemberId | null): boolean {
    if (!hasRoomFor(write, pacer)) return false;
    // Estimate the write's cost. On the leader, that is the work of applying it. On a follower only its size counts,
    // because there it delays other writes only by occupying the link to the leader.
    write.weight = leader === null ? this.#context.state.weigh(write.command) : weightOfSize(write.command.length);
    if (write.weight > 0) write.flow ||= flowOf(write.command, this.#context.commands.senderBytes(write.command));
    if (!hasRoomFor(write, pacer)) return false;
    pacer.add(write);
    return true;
  }

  /** Removes writes that are no longer in flight from the pacer for `leader`, which makes room for waiting ones. */
  release(writes: readonly Write[], leader: MemberId | null): void {
    const pacer = this.#pacerFor(leader);
    for (const write of writes) pacer.remove(write);
  }

  linkClosed(peer: MemberId): void {
    this.#pacers.delete(peer);
  }

  /** Puts a write back into the queue, at the place of its arrival. */
  requeue(write: Write): void {
    if (write.answered) return;
    this.#waiting.push(write);
    this.#disordered = true;
  }

  /** Gives a write its outcome. A refusal becomes an unknown outcome if an earlier attempt may have been executed. */
  answer(write: Write, outcome: Result | SynodError): void {
    if (write.answered) return;
    write.answered = true;
    this.#held -= 1;
    this.#heldBytes -= write.command.length;
    assert(this.#held > 0 || this.#heldBytes === 0, "no bytes are held when no write is");
    const isUncertain = outcome instanceof SynodError && write.maybeExecuted;
    // Report an unknown outcome if a retried write gets a refusal that its session does not record (see `isForgotten`).
    // Another attempt of the same write may have been executed, or may still be.
    const isUnreliable =
      write.maybeExecuted && "type" in outcome && isForgotten(this.#context.machine.results, outcome);
    write.done(isUncertain || isUnreliable ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : outcome);
  }

  /** Refuses the waiting writes that arrived at `cutoffMs` or before. */
  expire(cutoffMs: number, hasLeader: boolean): void {
    const isExpired = ({ acceptedAtMs, source }: Write): boolean =>
      acceptedAtMs - (source === null ? 0 : PEER_HEADSTART_MS) <= cutoffMs;
    for (const write of this.#remove(isExpired))
      this.answer(write, hasLeader ? busyAtLimit("writeWaitMs") : new SynodError("SYNOD_ERR_NO_LEADER"));
  }

  stop(): void {
    for (const write of this.#waiting.splice(0)) this.answer(write, new SynodError("SYNOD_ERR_STOPPING"));
  }
}

function hasRoomFor(write: Write, pacer: WritePacer): boolean {
  return write.weight === 0 || (pacer.hasRoomFor(write) && write.source?.isCongested() !== true);
}

/** The error for a command that the state version does not support yet. It names the members to wait for. */
export function tooNewError({ machine, newestVersion, state, others, peers }: Needs): SynodError {
  if (newestVersion === state.version && newestVersion < machine.versions.newest)
    return new SynodError(
      "SYNOD_ERR_UPDATING",
      "The setting holdStateVersion keeps the cluster's state at an earlier version, which does not support this request. Nothing was changed. Remove that setting first.",
    );
  const awaited = others.filter(({ id }) => (peers.versionOf(id) ?? 0) <= state.version);
  if (awaited.length === 0) return new SynodError("SYNOD_ERR_UPDATING");
  const names = awaited.map(({ name }) => name).join(", ");
  return new SynodError(
    "SYNOD_ERR_UPDATING",
    `The cluster cannot do this until all members run a release that supports it. Waiting for ${names}: update or start them, or remove them from the cluster. Nothing was changed.`,
  );
}
