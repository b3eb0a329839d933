import type { Ballot } from "./ballot.ts";
import type { MemberId, Slot } from "./ids.ts";

/** The encoded value of a slot (see value.ts). It is stored and forwarded without being encoded again. */
export type ValueBytes = Uint8Array;

/**
 * An acceptor's report on one slot in phase 1. If `chosen` is true, the value is known to be chosen and `ballot` has no
 * meaning.
 */
export interface ReportedEntry {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly chosen: boolean;
  readonly value: ValueBytes;
}

/** Asks "would you let me campaign?". A pre-vote raises no ballot and compares no logs (rule 7, pre-vote). */
export interface PreVote {
  readonly type: "preVote";
  readonly nonce: number;
}
export interface PreVoteReply {
  readonly type: "preVoteReply";
  readonly nonce: number;
  readonly granted: boolean;
  /** The highest promise of the sender. The candidate will choose a round above it. */
  readonly promised: Ballot;
  /**
   * The end of the sender's chosen prefix. A member that is behind catches up, and may discover that it was removed
   * (rule 18, leaver still helps).
   */
  readonly chosenThrough: Slot;
}

/** Phase 1a, for all slots from `fromSlot` on (rule 3, adopt per slot). */
export interface Prepare {
  readonly type: "prepare";
  readonly ballot: Ballot;
  readonly fromSlot: Slot;
}
/**
 * Phase 1b: the promise, with everything accepted from `fromSlot` on. If the report did not fit into one message,
 * `nextSlot` is the slot that the candidate must request next; null if the report is complete.
 */
export interface PromiseReply {
  readonly type: "promise";
  readonly ballot: Ballot;
  readonly fromSlot: Slot;
  readonly entries: readonly ReportedEntry[];
  readonly nextSlot: Slot | null;
  readonly chosenThrough: Slot;
}
/**
 * Phase 1b of an acceptor that has already deleted some of the requested slots. The promise counts only after the
 * candidate has installed a snapshot at `snapshotSlot` or above (rule 4, phase 1 below a snapshot).
 */
export interface PromiseNeedsSnapshot {
  readonly type: "promiseNeedsSnapshot";
  readonly ballot: Ballot;
  readonly snapshotSlot: Slot;
}
/** Refuses a prepare, accept or heartbeat at `ballot`, because the sender has promised a higher one. */
export interface Reject {
  readonly type: "reject";
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

/**
 * Phase 2a, for consecutive slots from `firstSlot` on. It also says that every slot up to `chosenThrough` is chosen
 * (rule 3a, when chosen). Without values, it asks whether the slots between `chosenThrough` and `firstSlot` arrived.
 */
export interface Accept {
  readonly type: "accept";
  readonly ballot: Ballot;
  readonly firstSlot: Slot;
  readonly values: readonly ValueBytes[];
  readonly chosenThrough: Slot;
}
/**
 * Phase 2b: every slot from `from` to `through` is accepted at exactly `ballot`, and durable (rule 3a, when chosen).
 */
export interface Accepted {
  readonly type: "accepted";
  readonly ballot: Ballot;
  readonly from: Slot;
  readonly through: Slot;
}
/**
 * An accept left a gap after the slots that this acceptor holds at `ballot`. The leader must resend from `expected`.
 */
export interface AcceptGap {
  readonly type: "acceptGap";
  readonly ballot: Ballot;
  readonly expected: Slot;
}

/**
 * Keeps followers from campaigning, tells them what is chosen, and confirms the leadership for reads. Every round has a
 * new `nonce` (rule 11, linearizable reads).
 */
export interface Heartbeat {
  readonly type: "heartbeat";
  readonly ballot: Ballot;
  readonly nonce: number;
  readonly chosenThrough: Slot;
}
export interface HeartbeatReply {
  readonly type: "heartbeatReply";
  readonly ballot: Ballot;
  readonly nonce: number;
  readonly chosenThrough: Slot;
  /**
   * Every slot up to this one is held here and known to be chosen, even after a restart (rule 16a, change done).
   * `durableThrough <= chosenThrough`.
   */
  readonly durableThrough: Slot;
}

/**
 * Asks for chosen values, for a member that knows slots to be chosen but does not hold them (rule 3a, when chosen). It
 * also acknowledges the values below `fromSlot`.
 */
export interface CatchUp {
  readonly type: "catchUp";
  readonly fromSlot: Slot;
  /** A message for a later slot has arrived, so `fromSlot` was lost and must be sent again. */
  readonly gap: boolean;
}
/**
 * Values that are known to be chosen, for consecutive slots from `fromSlot` on. The receiver promises `promised`, the
 * sender's highest promise. So a member that knows a configuration to be chosen can only campaign above the ballot that
 * chose it (rule 16, configuration in the log).
 */
export interface ChosenEntries {
  readonly type: "chosenEntries";
  readonly promised: Ballot;
  readonly fromSlot: Slot;
  readonly values: readonly ValueBytes[];
  readonly chosenThrough: Slot;
}
/**
 * The requested or proposed slots are below the sender's snapshot. Every slot up to `snapshotSlot` is chosen (rule 4,
 * phase 1 below a snapshot).
 */
export interface NeedsSnapshot {
  readonly type: "needsSnapshot";
  readonly snapshotSlot: Slot;
}

/**
 * A follower asks its leader which slot it must have applied before it may answer its waiting reads (rule 11,
 * linearizable reads).
 */
export interface ReadIndexRequest {
  readonly type: "readIndexRequest";
  readonly nonce: number;
}
export interface ReadIndexReply {
  readonly type: "readIndexReply";
  readonly ballot: Ballot;
  readonly nonce: number;
  readonly slot: Slot;
}

/** The leader of `ballot` asks a member that has caught up to campaign at once (rule 12, leadership transfer). */
export interface TransferLeadership {
  readonly type: "transferLeadership";
  readonly ballot: Ballot;
  readonly nonce: number;
}

/**
 * The leader of `ballot` stops. `successor` campaigns in the next round, and the other voters promise that ballot
 * without waiting for its prepare (rule 12, leadership transfer).
 */
export interface Resign {
  readonly type: "resign";
  readonly ballot: Ballot;
  readonly successor: MemberId;
  readonly chosenThrough: Slot;
}

export type Message =
  | PreVote
  | PreVoteReply
  | Prepare
  | PromiseReply
  | PromiseNeedsSnapshot
  | Reject
  | Accept
  | Accepted
  | AcceptGap
  | Heartbeat
  | HeartbeatReply
  | CatchUp
  | ChosenEntries
  | NeedsSnapshot
  | ReadIndexRequest
  | ReadIndexReply
  | TransferLeadership
  | Resign;

export type MessageType = Message["type"];

/**
 * A message to send as soon as the record numbered `afterRecord` is durable (rule 5, durable first). 0: send at once.
 */
export interface OutgoingMessage {
  readonly to: MemberId;
  readonly message: Message;
  readonly afterRecord: number;
}

/** A type's index in this list is its number on the wire. Add new types at the end. */
export const MESSAGE_TYPES = [
  "preVote",
  "preVoteReply",
  "prepare",
  "promise",
  "promiseNeedsSnapshot",
  "reject",
  "accept",
  "accepted",
  "acceptGap",
  "heartbeat",
  "heartbeatReply",
  "catchUp",
  "chosenEntries",
  "needsSnapshot",
  "readIndexRequest",
  "readIndexReply",
  "transferLeadership",
  "resign",
] as const satisfies readonly MessageType[];
