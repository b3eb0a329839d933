// Checks for a state from a file. Its checksum proves only that the file is as somebody wrote it.
import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { StateTables } from "./all-tables.ts";
import { ALL_KEYS } from "./key-range.ts";
import { MAX_VALUE_BYTES } from "./limits.ts";
import { type KeyRecord, NO_LEASE } from "./records.ts";

/**
 * A counter stops counting at 2^53, so it needs room. A backup may hold more than an import, which goes on counting.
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
  // The end of a lease would never finish deleting a key that does not belong to it.
  if (attached !== leased || attached !== leasedKeys.size) throw new DecodeError("its keys do not match its leases");
}

function isPossible({ createRevision, modRevision, version, value }: KeyRecord): boolean {
  return (
    createRevision > 0 && createRevision <= modRevision && withRoom(version) > 0 && value.length <= MAX_VALUE_BYTES
  );
}
