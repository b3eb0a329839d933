import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import type { Health } from "../cluster/types.ts";
import { type Fence, fenceError, isDisposable } from "../storage/directory/fence-file.ts";

interface Consequences {
  /**
   * Whether the Paxos core may vote, and whether it may lead. The core adds its own rules: for example, a leader with a
   * stalled disk steps down.
   */
  readonly votes: boolean;
  readonly mayLead: boolean;
  /** The member serves clients only if this is null. Otherwise it is the error for their reads, writes and watches. */
  readonly refusal: ErrorCode | null;
  /** Whether the cluster can count on the member, even if it serves no clients now. It is `Health.live`. */
  readonly live: boolean;
  /** The member is ready only if this is null, and `MemberHealth` finds no problem in the cluster either. */
  readonly problem: Problem | null;
}

/**
 * The consequences of each condition of a member (rule 9a, health). `MemberStatus` says what they mean. If several
 * hold, the first one names the refusal. It also names the problem, unless a later one makes the member not live.
 */
const CONDITIONS = {
  stopping: { votes: false, mayLead: false, refusal: "SYNOD_ERR_STOPPING", live: false, problem: "stopping" },
  fenced: { votes: false, mayLead: false, refusal: "SYNOD_ERR_FENCED", live: false, problem: "fenced" },
  removed: { votes: true, mayLead: true, refusal: "SYNOD_ERR_LEFT", live: true, problem: "removed" },
  forked: { votes: true, mayLead: true, refusal: "SYNOD_ERR_FORKED", live: false, problem: "forked" },
  diverged: { votes: true, mayLead: false, refusal: "SYNOD_ERR_DIVERGED", live: true, problem: "diverged" },
  maybeDiverged: { votes: true, mayLead: true, refusal: "SYNOD_ERR_DIVERGED", live: true, problem: "diverged" },
  loading: { votes: true, mayLead: true, refusal: "SYNOD_ERR_STARTING", live: true, problem: "loading" },
  diskStalled: { votes: true, mayLead: true, refusal: "SYNOD_ERR_DISK_STALLED", live: false, problem: "diskStalled" },
  hashUnchecked: { votes: true, mayLead: true, refusal: null, live: true, problem: null },
} as const satisfies Record<string, Consequences>;

export type Condition = keyof typeof CONDITIONS;

const HASH_CONDITIONS = ["hashUnchecked", "maybeDiverged", "diverged"] as const;

/** A member's status without its transitions. */
export type StatusView = Pick<
  MemberStatus,
  "has" | "fence" | "votes" | "mayLead" | "refusal" | "problem" | "isDiverged"
>;

/** The conditions that hold for one member. They change only by the transitions of this class. */
export class MemberStatus {
  readonly #holding = new Set<Condition>();
  /** The entries of `CONDITIONS` that currently apply to this member, in that table's order. */
  #rows: readonly Consequences[] = [];
  #fence: Fence | null = null;
  #changed: (entered: Condition | null, restartMayHelp: boolean) => void = () => {};

  /** Sets the only listener. It is called after each transition, with the condition that has begun, if one has. */
  onChange(listener: (entered: Condition | null, restartMayHelp: boolean) => void): void {
    this.#changed = listener;
  }

  has(condition: Condition): boolean {
    return this.#holding.has(condition);
  }

  get fence(): Fence | null {
    return this.#fence;
  }

  get votes(): boolean {
    return this.#rows.every(({ votes }) => votes);
  }

  get mayLead(): boolean {
    return this.#rows.every(({ mayLead }) => mayLead);
  }

  /** Why client requests are refused at the moment; null when they are served. */
  get refusal(): SynodError | null {
    const code = this.#rows[0]?.refusal ?? null;
    return code === "SYNOD_ERR_FENCED" ? fenceError(this.#fence as Fence) : code && new SynodError(code);
  }

  get problem(): Problem | null {
    return (this.#rows.find(({ live }) => !live) ?? this.#rows[0])?.problem ?? null;
  }

  /** Whether the state may be wrong. Nothing of it may then leave the member or reach its disk. */
  get isDiverged(): boolean {
    return this.has("diverged") || this.has("maybeDiverged");
  }

  // Status transitions. `stop`, `enterFence` and `leaveCluster` cannot be undone before the process ends.

  stop(): void {
    this.#change(null, "stopping");
  }

  /** The member's data can no longer be trusted; see `FenceKind`. Later calls do not change the reason. */
  enterFence(cause: Fence, restartMayHelp = false): void {
    if (this.has("fenced") || this.has("stopping")) return;
    // If the log has forked, record a `corrupt` or `copied` fence as `forked`. That kind keeps the data directory, with
    // this side of the fork, from being deleted automatically.
    this.#fence = this.has("forked") && isDisposable(cause) ? { ...cause, kind: "forked" } : cause;
    this.#change(null, "fenced", restartMayHelp);
  }

  /** The member has learned that it was removed. It still helps to elect a leader (rule 18, leaver still helps). */
  leaveCluster(): void {
    this.#change(null, "removed");
  }

  /** A peer's log has forked from this member's, and this member's side has no quorum. */
  enterFork(): void {
    this.#change(null, "forked");
  }

  leaveFork(): void {
    this.#change("forked", null);
  }

  /** No sync has returned for several seconds. */
  enterDiskStall(): void {
    assert(!this.has("fenced"), "a fenced member no longer waits for its disk");
    this.#change(null, "diskStalled");
  }

  leaveDiskStall(): void {
    this.#change("diskStalled", null);
  }

  /** The member has discarded its state, and loads a peer's snapshot. */
  beginLoading(): void {
    this.#change(null, "loading");
  }

  endLoading(): void {
    this.#change("loading", null);
  }

  /**
   * The verdict of `StateHashCheck`. `hashUnchecked`: the member has yet to reach the last state that it shared with a
   * majority before its restart. `maybeDiverged`: a peer's hash differs. `diverged`: no majority sides with this
   * member. Null: the state is sound.
   */
  setHashVerdict(verdict: (typeof HASH_CONDITIONS)[number] | null): void {
    const before = HASH_CONDITIONS.find((condition) => this.has(condition)) ?? null;
    if (verdict !== before) this.#change(before, verdict);
  }

  #change(left: Condition | null, entered: Condition | null, restartMayHelp = false): void {
    assert(left === null || this.has(left), () => `${left} holds before it ends`);
    assert(entered === null || !this.has(entered), () => `${entered} begins only once at a time`);
    if (left !== null) this.#holding.delete(left);
    if (entered !== null) this.#holding.add(entered);
    this.#rows = Object.entries(CONDITIONS).flatMap(([name, row]) => (this.has(name as Condition) ? row : []));
    this.#changed(entered, restartMayHelp);
  }
}

/**
 * The message for each reason why a member is not ready. Reasons that are not in `CONDITIONS` concern the whole
 * cluster, or a process whose member has not started.
 *
 * Only append: a reason's position is its number on the wire (see `PROBLEMS`).
 */
const REASONS = {
  stopping: "it is shutting down",
  fenced: "it has fenced itself",
  diskStalled: "its disk does not respond",
  forked: "its log differs from another member's, and its side has no quorum",
  notBootstrapped: "it is not bootstrapped",
  loading: "it is loading its state",
  removed: "it was removed from the cluster",
  learner: "a learner does not vote",
  noLeader: "no leader is known",
  noContact: "no contact with the leader",
  noQuorum: "no contact with a quorum",
  unheard: "its messages do not reach the leader",
  cannotCommit: "the leader cannot commit, because too few voters are live",
  behind: "it has not caught up with the leader",
  newLeader: "the new leader is not ready to serve yet",
  diverged: "its state differs from another member's, and no majority confirms it",
} as const;

export type Problem = keyof typeof REASONS;

/** Every problem, and null for none. The index in this list is the number on the wire. */
export const PROBLEMS: readonly (Problem | null)[] = [null, ...(Object.keys(REASONS) as Problem[])];

/** Whether a member with this problem is live. */
export function isLive(problem: Problem | null): boolean {
  return Object.values(CONDITIONS).every((row) => row.live || row.problem !== problem);
}

/** The health of a member whose gravest problem is `problem`. */
export function healthOf(problem: Problem | null): Health {
  return { live: isLive(problem), ready: problem === null, reason: problem === null ? "ok" : REASONS[problem] };
}
