import type { Change as RawChange } from "../../store/records.ts";
import { type Entry, entryOf, type View } from "../values/entry.ts";

/**
 * One change of one key. Do not modify it: other watches may share it. With the option `current`, a key that already
 * exists arrives as a put, with the `revision` of its last write and without `previous`.
 */
export type Change<Value = string> = {
  readonly revision: number;
  /** The entry before the change. Null if there was none, if it was compacted, or if it does not fit the format. */
  readonly previous: Entry<Value> | null;
  /** When the change happened, in milliseconds since 1970 by the leader's clock. Undefined if unknown. */
  readonly timeMs?: number | undefined;
  /** The author of the change. It is `expiry` if a lease or a TTL ran out. Undefined if unknown. */
  readonly author?: string | undefined;
} & (
  | ({ readonly type: "put" } & Entry<Value>)
  | { readonly type: "delete"; readonly key: string; readonly value: null }
);

/** Watches of one client that received a change in the same message share one copy of it. */
const copies = new WeakMap<RawChange, { readonly view: View<unknown>; readonly copy: Change<unknown> }>();

/** Converts a received change to the caller's `Change`. Throws `SYNOD_ERR_BAD_VALUE` if it does not fit the format. */
export function changeOf<V>(view: View<V>, change: RawChange): Change<V> {
  const shared = copies.get(change);
  if (shared?.view === view) return shared.copy as Change<V>;
  const copy = decode(view, change);
  copies.set(change, { view, copy });
  return copy;
}

function decode<V>(view: View<V>, change: RawChange): Change<V> {
  const { key, revision, record, deletion } = change;
  const previous = previousOf(view, change);
  if (record === null)
    return { type: "delete", key: view.namespace.name(key), value: null, revision, previous, ...deletion };
  return { type: "put", ...entryOf(view, key, record), revision, previous };
}

/** The entry before a change. Null if it cannot be decoded, so that overwriting a bad value does not end the watch. */
function previousOf<V>(view: View<V>, { key, previous }: RawChange): Entry<V> | null {
  try {
    return previous && entryOf(view, key, previous);
  } catch {
    return null;
  }
}
