import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import type { Report } from "../../base/text/progress.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { LiveChanges } from "../../client/watches/live-changes.ts";
import type { KeyRange } from "../../store/key-range.ts";
import { getQuery } from "../../store/queries.ts";
import type { Change, RangeItem } from "../../store/records.ts";
import { WriteLog, type Writes } from "./write-log.ts";

/**
 * Give up if the watch is silent for this long, because it would retry forever. Members report its progress at least
 * once a second.
 */
const SILENCE_MS = 30_000;

/** Which writes `synod kv history` lists. */
export interface Selection {
  readonly range: KeyRange;
  readonly limit: number;
  readonly sinceMs: number;
}

/**
 * Lists the writes to a range from revision `first` on. If that revision is compacted, the list starts at the oldest
 * one that remains. The result's `first` is the revision at which it really starts. It downloads large values only for
 * the writes that are shown, and starts again if a compaction removes one of them first.
 */
export async function recentChanges(
  client: RawClient,
  { range, limit }: Selection,
  first: number,
  report: Report,
): Promise<Writes & { readonly first: number }> {
  const { revision: newest } = await client.read({ ...range, type: "range", revision: 0, limit: 1, only: "count" }, {});
  for (let lastCompaction = 0; ;) {
    const log = new WriteLog(limit);
    try {
      for await (const changes of changesBetween(client, range, first, newest)) {
        for (const change of changes) log.add(change);
        report(`${log.total} revisions`);
      }
      await log.readOmitted(
        async (key, at) => ((await client.read(getQuery(key, at), {})).items[0] as RangeItem).value,
      );
      return { ...log.finish(), first };
    } catch (error) {
      const compacted = error instanceof SynodError ? Number(error.details?.["compactRevision"]) : 0;
      // A compaction to `first` itself is a reason too: it removes the values that this revision has replaced.
      if (!(compacted >= first && compacted > lastCompaction)) throw error;
      first = lastCompaction = compacted;
    }
  }
}

/**
 * Lists what is still known of the compacted writes before revision `before`: the last write to each key that existed
 * at revision `oldest`. Deletions and previous values are lost.
 */
export async function survivingWrites(
  client: RawClient,
  { range, limit, sinceMs }: Selection,
  { oldest, before }: Record<"oldest" | "before", number>,
): Promise<Writes> {
  const filter = {
    minModRevision: 0,
    maxModRevision: Math.max(1, before - 1),
    minCreateRevision: 0,
    maxCreateRevision: 0,
  };
  const order = { by: "modRevision", descending: true } as const;
  const query = { ...range, type: "range", dataOnly: true, revision: oldest, limit, filter, order } as const;
  const log = new WriteLog(limit, true);
  try {
    for (const record of (await client.read(query, {})).items.toReversed())
      if ((record.timeMs ?? sinceMs) >= sinceMs)
        log.add({ key: record.key, revision: record.modRevision, record, previous: null });
  } catch (error) {
    if (!hasCode(error, "SYNOD_ERR_COMPACTED")) throw error;
  }
  return log.finish();
}

async function* changesBetween(client: RawClient, range: KeyRange, first: number, newest: number) {
  // An empty store has revision 1.
  if (first > newest || newest === 1) return;
  const silent = new AbortController();
  using timer = setTimeout(() => silent.abort(), SILENCE_MS);
  const from = { revision: first, skip: 0 };
  const request = { ...range, dataOnly: true, from, previous: true, omitsValues: true } as const;
  for await (const parts of new LiveChanges(
    client.calls.watchHost,
    request,
    (change: Change) => change,
    silent.signal,
  ).parts()) {
    timer.refresh();
    for (const { revision, changes, isComplete } of parts) {
      yield changes;
      if (revision >= newest && isComplete) return;
    }
  }
  throw new SynodError("SYNOD_ERR_UNREACHABLE", "The cluster has stopped sending its history.");
}
