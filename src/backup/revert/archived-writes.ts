import { rangeOf } from "../../api/bytes.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { includesKey } from "../../store/key-range.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import type { StoreState } from "../../store/store-state.ts";
import { readBackup } from "../archive/backup-location.ts";
import { WriteLog, type Writes } from "./write-log.ts";

export interface WritesRequest {
  readonly cluster: string;
  readonly prefix: string;
  readonly limit: number;
  readonly sinceMs: number;
  /** The cluster's own history has the writes from this revision on. */
  readonly before: number;
}

/** `first` and `last` are the revisions that were searched. */
export type ArchivedWrites = Writes & Readonly<Record<"first" | "last", number>>;

/** Replays an archive from its last full backup before `sinceMs`, or else its first, and notes the writes to a prefix. */
export async function archivedWrites(
  location: string,
  request: WritesRequest,
  narrator: Narrator,
): Promise<ArchivedWrites> {
  const { cluster, prefix, limit, sinceMs, before } = request;
  const [range, log] = [rangeOf(prefix), new WriteLog(limit)];
  let [first, last] = [0, 0];
  const applied = (state: StoreState): void => {
    first ||= Math.max(1, state.heldRevision);
    for (const change of state.changes(Math.max(first, last + 1))) {
      const { key, revision, record, deletion } = change;
      const isRecent = ((record ?? deletion)?.timeMs ?? state.loggedAtMs) >= sinceMs;
      if (isRecent && revision < before && includesKey(range, key) && !isOwnKey(key)) log.add(change);
    }
    last = state.revision;
    // One entry can make changes and compact them.
    state.history.holdFrom(last + 1);
  };
  applied((await readBackup(location, { cluster }, { ...narrator, say() {} }, { sinceMs, applied })).state);
  return { ...log.finish(), first, last };
}
