// Validates a state that comes from a backup or an import. The file's checksum proves only that its bytes are
// unchanged, not that their author wrote a valid state.
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { StateTables } from "./all-tables.ts";
import { ALL_KEYS } from "./key-range.ts";
import { MAX_VALUE_BYTES } from "./limits.ts";
import { type KeyRecord, NO_LEASE } from "./records.ts";

/**
 * The highest counters, such as revisions, that an import and a restore accept. Numbers are exact only up to 2^53, so a
 * counter needs room to grow. A restore accepts more, because an imported cluster goes on counting before its backup.
 */
export const MAX_IMPORTED_COUNTER = 2 ** 52;
export const MAX_RESTORED_COUNTER = 2 ** 52 + 2 ** 51;

/** Reads the header of a snapshot, whose numbers are all counters. */
export class CounterReader extends ByteReader {
  override u53(): number {
    return withRoom(super.u53());
  }
}

function withRoom(counter: number): number {
  if (counter > MAX_RESTORED_COUNTER) throw new DecodeError(`the number ${counter} is out of range`);
  return counter;
}

/** Throws `DecodeError` unless commands could have made these keys and leases. It reads every key. */
export function checkKeyspace({ keys, leases, leasedKeys }: StateTables, logTimeMs: number): void {
  let leased = 0;
  for (const key of keys.keys(ALL_KEYS)) {
    const record = keys.get(key);
    if (record === null || !isPossible(record)) throw new DecodeError("a key is malformed");
    if (record.lease !== NO_LEASE) leased += 1;
  }
  let attached = 0;
  for (const { id, ttlMs } of leases.all()) {
    withRoom(logTimeMs + ttlMs);
    if (id === NO_LEASE) throw new DecodeError("a lease has no id");
    attached += leasedKeys.first(id, Infinity).filter((key) => keys.get(key)?.lease === id).length;
  }
  // If a lease listed a key that does not belong to it, `Keyspace.end` would try to delete that key forever.
  if (attached !== leased || attached !== leasedKeys.size) throw new DecodeError("its keys do not match its leases");
}

function isPossible({ createRevision, modRevision, version, value }: KeyRecord): boolean {
  return (
    createRevision > 0 && createRevision <= modRevision && withRoom(version) > 0 && value.length <= MAX_VALUE_BYTES
  );
}
