// The server of a live cluster sends these to the page as JSON.

/** A node as the page shows it. */
export interface LiveNode {
  readonly name: string;
  readonly state: string;
  readonly role: string;
  /** The round of the highest ballot that this node has promised. */
  readonly round: number;
  /** Whether another node reports a working link to this one. */
  readonly isLinked?: boolean;
  readonly actions: readonly string[];
}

/** A step of an election, as a node reported it. */
export interface LiveEvent {
  readonly node: string;
  /** The event's type as `GET /v1/events` names it, such as `campaignStarted`. */
  readonly type: string;
  readonly ballot: { readonly round: number; readonly memberId: string; readonly memberName: string };
  /** The node whose promise has arrived; null for other events. */
  readonly promisedBy: string | null;
}

export interface LiveState {
  readonly nodes: readonly LiveNode[];
  /** The steps of recent elections, with each cause before its effects. */
  readonly events: readonly LiveEvent[];
  /** Whether the cluster exists to be played with. Otherwise the page asks before it writes or kills. */
  readonly isPlayground: boolean;
}

/** The revision and value of an acknowledged write, with which the page later checks that it was not lost. */
export interface Receipt {
  readonly revision: number;
  readonly value: string;
}

/** The page reads back this many writes after a change of leader. A log that loses writes loses its newest ones. */
export const MAX_RECEIPTS = 50;
