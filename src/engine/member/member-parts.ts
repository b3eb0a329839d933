import type { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { Limits, PaxosEvent, ProposalFailure, Timings } from "../../paxos/interface.ts";
import type { Result } from "../state-machine.ts";
import type { ReplicatedState, ResultOf } from "../state/replicated-state.ts";
import type { Fence } from "../storage/directory/fence-file.ts";
import type { BootstrapRecord, Storage } from "../storage/interface.ts";
import type { Applier } from "./apply/applier.ts";
import type { MemoryPlan } from "./memory-plan.ts";
import type { PeerCodec } from "./peers/peer-codec.ts";
import type { PeerLinks } from "./peers/linked-peers.ts";
import type { Clock, EventLoop } from "../../base/time/clock.ts";

/** A member's time and randomness. */
export type MemberClock = Clock & EventLoop;

/** How a batch of writes ended. `memoryFull`: it was refused before it was proposed. */
export type WriteEnd = "chosen" | "memoryFull" | ProposalFailure;

/** Observes a member's activity, for metrics, logs and events. The member does not depend on it. */
export interface MemberObserver<R extends Result = Result> {
  event(event: PaxosEvent): void;
  proposalsEnded(outcome: WriteEnd, commands: number): void;
  committed(seconds: number): void;
  /** Commands that this member proposed were applied with these results. */
  applied?(results: readonly R[]): void;
  turnEnded(seconds: number): void;
  /** A tick ran this much too late, because the event loop was busy or the process was paused. */
  tickDelayed?(seconds: number): void;
  /** Entries of this total size were read from the disk for a peer. */
  logRead?(bytes: number): void;
  dropped(reason: string): void;
  /** A peer sent a message that violates the protocol. It was ignored, and the link closed. */
  brokeRules(peer: MemberId, fault: string): void;
  /** The member's disk became full, or has free space again. */
  diskSpace(full: boolean): void;
  /** The member's disk stopped responding, or responds again. */
  diskStalled?(stalled: boolean): void;
  /** The state has reached some member's memory quota, or all members have room again. Only the leader reports it. */
  memorySpace?(full: boolean): void;
  /** The member has reread its whole data directory, and found no corruption. */
  scrubbed?(): void;
  /** The data directory is corrupt. `repaired` follows once the member has rewritten it. */
  corrupt?(error: Error): void;
  repaired?(): void;
  /** A peer answered a ping. */
  roundTrip?(peer: MemberId, seconds: number): void;
  /** The member stopped voting and serving. With `mayPass`, a restart loses nothing and may clear the fence. */
  fenced(fence: Fence, mayPass: boolean): void;
  /** The state of an application's state machine has diverged. With `staysOut`, only a restart can repair it. */
  diverged?(error: SynodError, staysOut: boolean): void;
  /** Something failed that an operator may want to know about. The member keeps running. */
  warning(message: string, error?: unknown): void;
}

/** Follows the state of a member, on leaders and followers alike. No method may throw. */
export interface StateListener<R extends Result = Result> {
  /** Called before a command is applied, and again in each turn of the event loop if applying it takes several. */
  applying?(command: Uint8Array): void;
  /** The state now includes another entry of the log, whose commands had these results. */
  applied?(results: readonly R[]): void;
  /** A peer's snapshot has replaced the state, so `Member.state` is another object. */
  replaced?(): void;
  /** The member has applied what it could in this turn of the event loop. */
  turnEnded?(): void;
  /** The state cannot be read any longer, for a while or for good. */
  readsEnded?(error: SynodError): void;
  /** A hook for periodic work, called every 50 ms. An idle member may call it only once a second, unless `isBusy`. */
  sweep?(): void;
  isBusy?(): boolean;
  everySecond?(): void;
}

export interface MemberParts<S extends ReplicatedState = ReplicatedState> {
  readonly storage: Storage;
  readonly bootstrap: BootstrapRecord;
  /** The applier that `replay` has returned, which holds the state rebuilt from the snapshot and the WAL. */
  readonly applier: Applier;
  readonly links: PeerLinks;
  readonly clock: MemberClock;
  readonly nonceSeed: number;
  readonly observer: MemberObserver<ResultOf<S>>;
  readonly timings?: Partial<Timings>;
  readonly limits?: Partial<Limits>;
  /** Default: the plan for a large machine. */
  readonly memory?: MemoryPlan;
  /** The space for this member's WAL and snapshots. Default: no limit. */
  readonly disk?: { readonly usableBytes: number };
  /** The least growth of the log that triggers a snapshot. See `SnapshotTaker`. */
  readonly snapshotBytes?: number;
  /** Bytes of a snapshot per message. Default 192 KiB; only the simulator sends less. */
  readonly snapshotPartBytes?: number;
  /** The format of messages to peers. Tests use it to try a newer version. */
  readonly codec?: PeerCodec;
}
