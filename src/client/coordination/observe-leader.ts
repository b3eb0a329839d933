import { isDeepStrictEqual } from "node:util";
import { keyText } from "../values/key-text.ts";
import type { CallOptions } from "../options.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import { untilSuccess } from "../until-success.ts";
import { type CoordinationClient, queueReader } from "./coordination-client.ts";
import type { LeaseContext } from "./lease-keep-alive.ts";
import { readHolder } from "../../api/lock-queue.ts";
import { queueRange } from "../../store/locks/lock-keys.ts";

/** The current leader of an election. */
export interface Leader {
  /** Set by the leader, for example its host name or address. */
  readonly value: string;
  /** The key of its lock, including any namespace. */
  readonly key: string;
  /** The fencing token. Each later leader has a higher one. */
  readonly token: number;
}

/** Finds the current leader; null if there is none. `revision` is the store's revision at the time of the read. */
export async function findLeader(
  client: CoordinationClient,
  name: string,
  options: CallOptions,
): Promise<{ readonly leader: Leader | null; readonly revision: number }> {
  const { revision, holder } = await readHolder(queueReader(client, options), name);
  if (holder === undefined) return { leader: null, revision };
  const { key, value, createRevision: token } = holder;
  return { leader: { value: new TextDecoder().decode(value), key: keyText(key), token }, revision };
}

/**
 * Yields the current leader, and then each change, until the signal is aborted. Waits out any cluster outage. It may
 * skip changes in quick succession, but never the last one.
 */
export async function* watchLeader(
  { client, clock, closed, onRetry }: LeaseContext,
  name: string,
  stops: readonly (AbortSignal | undefined)[],
): AsyncGenerator<Leader | null, void, undefined> {
  using over = new EitherSignal(closed, ...stops);
  const { signal } = over;
  let previous: Leader | null | undefined;
  try {
    for (;;) {
      const leader = await untilSuccess({ clock, signal, onRetry }, async () => {
        const found = await findLeader(client, name, { signal });
        const range = found.leader === null ? queueRange(name) : { key: found.leader.key };
        if (isDeepStrictEqual(found.leader, previous)) await client.untilChanged(range, found.revision, signal);
        return found.leader;
      });
      if (!isDeepStrictEqual(leader, previous)) yield leader;
      previous = leader;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
