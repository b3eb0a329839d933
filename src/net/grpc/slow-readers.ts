import type { Connection } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frames.ts";
import type { Ledger } from "../ledger/ledger.ts";

/** A client counts as slow if it leaves a response unread for this long. */
const SLOW_SECONDS = 10;

/** Closes the slow client that holds the most memory, if there is one. */
export function evictSlowReader(connections: Iterable<Connection>, ledger: Ledger): void {
  const slow = [...connections]
    .filter(({ streams }) => [...streams.values()].some(({ delay }) => delay >= SLOW_SECONDS))
    .sort((a, b) => b.account.used - a.account.used);
  const worst = slow.find(({ account }) => account === ledger.overdrawnBy) ?? slow[0];
  worst?.goAway(ErrorCode.enhanceYourCalm, "This connection uses too much of the server's memory.");
  worst?.destroy();
}
