import type { KeyStore } from "../mvcc/key-store.ts";
import type { Departure } from "../mvcc/past.ts";
import type { Tenure } from "../queries.ts";
import type { RangeItem } from "../records.ts";
import type { Steps } from "../steps.ts";
import { lockNameOf, pastDirectory, queueRange } from "./lock-keys.ts";
import { limitOf } from "./recipe-names.ts";

/**
 * Since when each of a lock's first contenders holds or waits at `revision`. A handover writes only the deletion of the
 * last holder's key, so a holder's turn is the departure after which fewer than the lock's limit were ahead of it.
 */
export function* tenures(
  store: KeyStore,
  name: string,
  queue: readonly RangeItem[],
  revision: number,
): Steps<Tenure[]> {
  const limit = limitOf(name);
  const departures = yield* departuresAhead(store, name, queue.slice(0, limit), revision);
  const { oldestMs } = store.past;
  return queue.map(({ key, createRevision, version, timeMs }, place) => {
    const isRecent = createRevision >= store.compactRevision;
    const joinedMs = version === 1 ? timeMs : isRecent ? store.get(key, createRevision)?.timeMs : undefined;
    if (place >= limit) return { joinedMs };
    const turn = departures[place]?.sort((a, b) => b.revision - a.revision)[limit - place - 1];
    if (turn !== undefined || isRecent) return { joinedMs, heldSinceMs: turn === undefined ? joinedMs : turn.timeMs };
    return oldestMs === undefined ? { joinedMs } : { joinedMs, heldSinceMs: oldestMs, orEarlier: true };
  });
}

/** For each holder, the departures of those that were in the queue when it joined. */
function* departuresAhead(
  store: KeyStore,
  name: string,
  holders: readonly RangeItem[],
  revision: number,
): Steps<Departure[][]> {
  const [range, ahead] = [queueRange(name), holders.map((): Departure[] => [])];
  const from = (holders[0]?.createRevision ?? revision) + 1;
  for (let start = from <= revision ? range.start : null; start !== null; yield) {
    const { found, next } = store.past.departures({ ...range, start }, from, revision);
    for (const departure of found.filter(({ key, lease }) => lockNameOf(key, lease) === name))
      holders.forEach(({ createRevision: joined }, place) => {
        if (departure.createRevision < joined && joined < departure.revision) ahead[place]?.push(departure);
      });
    start = next && pastDirectory(range, next);
  }
  return ahead;
}
