// The data for the page's two pictures: the ring of members and the sequence diagram. Members are numbered from 1.

export interface Seat {
  readonly name: string;
  readonly state: "awake" | "asleep" | "dead" | "absent";
  readonly isLeader: boolean;
  readonly wantsToLead: boolean;
  /** Short lines beside the member. */
  readonly notes: readonly Note[];
}

export interface Note {
  readonly text: string;
  readonly look: "role" | "plain" | "value" | "value unsynced" | "value chosen";
}

export interface Letter {
  readonly key: string | number;
  readonly from: number;
  readonly to: number;
  readonly color: string;
}

/** A message that is animated once, from its sender to its receiver. */
export interface Flight extends Omit<Letter, "color"> {
  readonly kind: "write" | "answer" | "vote";
}

/** How long the animation of a message from its sender to its receiver takes. */
export const FLIGHT_MS = 420;

export type Cut = readonly [from: number, to: number];

export interface Arrow extends Letter {
  /** The row of the sequence diagram in which the message was sent, from 0. It is -1 if that row is no longer shown. */
  readonly sentIn: number;
  readonly isLost: boolean;
}

/** One row of the sequence diagram. */
export interface LaneRow {
  readonly text: string;
  /** The messages that end in this row. */
  readonly arrows: readonly Arrow[];
  /** The member that acts on its own in this row. */
  readonly actor?: number;
  /** The members that are down after this row. */
  readonly down: readonly number[];
}
