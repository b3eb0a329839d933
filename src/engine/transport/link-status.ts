import type { MemberId } from "../../paxos/ids.ts";

/** Traffic to and from one peer, summed over all its links. */
export interface LinkCounters {
  sentMessages: number;
  /** Bytes of messages without their headers. */
  sentBytes: number;
  receivedMessages: number;
  receivedBytes: number;
  /** Messages that were never sent: no link, queue full, or still queued when the link closed. */
  dropped: number;
  /** How many times a link was established. */
  connects: number;
}

/** The link to one peer, for status pages and metrics. */
export interface LinkStatus extends Readonly<LinkCounters> {
  readonly peer: MemberId;
  readonly name: string;
  readonly state: "up" | "dialing" | "down";
  /** The last address dialed; null if it is unknown or the peer is not in our list. */
  readonly address: string | null;
  readonly queuedBytes: number;
  /** Why either side refused the last connection attempt; null once the link is up, or the peer is unreachable. */
  readonly refused: string | null;
}

export function newCounters(): LinkCounters {
  return { sentMessages: 0, sentBytes: 0, receivedMessages: 0, receivedBytes: 0, dropped: 0, connects: 0 };
}
