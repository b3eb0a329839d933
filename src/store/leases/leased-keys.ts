import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import { type OrderedMap, stringMap } from "../../engine/state/ordered-map.ts";
import type { LeaseId } from "../records.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";

const RECORD_KIND = 8;
const ID_LENGTH = 8;
/** The approximate size of an entry without its key, in bytes. */
const ENTRY_BYTES = 64;

/** Which keys belong to which lease. Each entry is the lease's id and the key, so a lease's keys are adjacent. */
export class LeasedKeys implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #entries: OrderedMap<ByteString, true> = stringMap();
  /** While a multi-step command runs, the entries as they were before it began. */
  #before: OrderedMap<ByteString, true> | null = null;
  #keyBytes = 0;

  /** The number of keys that belong to a lease. */
  get size(): number {
    return this.#entries.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * ENTRY_BYTES + this.#keyBytes;
  }

  add(lease: LeaseId, key: Uint8Array): void {
    if (this.#entries.set(idString(lease) + byteStringOf(key), true)) this.#keyBytes += key.length;
  }

  delete(lease: LeaseId, key: Uint8Array): void {
    if (this.#entries.delete(idString(lease) + byteStringOf(key))) this.#keyBytes -= key.length;
  }

  /** Begins a command that runs in steps. Until `commit`, `committed` does not see its changes. */
  begin(): void {
    this.#before = this.#entries.clone();
  }

  commit(): void {
    this.#before = null;
  }

  /** The first keys of a lease in byte order, at most `limit`, as readers see them. Skips keys up to `after`. */
  committed(lease: LeaseId, limit: number, after?: Uint8Array): Uint8Array[] {
    return keysOf(this.#before ?? this.#entries, lease, limit, after === undefined ? "" : `${byteStringOf(after)}\0`);
  }

  /** The first keys of a lease in byte order, at most `limit`, as the current command sees them. */
  first(lease: LeaseId, limit: number): Uint8Array[] {
    return keysOf(this.#entries, lease, limit);
  }

  /** The first key of a lease that does not sort before `from`, or null. */
  firstFrom(lease: LeaseId, from: string): ByteString | null {
    const id = idString(lease);
    const entry = this.#entries.getPairOrNextHigher(id + from)?.[0];
    return entry?.startsWith(id) === true ? entry.slice(ID_LENGTH) : null;
  }

  freeze(): FrozenTable {
    const entries = this.#entries.clone();
    return {
      size: entries.size,
      *writeRecords(writer) {
        for (const entry of entries.keys())
          yield void writer
            .u32(1 + entry.length)
            .u8(RECORD_KIND)
            .raw(bytesOf(entry));
      },
    };
  }

  readRecord(reader: ByteReader): void {
    this.#keyBytes += reader.remaining - ID_LENGTH;
    this.#entries.set(byteStringOf(reader.raw(reader.remaining)), true);
  }
}

function keysOf(entries: OrderedMap<ByteString, true>, lease: LeaseId, limit: number, from = ""): Uint8Array[] {
  const id = idString(lease);
  const keys: Uint8Array[] = [];
  for (const entry of entries.keys(id + from)) {
    if (keys.length >= limit || !entry.startsWith(id)) break;
    keys.push(bytesOf(entry.slice(ID_LENGTH)));
  }
  return keys;
}

/** The id as eight characters, one for each byte. */
function idString(id: LeaseId): ByteString {
  const high = Number(BigInt.asUintN(32, id >> 32n));
  const low = Number(BigInt.asUintN(32, id));
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}
