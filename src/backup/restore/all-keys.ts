import { assert } from "../../base/codec/assert.ts";
import { ALL_KEYS, rangeAfter } from "../../store/key-range.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";
import type { StoreState } from "../../store/store-state.ts";

const PAGE_KEYS = 1_000;

/** The keys of a state in order, with or without those that have a lease. */
export function* allKeys(state: StoreState, withLeased: boolean, range = ALL_KEYS): Generator<RangeItem> {
  let after: Uint8Array | undefined;
  do {
    const page = state.answer({ type: "range", ...rangeAfter(range, after), revision: 0, limit: PAGE_KEYS });
    assert(page.type === "range", "a range answers a query for a range");
    yield* page.items.filter(({ lease }) => withLeased || lease === NO_LEASE);
    after = page.items.at(-1)?.key;
  } while (after !== undefined);
}
