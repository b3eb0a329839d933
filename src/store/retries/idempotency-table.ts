import { limitReached } from "../../base/limit-reached.ts";
import { bound } from "../../base/codec/bound.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { readOwnerName } from "../../engine/state/sender.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import type { StateLimits } from "../limits.ts";
import { numberMap, type OrderedMap } from "../../engine/state/ordered-map.ts";
import { OwnerCounts } from "../../engine/state/owner-counts.ts";
import {
  partsOf,
  readRecordedResult,
  type RecordedResult,
  RESULT_PART_BYTES,
  writeRecordedResult,
} from "../../engine/state/recorded-result.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import { STORE_RESULTS, type StoreResult } from "../results.ts";

/** A request that had an idempotency key, and its result. Immutable, so snapshots can share it. */
interface IdempotencyEntry {
  /** Increments with each entry, so it orders the entries by age. */
  readonly ordinal: number;
  /** The name of the identity that sent the request; empty if it had none. */
  readonly owner: string;
  /** The idempotency key, encoded as UTF-8. */
  readonly key: ByteString;
  /** Log time at which the request was executed. */
  readonly timeMs: number;
  readonly recorded: RecordedResult<StoreResult>;
}

/** The entries of one owner. There is at least one. */
interface OwnEntries {
  /** The entries share this string, because each command brings a copy of its own. */
  readonly owner: string;
  readonly byKey: Map<ByteString, IdempotencyEntry>;
  readonly byAge: OrderedMap<number, IdempotencyEntry>;
}

const RECORD_KIND = 3;
/** The maximum number of entries removed per command, so that a jump in log time does not make one command slow. */
const EXPIRED_PER_COMMAND = bound("expiredKeysPerCommand", 8);
/** The approximate size of an entry without its key and its result, in bytes. */
const ENTRY_BYTES = 224;

/**
 * The results of requests that had an idempotency key (rule 22, exactly once), for a bounded time and up to a bounded
 * number. An entry's age counts from the first request; retries do not extend its life. `find` ignores an expired entry
 * even if `expire` has not removed it yet.
 *
 * Each owner has keys of its own. When the table is full, the owner that has most loses its oldest key.
 */
export class IdempotencyTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #limits: StateLimits;
  readonly #byOwner = new Map<string, OwnEntries>();
  readonly #byAge: OrderedMap<number, IdempotencyEntry>;
  #oldest: IdempotencyEntry | undefined;
  #nextOrdinal = 0;
  /** The total number of parts in all results. See `partsOf`. */
  #parts = 0;
  readonly #partsOf = new OwnerCounts();
  #keyBytes = 0;

  constructor(limits: StateLimits) {
    this.#limits = limits;
    this.#byAge = numberMap();
  }

  get size(): number {
    return this.#byAge.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.size * ENTRY_BYTES + this.#keyBytes + this.#parts * RESULT_PART_BYTES;
  }

  find(owner: string, key: ByteString, logTimeMs: number): RecordedResult<StoreResult> | null {
    const entry = this.#byOwner.get(owner)?.byKey.get(key);
    return entry === undefined || this.#isExpired(entry, logTimeMs) ? null : entry.recorded;
  }

  /** Records the result of a request whose key was not found. */
  record(owner: string, key: ByteString, recorded: RecordedResult<StoreResult>, logTimeMs: number): void {
    const expired = this.#byOwner.get(owner)?.byKey.get(key);
    if (expired !== undefined) this.#remove(expired);
    const ordinal = this.#nextOrdinal;
    this.#nextOrdinal += 1;
    this.#add({ ordinal, owner: this.#entriesOf(owner).owner, key, timeMs: logTimeMs, recorded });
    while (this.#parts > this.#limits.maxIdempotencyKeys) {
      // The new entry must stay. If its owner has no other, those with more than an equal share make room.
      const name = this.#partsOf.largestExcept(this.#entriesOf(owner).byKey.size === 1 ? owner : null);
      if (this.#partsOf.of(name) * this.#byOwner.size <= this.#limits.maxIdempotencyKeys) return;
      const loser = firstOf(this.#entriesOf(name).byAge);
      if (loser === undefined || loser.ordinal === ordinal) return;
      limitReached("idempotencyKeys");
      this.#remove(loser);
    }
  }

  expire(logTimeMs: number): void {
    for (let count = 0; count < EXPIRED_PER_COMMAND.value; count++) {
      if (this.#oldest === undefined || !this.#isExpired(this.#oldest, logTimeMs)) return;
      this.#remove(this.#oldest);
    }
  }

  freeze(): FrozenTable {
    const entries = this.#byAge.clone();
    const nextOrdinal = this.#nextOrdinal;
    return {
      size: entries.size,
      writeCounters: (writer) => void writer.u53(nextOrdinal),
      *writeRecords(writer) {
        const scratch = new ByteWriter();
        for (const { ordinal, timeMs, owner, key, recorded } of entries.values()) {
          scratch.reset().u8(RECORD_KIND).u53(ordinal).u53(timeMs).bytes(bytesOf(key));
          yield void writer.bytes(writeRecordedResult(STORE_RESULTS, scratch, recorded).raw(utf8(owner)).view());
        }
      },
    };
  }

  readCounters(reader: ByteReader): void {
    this.#nextOrdinal = reader.u53();
  }

  readRecord(reader: ByteReader): void {
    const ordinal = reader.u53();
    const timeMs = reader.u53();
    const key = byteStringOf(reader.bytes());
    const recorded = readRecordedResult(STORE_RESULTS, reader);
    this.#add({ ordinal, owner: this.#entriesOf(readOwnerName(reader)).owner, key, timeMs, recorded });
  }

  #entriesOf(owner: string): OwnEntries {
    let entries = this.#byOwner.get(owner);
    if (entries === undefined) this.#byOwner.set(owner, (entries = { owner, byKey: new Map(), byAge: numberMap() }));
    return entries;
  }

  /** Entries must be added oldest first. */
  #add(entry: IdempotencyEntry): void {
    const own = this.#entriesOf(entry.owner);
    own.byKey.set(entry.key, entry);
    own.byAge.set(entry.ordinal, entry);
    this.#byAge.set(entry.ordinal, entry);
    this.#oldest ??= entry;
    this.#parts += partsOf(STORE_RESULTS, entry.recorded);
    this.#partsOf.add(entry.owner, partsOf(STORE_RESULTS, entry.recorded));
    this.#keyBytes += entry.key.length;
  }

  #isExpired(entry: IdempotencyEntry, logTimeMs: number): boolean {
    return logTimeMs - entry.timeMs > this.#limits.idempotencyWindowMs;
  }

  #remove(entry: IdempotencyEntry): void {
    const own = this.#entriesOf(entry.owner);
    own.byKey.delete(entry.key);
    own.byAge.delete(entry.ordinal);
    if (own.byKey.size === 0) this.#byOwner.delete(entry.owner);
    this.#byAge.delete(entry.ordinal);
    this.#parts -= partsOf(STORE_RESULTS, entry.recorded);
    this.#partsOf.add(entry.owner, -partsOf(STORE_RESULTS, entry.recorded));
    this.#keyBytes -= entry.key.length;
    if (entry === this.#oldest) this.#oldest = firstOf(this.#byAge);
  }
}

function firstOf(entries: OrderedMap<number, IdempotencyEntry>): IdempotencyEntry | undefined {
  const first = entries.minKey();
  return first === undefined ? undefined : entries.get(first);
}
