/**
 * A range of keys in byte order, in etcd's notation.
 *
 * - `end` is empty (`ONE_KEY`): only the key `start`.
 * - `end` is one zero byte (`TO_THE_END`): all keys from `start` on.
 * - Otherwise: all keys from `start` on that sort before `end`. If `end` does not sort after `start`, it is empty.
 */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

export const ONE_KEY: Uint8Array = new Uint8Array(0);
export const TO_THE_END: Uint8Array = new Uint8Array(1);

/** All keys. No key is empty, so the first possible one is a single zero byte. */
export const ALL_KEYS: KeyRange = Object.freeze({ start: new Uint8Array(1), end: TO_THE_END });

export function oneKey(key: Uint8Array): KeyRange {
  return { start: key, end: ONE_KEY };
}

/** All keys that start with `prefix`. An empty prefix means all keys. */
export function keysWithPrefix(prefix: Uint8Array): KeyRange {
  return prefix.length === 0 ? ALL_KEYS : { start: prefix, end: endOfPrefix(prefix) };
}

/** The first key that sorts after every key with this prefix. */
function endOfPrefix(prefix: Uint8Array): Uint8Array {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  if (length === 0) return TO_THE_END;
  // Avoid `slice`, because `Buffer.slice` does not copy.
  const end = Uint8Array.from(prefix.subarray(0, length));
  end[length - 1] = (end[length - 1] as number) + 1;
  return end;
}

/** The next possible key after `key` in byte order. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The part of a range that comes after `key`. Without a key, the whole range. */
export function rangeAfter(range: KeyRange, key: Uint8Array | undefined): KeyRange {
  if (key === undefined) return range;
  const next = keyAfter(key);
  return { start: compareKeys(next, range.start) > 0 ? next : range.start, end: range.end };
}

export function isOneKey({ end }: KeyRange): boolean {
  return end.length === 0;
}

export function isToTheEnd({ end }: KeyRange): boolean {
  return end.length === 1 && end[0] === 0;
}

/** Negative if `left` sorts before `right`, zero if they are equal, and positive otherwise. */
export function compareKeys(left: Uint8Array, right: Uint8Array): number {
  const length = Math.min(left.length, right.length);
  for (let at = 0; at < length; at++) {
    const difference = (left[at] as number) - (right[at] as number);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

export function includesKey(range: KeyRange, key: Uint8Array): boolean {
  const fromStart = compareKeys(key, range.start);
  if (isOneKey(range)) return fromStart === 0;
  return fromStart >= 0 && (isToTheEnd(range) || compareKeys(key, range.end) < 0);
}
