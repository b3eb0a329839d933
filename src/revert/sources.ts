import type { Report } from "../base/text/progress.ts";
import type { RawClient } from "../client/raw-client.ts";
import { pagesOf } from "../client/values/pages.ts";
import type { KeyRange } from "../store/key-range.ts";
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
