import type { Role } from "../../paxos/interface.ts";
import type { StateCounts } from "../../state/all-tables.ts";

/** Link statistics, summed over all members with the same name. Counts start at 0 when the process starts. */
export interface PeerSample {
  readonly name: string;
  readonly up: boolean;
  /** There is no link because one side refuses it. */
  readonly refused: boolean;
  /**
   * The number of chosen slots the peer is missing. Null if this member is not the leader or has not heard from the
   * peer.
   */
  readonly lagSlots: number | null;
  /** The recent peak. Null until it is measured. */
  readonly roundTripSeconds: number | null;
  readonly queuedBytes: number;
  readonly sentMessages: number;
  readonly sentBytes: number;
  readonly receivedMessages: number;
  readonly receivedBytes: number;
  readonly dropped: number;
  readonly connects: number;
}

/** The state of the member at the time of a scrape. */
export interface MemberSample extends StateCounts {
  readonly version: string;
  readonly memberName: string;
  readonly memberId: string;
  /** The cluster's id, empty before the bootstrap. */
  readonly cluster: string;
  readonly role: Role;
  readonly works: boolean;
  readonly ready: boolean;
  /** The name of the member's gravest health problem, or null if it is ready. */
  readonly problem: string | null;
  /** Why the member is fenced, or null if it is not. */
  readonly fence: "corrupt" | "copied" | "disk" | null;
  /** The member's state differs from the majority's, or no majority agrees on one state. */
  readonly diverged: boolean;
  readonly diskFull: boolean;
  /** The share of the last minute's scheduling periods in which the CPU limit throttled the member. */
  readonly cpuThrottled: number;
  /** The recent peak of the syncs, and the timeouts in force. 0 before the bootstrap. */
  readonly syncPeakSeconds: number;
  readonly electionTimeoutSeconds: number;
  readonly diskStallSeconds: number;
  readonly ballotRound: number;
  /** Highest slot known to be chosen. */
  readonly chosenSlot: number;
  readonly appliedSlot: number;
  readonly snapshotSlot: number;
  readonly configurationSlot: number;
  readonly voters: number;
  readonly learners: number;
  /** The number of voters that form a quorum, 0 before the bootstrap. */
  readonly quorum: number;
  /** Voters that work, among those that this member is connected to and itself. */
  readonly reachableVoters: number;
  readonly revision: number;
  /** The version of the state, 0 before the bootstrap. */
  readonly stateVersion: number;
  /** The memory that clients hold, two parts of it, and its limit. */
  readonly clientBytes: number;
  readonly clientKeptBytes: number;
  readonly unauthenticatedBytes: number;
  readonly clientLimitBytes: number;
  readonly watches: number;
  /** How many revisions the slowest watch is behind. */
  readonly watchLag: number;
  /** The age of the oldest change not yet sent to the slowest watch, in seconds. */
  readonly watchLagSeconds: number;
  /** The oldest revision that can be read. */
  readonly compactRevision: number;
  /** The memory used by current keys and by their older versions. */
  readonly currentBytes: number;
  readonly historyBytes: number;
  /** The memory used by the whole state, and its quota. */
  readonly stateBytes: number;
  readonly stateQuotaBytes: number;
  readonly logBytes: number;
  readonly logSegments: number;
  readonly bytesSinceSnapshot: number;
  readonly snapshotBytes: number;
  /** Bytes of log records that are waiting for the current sync to end. */
  readonly unsyncedBytes: number;
  /** Bytes of proposed commands that are not chosen yet. 0 unless this member is the leader. */
  readonly unchosenBytes: number;
  readonly peers: readonly PeerSample[];
  /** The lengths of the bounded queues, by name. */
  readonly queues: Readonly<Record<string, number>>;
}
