import { rangeOf } from "../../api/bytes.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { includesKey } from "../../store/key-range.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import type { StoreState } from "../../store/store-state.ts";
import { readBackup } from "../../backup/archive/backup-location.ts";
import { WriteLog, type Writes } from "./write-log.ts";

export interface WritesRequest {
  readonly cluster: string;
  readonly prefix: string;
  readonly limit: number;
  readonly sinceMs: number;
  /** The cluster's own history has the writes from this revision on. */
  readonly before: number;
}

/** `spans` are the revisions that were searched, oldest first. */
export type ArchivedWrites = Writes & { readonly spans: readonly Span[] };

type Span = Record<"first" | "last", number>;

/** Replays an archive from `sinceMs` on, also across gaps and restores, and notes the writes to a prefix. */
export async function archivedWrites(
  location: string,
  request: WritesRequest,
  narrator: Narrator,
): Promise<ArchivedWrites> {
  const { cluster, prefix, limit, sinceMs, before } = request;
  const [range, log, spans] = [rangeOf(prefix), new WriteLog(limit), [] as Span[]];
  const applied = (state: StoreState): void => {
    const span = spans.at(-1);
    const [first, last] = [Math.max(state.heldRevision, (span?.last ?? 0) + 1), Math.min(state.revision, before - 1)];
    for (const change of first > last ? [] : state.changes(first)) {
      const { key, revision, record, deletion } = change;
      const isRecent = ((record ?? deletion)?.timeMs ?? state.loggedAtMs) >= sinceMs;
      if (isRecent && revision <= last && includesKey(range, key) && !isOwnKey(key)) log.add(change);
    }
    // Protect the coming changes from compaction until we have read them, because a single log entry can both make
    // changes and compact them.
    state.history.holdFrom(state.revision + 1);
    if (first > last) return;
    if (span?.last === first - 1) span.last = last;
    else spans.push({ first, last });
  };
  applied((await readBackup(location, { cluster }, { ...narrator, say() {} }, { sinceMs, applied })).state);
  return { ...log.finish(), spans };
}
