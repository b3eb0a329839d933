import type { KeyStore } from "../mvcc/key-store.ts";
import type { Departure } from "../mvcc/past.ts";
import type { Tenure } from "../queries.ts";
import type { RangeItem } from "../records.ts";
import type { Steps } from "../steps.ts";
import { lockNameOf, queueRange } from "./lock-keys.ts";
import { limitOf } from "./recipe-names.ts";

/**
 * Finds when each of a lock's first contenders joined the queue and, if it holds the lock at `revision`, since when. A
 * handover writes nothing but the deletion of the previous holder's key. So a contender became a holder with the
 * deletion (a `Departure`) that left fewer contenders ahead of it than the lock's limit.
 */
export function* tenures(
  store: KeyStore,
  name: string,
  queue: readonly RangeItem[],
  revision: number,
): Steps<Tenure[]> {
  const limit = limitOf(name);
  const departures = yield* departuresAhead(store, name, queue.slice(0, limit), revision);
  const turns: (Departure | undefined)[] = [];
  for (const [place, ahead] of departures.entries()) {
    turns.push(ahead.sort((a, b) => b.revision - a.revision)[limit - place - 1]);
    if (ahead.length > 1) yield;
  }
  const { oldestMs } = store.past;
  return queue.map(({ key, createRevision, version, timeMs }, place) => {
    const [turn, isRecent] = [turns[place], createRevision >= store.compactRevision];
    const joinedMs = version === 1 ? timeMs : isRecent ? store.get(key, createRevision)?.timeMs : undefined;
    if (place >= limit) return { joinedMs };
    if (turn !== undefined || isRecent) return { joinedMs, heldSinceMs: turn === undefined ? joinedMs : turn.timeMs };
    return oldestMs === undefined ? { joinedMs } : { joinedMs, heldSinceMs: oldestMs, orEarlier: true };
  });
}

/** For each holder, the changes by which the contenders ahead of it have left the queue since it joined. */
function* departuresAhead(
  store: KeyStore,
  name: string,
  holders: readonly RangeItem[],
  revision: number,
): Steps<Departure[][]> {
  const [joins, ahead] = [holders.map(({ createRevision }) => createRevision), holders.map((): Departure[] => [])];
  /** The place of the first holder that joined after this revision. */
  const firstBehind = (created: number): number => {
    let [low, high] = [0, joins.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((joins[middle] as number) > created) high = middle;
      else low = middle + 1;
    }
    return low;
  };
  const wasBehind = (place: number, left: number): boolean => (joins[place] ?? Infinity) < left;
  const matters = (created: number, left: number): boolean => wasBehind(firstBehind(created), left);
  const search = { range: queueRange(name), from: joins[0] ?? revision, to: revision, matters };
  yield* store.past.departures(search, (departure) => {
    if (lockNameOf(departure.key, departure.lease) !== name) return;
    for (let place = firstBehind(departure.createRevision); wasBehind(place, departure.revision); place++)
      ahead[place]?.push(departure);
  });
  return ahead;
}
