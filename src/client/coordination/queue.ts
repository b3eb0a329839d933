import { keyFromText } from "../../store/key.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { RangeItem } from "../../store/records.ts";
import type { ReadOptions } from "../options.ts";
import { pagesOf } from "../values/pages.ts";
import { lockNameOf } from "./lock-keys.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import { NO_BOUNDS } from "../../api/selection.ts";

/** The range of a lock's queue: the keys under `name/` that could continue with a lease id (hex, perhaps negative). */
export function queueRange(name: string): KeyRange {
  return { start: keyFromText(`${name}/-`), end: keyFromText(`${name}/g`) };
}

/** Those of `items` that hold or wait for the lock, the holder first. */
export function contendersIn(items: readonly RangeItem[], name: string): RangeItem[] {
  const contenders = items.filter(({ key, lease }) => lockNameOf(key, lease) === name);
  return contenders.sort((left, right) => left.createRevision - right.createRevision);
}

/**
 * Reads a part of a lock's queue, in order and without values. It has at least the first `count` contenders or, with
 * `upTo`, the last `count` that were created up to that revision.
 */
export async function readQueue(
  client: CoordinationClient,
  name: string,
  { upTo, count = 2, ...options }: ReadOptions & { readonly upTo?: number; readonly count?: number },
): Promise<{ readonly revision: number; readonly queue: readonly RangeItem[] }> {
  const range = queueRange(name);
  const { revision, items, more } = await client.range(range, {
    ...options,
    limit: count,
    leasedOnly: true,
    only: "keys",
    order: { by: "createRevision", descending: upTo !== undefined },
    filter: { ...NO_BOUNDS, maxCreateRevision: upTo ?? 0 },
  });
  const queue = contendersIn(items, name);
  if (!more || queue.length === count) return { revision, queue };
  // The page held leased keys that are not contenders. A member cannot filter those out, so read the whole range.
  const found: RangeItem[] = [];
  const pages = pagesOf(client, { ...range, revision, only: "keys", leasedOnly: true }, (query) =>
    client.range({ start: query.start, end: query.end }, { ...options, ...query, consistency: "linearizable" }),
  );
  for await (const page of pages) found.push(...contendersIn(page.items, name));
  return { revision, queue: contendersIn(found, name).filter((item) => item.createRevision <= (upTo ?? revision)) };
}
