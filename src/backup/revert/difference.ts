import { badRequest } from "../../base/input/checks.ts";
import { compareKeys, includesKey, type KeyRange } from "../../store/key-range.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import type { Keys, KeyState } from "./key-file.ts";
import type { Kind, Preview } from "./preview.ts";

/**
 * A key's present state, and its state at the revision to revert to. Each is null if that list of keys lacks the key.
 */
interface Sides {
  readonly key: Uint8Array;
  readonly now: KeyState | null;
  readonly past: KeyState | null;
}

export interface Scope {
  /** The id of the running cluster. */
  readonly cluster: string;
  readonly range: KeyRange;
  /** Leave all keys alone that exist now. */
  readonly onlyDeleted: boolean;
  /** Whether the file of past keys lists only some keys, as for `--undo`. The other keys are then left alone. */
  readonly onlyListed: boolean;
}

/** Joins the sorted lists of present and past keys. Returns the source of each list. */
export async function* sideBySide(nowKeys: Keys, pastKeys: Keys): AsyncGenerator<Sides, Preview["sources"]> {
  let [now, past] = [await nowKeys.next(), await pastKeys.next()];
  while (now.done !== true || past.done !== true) {
    const order = now.done === true ? 1 : past.done === true ? -1 : compareKeys(now.value.key, past.value.key);
    const [left, right] = [now.value as KeyState, past.value as KeyState];
    yield { key: (order <= 0 ? left : right).key, now: order <= 0 ? left : null, past: order >= 0 ? right : null };
    if (order <= 0) now = await nowKeys.next();
    if (order >= 0) past = await pastKeys.next();
  }
  return { now: now.value, past: past.value };
}

/** Fills the preview, and yields the present state of each key that the revert must write. */
export async function* keysToReplace(nowKeys: Keys, pastKeys: Keys, scope: Scope, preview: Preview): Keys {
  const all = sideBySide(nowKeys, pastKeys);
  let next = await all.next();
  for (; next.done !== true; next = await all.next()) {
    const { key, now, past } = next.value;
    if (scope.onlyListed && !includesKey(scope.range, key))
      throw badRequest("That revert replaced keys outside this prefix. Give its own prefix. Nothing was changed.");
    if (includesKey(scope.range, key)) preview.compared += 1;
    const kind = kindOf(next.value, scope);
    if (kind === null) continue;
    preview.add(kind, key, now?.value, past?.value);
    if (kind !== "leased" && kind !== "newer") yield now ?? { key };
  }
  preview.sources = next.value;
  return { ...next.value.now, cluster: scope.cluster };
}

function kindOf({ key, now, past }: Sides, scope: Scope): Kind | null {
  if (!includesKey(scope.range, key) || (scope.onlyListed && past === null)) return null;
  const [is, was] = [now?.value, past?.value];
  const isSame = is === undefined || was === undefined ? is === was : Buffer.compare(is, was) === 0;
  if (isSame && now?.leased === past?.leased) return null;
  // Do not revert leased keys or synod's internal keys. A lock that came back without its lease would never expire, and
  // an older record of a scheduled job would make the job run again.
  if (now?.leased === true || past?.leased === true || isOwnKey(key)) return "leased";
  if (is === undefined) return "create";
  if (scope.onlyDeleted) return "newer";
  return was === undefined ? "delete" : "change";
}
