import type { Narrator, Report } from "../../base/text/progress.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { pagesOf } from "../../client/values/pages.ts";
import { allKeys } from "../restore/all-keys.ts";
import { readBackup } from "../archive/backup-location.ts";
import type { Point } from "../archive/choose-point.ts";
import type { KeyRange } from "../../store/key-range.ts";
import { type Keys, stateOf } from "./key-file.ts";

/** With revision 0, each page shows its own moment, so no compaction can end the read. */
export async function* keysInCluster(client: RawClient, range: KeyRange, revision: number, report: Report): Keys {
  let keys = 0;
  let first = revision;
  for await (const page of pagesOf({ ...range, revision }, (query) => client.read({ ...query, revision }, {}))) {
    first = page.revision;
    yield* page.items.map(stateOf);
    report(`${(keys += page.items.length)} keys`);
  }
  return first;
}

/** Holds the whole state in memory. Throws as `readBackup` does. */
export async function* keysInArchive(archive: string, range: KeyRange, point: Point, narrator: Narrator): Keys {
  const { state } = await readBackup(archive, point, narrator);
  for (const item of allKeys(state, true, range)) yield stateOf(item);
  return state.revision;
}
