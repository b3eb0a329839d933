import { compareKeys } from "../../store/key-range.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import type { Keys, KeyState, Source } from "../revert/key-file.ts";
import { type Edit, isSameValue } from "./plan.ts";
import { LEASED, type Skipped } from "./skipped.ts";

/** A key's present state, and the state that it should get. Each is null if that list of keys lacks the key. */
export interface Sides {
  readonly key: Uint8Array;
  readonly now: KeyState | null;
  readonly wanted: KeyState | null;
}

/**
 * Merge-joins two sorted lists of keys, and calls `each` for every key in either. Resolves with each list's `Source`:
 * the revision at which it was read.
 */
export async function sideBySide(
  nowKeys: Keys,
  wantedKeys: Keys,
  each: (sides: Sides) => Promise<void>,
): Promise<Record<"now" | "wanted", Source>> {
  // Finish both generators, so that they close their files after an error too. Node.js ends the process if it garbage
  // collects an open file handle.
  await using generators = new AsyncDisposableStack();
  generators.use(wantedKeys);
  generators.use(nowKeys);
  let [now, wanted] = [await nowKeys.next(), await wantedKeys.next()];
  while (now.done !== true || wanted.done !== true) {
    const order = now.done === true ? 1 : wanted.done === true ? -1 : compareKeys(now.value.key, wanted.value.key);
    const [left, right] = [now.value as KeyState, wanted.value as KeyState];
    await each({
      key: (order <= 0 ? left : right).key,
      now: order <= 0 ? left : null,
      wanted: order >= 0 ? right : null,
    });
    if (order <= 0) now = await nowKeys.next();
    if (order >= 0) wanted = await wantedKeys.next();
  }
  return { now: now.value, wanted: wanted.value };
}

/** The write that makes the two sides equal. Null if they are, or if the key must be skipped. */
export function editOf({ key, now, wanted }: Sides, skipped: Skipped): Edit | null {
  if (isSameValue(now?.value, wanted?.value) && now?.leased === wanted?.leased) return null;
  // Skip leased keys and synod's own keys. A lock that came back without its lease would never expire, and an older
  // record of a scheduled job would make the job run again.
  if (now?.leased !== true && wanted?.leased !== true && !isOwnKey(key))
    return { key, before: now?.value, after: wanted?.value, modRevision: now?.modRevision ?? 0 };
  skipped.add(LEASED, key);
  return null;
}
