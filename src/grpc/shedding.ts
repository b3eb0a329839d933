import type { Connection } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frames.ts";
import type { Budget } from "./memory.ts";

/** A client counts as slow if it leaves a response unread for this long. */
const SLOW_SECONDS = 10;

const largestFirst = (connections: Iterable<Connection>): Connection[] =>
  [...connections].sort((a, b) => b.account.used - a.account.used);

function evict(connection: Connection): void {
  connection.goAway(ErrorCode.enhanceYourCalm, "This connection uses too much of the server's memory.");
  connection.destroy();
}

/** Brings memory back under the limit, least harmful step first. It frees a little extra so that it runs rarely. */
export function shed(connections: Iterable<Connection>, budget: Budget): void {
  const enough = (): boolean => budget.used <= budget.limit * 0.875;
  for (const connection of connections) connection.output.shrink();
  for (const connection of largestFirst(connections)) {
    for (const stream of connection.streams.values()) {
      if (enough()) return;
      if (stream.listener?.refusable) stream.reset(ErrorCode.refusedStream);
    }
  }
  for (const connection of largestFirst(connections)) {
    if (enough()) return;
    evict(connection);
  }
}

/** Closes the slow client that holds the most memory, if there is one. */
export function evictSlowReader(connections: Iterable<Connection>, budget: Budget): void {
  const slow = largestFirst(connections).filter(({ streams }) =>
    [...streams.values()].some(({ delay }) => delay >= SLOW_SECONDS),
  );
  const worst = slow.find(({ account }) => account === budget.overdrawnBy) ?? slow[0];
  if (worst !== undefined) evict(worst);
}
