import { isDeepStrictEqual } from "node:util";
import { refuseSurplus, text } from "../../base/input/checks.ts";
import { untilSuccess } from "./until-success.ts";
import type { Place } from "./acquire.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import type { LeaseContext } from "./kept-lease.ts";
import { Lock } from "./lock.ts";

/** The current leader of an election. */
export interface Leader {
  /** Set by the leader, for example its host name or address. */
  readonly value: string;
  readonly key: string;
  /** The fencing token. Each later leader has a higher one. */
  readonly token: number;
}

/** Leadership of an election, held by this process until it resigns or `lost` is aborted. It is a lock with a value. */
export class Leadership extends Lock {
  readonly #place: Place;

  constructor(context: LeaseContext, name: string, place: Place) {
    super(context, name, place);
    this.#place = place;
  }

  /** Changes the value that others see. Rejects with `SYNOD_ERR_LOCK_LOST` if this process no longer leads. */
  async proclaim(value: string): Promise<void> {
    refuseSurplus(arguments, 1);
    await this.#place.contender.setValue(text(value, "value"));
  }

  /** Lets another process lead. The same as `release`. */
  resign(): Promise<void> {
    return this.release();
  }
}

/** Finds the current leader; null if there is none. `revision` is the store's revision at the time of the read. */
export async function findLeader(
  client: CoordinationClient,
  name: string,
): Promise<{ readonly leader: Leader | null; readonly revision: number }> {
  const { revision, items } = await client.range(`${name}/`, {
    limit: 1,
    order: { by: "createRevision", descending: false },
  });
  const [first] = items;
  if (first === undefined) return { leader: null, revision };
  const decoder = new TextDecoder();
  const leader = {
    value: decoder.decode(first.value),
    key: decoder.decode(first.key),
    token: first.createRevision,
  };
  return { leader, revision };
}

/**
 * Yields the current leader, and then each change, until the signal is aborted. Waits out any cluster outage. It may
 * skip changes in quick succession, but never the last one.
 */
export async function* watchLeader(
  { client, clock, closed }: LeaseContext,
  name: string,
  stop: AbortSignal,
): AsyncGenerator<Leader | null, void, undefined> {
  const signal = AbortSignal.any([stop, closed]);
  let previous: Leader | null | undefined;
  try {
    for (;;) {
      const leader = await untilSuccess({ clock, signal }, async () => {
        const found = await findLeader(client, name);
        if (isDeepStrictEqual(found.leader, previous)) await untilChanged(client, name, found, signal);
        return found.leader;
      });
      if (!isDeepStrictEqual(leader, previous)) yield leader;
      previous = leader;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/**
 * Resolves when the leader's key changes or vanishes. If there is no leader, the first key to appear becomes the
 * leader.
 */
async function untilChanged(
  client: CoordinationClient,
  name: string,
  { leader, revision }: { readonly leader: Leader | null; readonly revision: number },
  signal: AbortSignal,
): Promise<void> {
  const range = leader === null ? { prefix: `${name}/` } : { key: leader.key };
  const changes = client.watch(range, { from: revision + 1, previous: false, signal })[Symbol.asyncIterator]();
  try {
    await changes.next();
  } finally {
    await changes.return?.();
  }
}
