import { DEFAULT_ELECTION_TIMEOUT_MS, DEFAULT_HEARTBEAT_MS } from "../base/defaults.ts";
import type { Ballot } from "./ballot.ts";
import type { Configuration } from "./configuration.ts";
import type { MemberId, Slot } from "./ids.ts";
import type { ChangeRefusal, ConfigurationChange } from "./configuration-change.ts";
import type { CatchUp, Message, OutgoingMessage, Prepare, ValueBytes } from "./messages.ts";
import type { WalRecord, SnapshotHandle } from "./records.ts";

/** Everything that the core can learn about the world. Nothing else changes its state (rule 27, pure core). */
export type Input =
  | { readonly type: "message"; readonly from: MemberId; readonly message: Message }
  /**
   * Time passes. `nowMs` never decreases within a boot. `random` is drawn uniformly from [0, 1). The core expects a
   * tick about every `timings.tickMs`.
   */
  | { readonly type: "tick"; readonly nowMs: number; readonly random: number }
  /**
   * Propose one batch of commands, which will fill one slot. The caller chooses `proposalId`, unique within the boot.
   * While the disk is full, only batches with `grows: false` are accepted: those that do not enlarge the state.
   */
  | {
      readonly type: "propose";
      readonly proposalId: number;
      readonly commands: readonly Uint8Array[];
      readonly grows?: boolean;
    }
  /** Start a linearizable read. The result is the slot that must be applied first. The caller chooses `readId`. */
  | { readonly type: "read"; readonly readId: number }
  /**
   * Makes the leader send the entries that it has delayed for followers outside its fastest quorum (see `Thrift`). The
   * caller sends this input a few milliseconds after `holdsBack` becomes true.
   */
  | { readonly type: "release" }
  /** Every record up to number `record` is durable. */
  | { readonly type: "durable"; readonly record: number }
  /**
   * This member neither votes nor proposes until its next boot. Its disk has failed, or its data is corrupt, a copy or
   * one side of a fork (rules 13 to 15).
   */
  | { readonly type: "fenced" }
  /**
   * Only reserved space is left, either on this disk or on so many disks that no reachable quorum has free space (rule
   * 15, full disk).
   */
  | { readonly type: "diskFull" }
  /** Disk space is available again. */
  | { readonly type: "diskFree" }
  /** Whether a peer's disk is full. Valid until the link to that peer closes. */
  | { readonly type: "peerDisk"; readonly peer: MemberId; readonly full: boolean }
  /**
   * The health of a member, which may be this one (rule 9a, health). Valid until the link to it closes. It decides
   * which membership changes are safe and who may take over, and never what counts as a quorum.
   */
  | { readonly type: "health"; readonly member: MemberId; readonly live: boolean; readonly behind: boolean }
  /**
   * The result of a `LogRead`: the values of consecutive slots, from the first one that was requested. There are none
   * if the disk has deleted that slot by now.
   */
  | { readonly type: "logRead"; readonly read: LogRead; readonly values: readonly ValueBytes[] }
  /** A snapshot at `handle.slot` is durable and verified. The log may be truncated. */
  | { readonly type: "snapshotTaken"; readonly handle: SnapshotHandle }
  /**
   * Reports that the WAL keeps the entries above slot `above` for lagging peers and backup archivers, even if a
   * snapshot covers them. Null if it keeps none.
   */
  | { readonly type: "logKept"; readonly above: Slot | null }
  /** The size of the chosen entries that are not applied yet. While it is large, the core fetches no more. */
  | { readonly type: "unapplied"; readonly bytes: number }
  /** A snapshot received from a peer is durable, verified and loaded into the state. */
  | { readonly type: "snapshotInstalled"; readonly handle: SnapshotHandle }
  /** New measurements, of this member or of a peer. A peer's are valid until the link to it closes. */
  | { readonly type: "latency"; readonly member: MemberId; readonly latency: Latency }
  | { readonly type: "linkUp"; readonly peer: MemberId }
  | { readonly type: "linkDown"; readonly peer: MemberId }
  /**
   * Hand leadership over to `target`, or to the most caught-up voter if null (rule 12, leadership transfer).
   * `stopping`: this member is about to stop, so it need not keep leading if the target fails.
   */
  | { readonly type: "transferLeadership"; readonly target: MemberId | null; readonly stopping?: boolean }
  /**
   * Change the membership (rule 16, configuration in the log). There is exactly one `ChangeOutcome` for each request,
   * when the change is complete (rule 16a, change done) or has failed.
   */
  | { readonly type: "changeConfiguration"; readonly request: ChangeRequest }
  /** While a member's state is wrong, it votes but does not lead (rule 6, same slot, same state). */
  | { readonly type: "diverged"; readonly diverged: boolean }
  /** Campaign now, without waiting for a timeout. For tests and operators. The pre-vote still comes first. */
  | { readonly type: "campaign" };

/** A member's peak latencies over the last seconds, in milliseconds. */
export interface Latency {
  /** The round trip to the member. */
  readonly roundTripMs: number;
  /** One sync of the member's log. */
  readonly syncMs: number;
}

/** An entry to apply. Entries come in slot order without gaps. `proposalId` is set if this boot proposed the entry. */
export interface ChosenEntry {
  readonly slot: Slot;
  readonly value: ValueBytes;
  readonly proposalId: number | null;
}

/**
 * A peer's request needs chosen entries that are only on disk. The caller reads some of them, from `request.fromSlot`
 * on, and sends the input `logRead`. It may also drop the read, as the network may drop the response.
 */
export interface LogRead {
  readonly peer: MemberId;
  readonly request: CatchUp | Prepare;
  /** The last slot to read. For later ones, the disk may hold values that are not chosen. */
  readonly throughSlot: Slot;
  /** Limit on the total size of the values. A single value may exceed it. */
  readonly maxBytes: number;
}

/**
 * Why a proposal will never get a result from an applied entry. Only with `unknown` can its commands still be chosen.
 */
export type ProposalFailure =
  /** Not proposed: this member does not lead. */
  | "notLeader"
  /** Not proposed: too many bytes are waiting to be chosen (rule 26, bounded work). */
  | "busy"
  /** Not proposed: the disk is full (rule 15, full disk). */
  | "diskFull"
  /** Not chosen: another value was chosen in its slot. */
  | "superseded"
  /** The outcome is unknown: leadership was lost, and the commands can still be chosen by a later leader. */
  | "unknown";

export interface ChangeRequest {
  /** Identifies the request in its `ChangeOutcome`. The caller chooses it, unique within the boot. */
  readonly changeId: number;
  readonly change: ConfigurationChange;
  /**
   * The slot of the configuration that this change was planned from. If another one is in force by then, the change is
   * refused. Null: accept any.
   */
  readonly plannedFrom: Slot | null;
  /**
   * Make the change even if the new configuration would have no live majority (rule 17, learner first). A quorum of the
   * current voters must still agree.
   */
  readonly force: boolean;
}

/**
 * Why a change did not succeed. Except after `unknown`, the change was certainly not proposed. It is always safe to
 * repeat the request, because a change that was made is not made twice.
 */
export type ChangeFailure =
  | ChangeRefusal
  /** This member does not lead, or it is handing leadership over because the change removes it. Ask the leader. */
  | "notLeader"
  /** The leader is not ready to serve yet, or is handing leadership over. */
  | "notReady"
  /** An earlier change is not complete. */
  | "changePending"
  /** The members have changed since the change was planned. */
  | "stalePlan"
  /** The learner has not caught up or is not live, or the leader has no contact with it. */
  | "learnerLags"
  /** Too few voters of the new configuration are in contact and live to form a quorum. */
  | "noLiveQuorum"
  /** The change removes this leader, and no other voter was able to take over. */
  | "noSuccessor"
  /**
   * The change was proposed, and leadership was lost before it was complete. A later leader completes it or drops it.
   */
  | "unknown";

export type ChangeOutcome =
  /** The change is complete. The configuration was set at `slot`. */
  | { readonly changeId: number; readonly ok: true; readonly slot: Slot }
  | { readonly changeId: number; readonly ok: false; readonly failure: ChangeFailure };

export type ReadOutcome =
  /** The read may be answered once `slot` is applied. */
  | { readonly readId: number; readonly ok: true; readonly slot: Slot }
  /** No leader confirmed the read. Ask again. */
  | { readonly readId: number; readonly ok: false };

/** Why a member campaigns, as that member sees it. */
export type ElectionReason =
  /** The candidate has had no leader since it started. */
  | "start"
  /** The leader asked the candidate to take over. */
  | "handover"
  | "leaderDisconnected"
  | "leaderSilent"
  /** The leader is in contact, but cannot get writes chosen. */
  | "leaderStuck"
  /** The candidate was the last leader itself, and has stepped down. */
  | "steppedDown";

/** Events for display and metrics. No protocol logic depends on them. */
export type PaxosEvent =
  | { readonly type: "preVoteStarted" }
  | { readonly type: "campaignStarted"; readonly ballot: Ballot }
  | { readonly type: "promiseGiven"; readonly ballot: Ballot }
  | { readonly type: "promiseReceived"; readonly ballot: Ballot; readonly from: MemberId }
  | { readonly type: "electionWon"; readonly ballot: Ballot; readonly fromSlot: Slot; readonly reason: ElectionReason }
  | { readonly type: "electionLost"; readonly ballot: Ballot; readonly reason: "higherBallot" | "timeout" | "removed" }
  /** The leader's barrier is chosen. The leader serves requests from now on. */
  | { readonly type: "leaderReady"; readonly ballot: Ballot }
  /** This member follows another leader, or the same one at a higher ballot. Null: it follows none. */
  | { readonly type: "leaderChanged"; readonly leader: MemberId | null; readonly ballot: Ballot }
  | {
      readonly type: "steppedDown";
      readonly ballot: Ballot;
      readonly reason:
        | "higherBallot"
        | "quorumLost"
        | "diskStalled"
        | "transferred"
        | "fenced"
        | "removed"
        | "diverged";
    }
  /**
   * The leader proposes a configuration, for all slots above `slot`. It may be a new change, or one adopted from an
   * earlier leader.
   */
  | {
      readonly type: "configurationProposed";
      readonly ballot: Ballot;
      readonly slot: Slot;
      readonly configuration: Configuration;
    }
  /** The configuration at `slot` is chosen and applied here. */
  | { readonly type: "configurationChanged"; readonly slot: Slot; readonly configuration: Configuration }
  /**
   * A quorum of the configuration at `slot` has promised the leader's ballot. The leader may now propose above `slot`.
   */
  | { readonly type: "configurationEntered"; readonly ballot: Ballot; readonly slot: Slot }
  /** The change at `slot` is complete (rule 16a, change done). Members that it removed are no longer needed. */
  | { readonly type: "configurationDone"; readonly ballot: Ballot; readonly slot: Slot }
  | { readonly type: "transferStarted"; readonly ballot: Ballot; readonly to: MemberId }
  | { readonly type: "transferFailed"; readonly ballot: Ballot; readonly to: MemberId };

/**
 * The work that the core hands to its caller. It can be done in any order, except that a message waits for its
 * `afterRecord`.
 */
export interface Effects {
  /** Records to append, in this order. The first one has number `firstRecord`. */
  readonly records: readonly WalRecord[];
  readonly firstRecord: number;
  readonly messages: readonly OutgoingMessage[];
  /** Entries to apply, in this order. */
  readonly chosen: readonly ChosenEntry[];
  readonly failedProposals: readonly { readonly proposalId: number; readonly failure: ProposalFailure }[];
  readonly reads: readonly ReadOutcome[];
  readonly changes: readonly ChangeOutcome[];
  readonly logReads: readonly LogRead[];
  /** Fetch a snapshot at or above `slot` from member `from` and install it. Then send the input `snapshotInstalled`. */
  readonly fetchSnapshot: { readonly from: MemberId; readonly slot: Slot } | null;
  readonly events: readonly PaxosEvent[];
}

/**
 * The role of a member. `removed`: its latest configuration does not contain it. `fenced`: it may not vote, for example
 * because its disk has failed.
 */
export type Role = "leader" | "follower" | "candidate" | "learner" | "removed" | "fenced";

/** Time limits, in milliseconds of the core's clock. The two timeouts are lower bounds: see `Timeouts`. */
export interface Timings {
  /** How often the core expects a tick. */
  readonly tickMs: number;
  /** How often a leader sends heartbeats. */
  readonly heartbeatMs: number;
  /**
   * A follower campaigns after one to two times this timeout without contact with a leader; the exact time is random.
   */
  readonly electionTimeoutMs: number;
  /** A leader steps down when its disk has not responded for this long (rule 9, stalled disk). */
  readonly diskStallMs: number;
}

export const DEFAULT_TIMINGS: Timings = Object.freeze({
  tickMs: 10,
  heartbeatMs: DEFAULT_HEARTBEAT_MS,
  electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS,
  diskStallMs: 1_500,
});

/** Limits on what the core holds and sends (rule 26, bounded work). */
export interface Limits {
  /** Limit on bytes proposed but not yet chosen. Above it, proposals are refused as busy. */
  readonly maxUnchosenBytes: number;
  /** Limit on unacknowledged bytes sent to one peer, for accepts and for chosen entries each. */
  readonly maxInflightBytes: number;
  /** Limit on the total size of the values in one message. A single value may exceed it. */
  readonly maxMessageBytes: number;
  /**
   * Bytes of chosen entries to keep in memory. A peer that asks for older ones gets them from the disk.
   */
  readonly maxChosenBytes: number;
  /** Bytes of entries to keep in memory although a snapshot covers them, for peers that are a little behind. */
  readonly retainedLogBytes: number;
  /**
   * Bytes of accepts to send to a member that lacks earlier entries. It must hold them in memory until it has caught
   * up. It gets more only while the quorum needs its vote.
   */
  readonly maxAheadBytes: number;
}

export const DEFAULT_LIMITS: Limits = Object.freeze({
  maxUnchosenBytes: 16 * 1024 * 1024,
  maxInflightBytes: 4 * 1024 * 1024,
  maxMessageBytes: 256 * 1024,
  maxChosenBytes: 8 * 1024 * 1024,
  retainedLogBytes: 8 * 1024 * 1024,
  maxAheadBytes: 8 * 1024 * 1024,
});
