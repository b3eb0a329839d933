import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { rangeAfter } from "../../store/key-range.ts";
import type { RangeQuery, RangeResult } from "../../store/records.ts";

/** Reads up to `most` keys of a range as it was at one moment. Every page has the revision of that moment. */
export async function* pagesOf(
  client: { readonly clusterLeft: AbortSignal },
  range: Pick<RangeQuery, "start" | "end" | "revision" | "only" | "dataOnly" | "leasedOnly">,
  read: (query: RangeQuery & { readonly type: "range" }) => Promise<RangeResult>,
  most = Infinity,
): AsyncGenerator<RangeResult, void> {
  let { revision } = range;
  let after: Uint8Array | undefined;
  for (;;) {
    const limit = Math.min(most, MAX_RANGE_LIMIT);
    const page = await read({ ...range, ...rangeAfter(range, after), type: "range", revision, limit });
    if (revision === 0) ({ revision } = page);
    const { clusterLeft } = client;
    yield { ...page, revision };
    most -= page.items.length;
    if (!page.more || most === 0) return;
    // Fail if the client has switched clusters since the last page, because our revision means nothing in the new one.
    clusterLeft.throwIfAborted();
    after = page.items.at(-1)?.key;
  }
}
