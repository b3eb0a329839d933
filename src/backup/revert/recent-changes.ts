import { SynodError } from "../../base/errors/synod-error.ts";
import type { Report } from "../../base/text/progress.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { LiveChanges } from "../../client/watches/live-changes.ts";
import type { KeyRange } from "../../store/key-range.ts";
import { type Change, NO_LEASE } from "../../store/records.ts";

/**
 * Give up if the watch is silent for this long, because it would retry forever. Members report its progress at least
 * once a second.
 */
const SILENCE_MS = 30_000;

/** The effect of one revision on the keys that a revert can put back. */
export interface RevisionSummary {
  readonly revision: number;
  readonly firstKey: Uint8Array;
  readonly counts: Record<"deleted" | "changed" | "created", number>;
}

export interface RecentChanges {
  /** The oldest revision that the cluster can still read. */
  readonly oldest: number;
  readonly total: number;
  /** In ascending order. */
  readonly shown: readonly RevisionSummary[];
}

/**
 * Finds the last `limit` revisions that changed a range, and the `limit` that deleted or overwrote most keys, so that a
 * busy writer cannot hide a large delete.
 */
export async function recentChanges(
  client: RawClient,
  range: KeyRange,
  limit: number,
  report: Report,
): Promise<RecentChanges> {
  const { revision: newest } = await client.read({ ...range, type: "range", revision: 0, limit: 1, only: "count" }, {});
  const harm = ({ counts }: RevisionSummary): number => 2 * counts.deleted + counts.changed;
  const select = (all: RevisionSummary[]): RevisionSummary[] => {
    const worst = new Set(all.toSorted((a, b) => harm(a) - harm(b)).slice(-limit));
    return all.filter((each, index) => worst.has(each) || index >= all.length - limit);
  };
  for (let oldest = 1; ;) {
    let shown: RevisionSummary[] = [];
    let total = 0;
    try {
      for await (const { revision, key, effect } of changesBetween(client, range, oldest, newest)) {
        if (shown.at(-1)?.revision !== revision) {
          if (shown.length > 4 * limit) shown = select(shown);
          shown.push({ revision, firstKey: key, counts: { deleted: 0, changed: 0, created: 0 } });
          report(`${(total += 1)} revisions`);
        }
        (shown.at(-1) as RevisionSummary).counts[effect] += 1;
      }
      return { oldest, total, shown: select(shown) };
    } catch (error) {
      const compacted = error instanceof SynodError ? Number(error.details?.["compactRevision"]) : 0;
      if (!(compacted > oldest)) throw error;
      oldest = compacted;
    }
  }
}

async function* changesBetween(client: RawClient, range: KeyRange, oldest: number, newest: number) {
  if (oldest >= newest) return;
  const silent = new AbortController();
  using timer = setTimeout(() => silent.abort(), SILENCE_MS);
  const request = { ...range, dataOnly: true, from: { revision: oldest, skip: 0 }, previous: true } as const;
  for await (const parts of new LiveChanges(client.calls.watchHost, request, effectOf, silent.signal).parts()) {
    timer.refresh();
    for (const { revision, changes, isComplete } of parts) {
      if (revision > oldest) yield* changes.filter(({ leased }) => !leased);
      if (revision >= newest && isComplete) return;
    }
  }
  throw new SynodError("SYNOD_ERR_UNREACHABLE", "The cluster has stopped sending its history.");
}

function effectOf({ key, revision, record, previous }: Change) {
  const effect = record === null ? "deleted" : record.version === 1 ? "created" : "changed";
  return {
    revision,
    key: Buffer.from(key),
    effect,
    leased: ((record ?? previous)?.lease ?? NO_LEASE) !== NO_LEASE,
  } as const;
}
