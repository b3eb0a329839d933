import type { Outage } from "./outages.ts";
import type { Role } from "../../paxos/interface.ts";
import type { PlainGauge } from "./plain-gauges.ts";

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
  /** The recent peak of the round-trip time to this peer. Null until it is measured. */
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
export interface MemberSample extends Readonly<Record<PlainGauge, number | boolean>> {
  readonly version: string;
  readonly memberName: string;
  readonly memberId: string;
  /** The cluster's id, empty before the bootstrap. */
  readonly cluster: string;
  readonly role: Role;
  /**
   * The number of leader changes in the log. Null until the member knows of the latest election, because catching up
   * would look like new elections.
   */
  readonly leaderChanges: number | null;
  readonly outages: readonly Outage[];
  /** The name of the member's gravest health problem, or null if it is ready. */
  readonly problem: string | null;
  /** Why the member is fenced, or null if it is not. */
  readonly fence: "corrupt" | "copied" | "forked" | "clusterIdMismatch" | "disk" | null;
  readonly peers: readonly PeerSample[];
  /** The lengths of the bounded queues, by name. */
  readonly queues: Readonly<Record<string, number>>;
}
