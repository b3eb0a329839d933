import type { ByteReader } from "../../codec/byte-reader.ts";
import { ByteWriter } from "../../codec/byte-writer.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import type { StateLimits } from "../limits.ts";
import { numberMap, type OrderedMap } from "../ordered-map.ts";
import {
  partsOf,
  readRecordedResult,
  type RecordedResult,
  RESULT_PART_BYTES,
  writeRecordedResult,
} from "./recorded-result.ts";
import type { ExpiringTable, FrozenTable } from "../state-table.ts";

/** A request that had an idempotency key, and its result. Immutable, so snapshots can share it. */
interface IdempotencyEntry {
  /** Increments with each entry, so it orders the entries by age. */
  readonly ordinal: number;
  /** The idempotency key, encoded as UTF-8. */
  readonly key: ByteString;
  /** Log time at which the request was executed. */
  readonly timeMs: number;
  readonly recorded: RecordedResult;
}

const RECORD_KIND = 3;
/** The maximum number of entries removed per command, so that a jump in log time does not make one command slow. */
const EXPIRED_PER_COMMAND = 8;
/** The approximate size of an entry without its key and its result, in bytes. */
const ENTRY_BYTES = 192;

/**
 * The results of requests that had an idempotency key (rule 22, exactly once), for a bounded time and up to a bounded
 * number. An entry's age counts from the first request; retries do not extend its life. `find` ignores an expired entry
 * even if `expire` has not removed it yet.
 */
export class IdempotencyTable implements ExpiringTable {
  readonly recordKind = RECORD_KIND;
  readonly #limits: StateLimits;
  readonly #byKey = new Map<ByteString, IdempotencyEntry>();
  readonly #byAge: OrderedMap<number, IdempotencyEntry>;
  #oldest: IdempotencyEntry | undefined;
  #nextOrdinal = 0;
  /** The total number of parts in all results. See `partsOf`. */
  #parts = 0;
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

  find(key: ByteString, logTimeMs: number): RecordedResult | null {
    const entry = this.#byKey.get(key);
    return entry === undefined || this.#isExpired(entry, logTimeMs) ? null : entry.recorded;
  }

  /** Records the result of a request whose key was not found. */
  record(key: ByteString, recorded: RecordedResult, logTimeMs: number): void {
    const expired = this.#byKey.get(key);
    if (expired !== undefined) this.#remove(expired);
    while (this.#oldest !== undefined && this.#parts + partsOf(recorded) > this.#limits.maxIdempotencyKeys)
      this.#remove(this.#oldest);
    this.#add({ ordinal: this.#nextOrdinal, key, timeMs: logTimeMs, recorded });
    this.#nextOrdinal += 1;
  }

  expire(logTimeMs: number): void {
    for (let count = 0; count < EXPIRED_PER_COMMAND; count++) {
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
        for (const { ordinal, timeMs, key, recorded } of entries.values()) {
          scratch.reset().u8(RECORD_KIND).u53(ordinal).u53(timeMs).bytes(bytesOf(key));
          yield void writer.bytes(writeRecordedResult(scratch, recorded).view());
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
    this.#add({ ordinal, timeMs, key: byteStringOf(reader.bytes()), recorded: readRecordedResult(reader) });
  }

  /** Entries must be added oldest first. */
  #add(entry: IdempotencyEntry): void {
    this.#byKey.set(entry.key, entry);
    this.#byAge.set(entry.ordinal, entry);
    this.#oldest ??= entry;
    this.#parts += partsOf(entry.recorded);
    this.#keyBytes += entry.key.length;
  }

  #isExpired(entry: IdempotencyEntry, logTimeMs: number): boolean {
    return logTimeMs - entry.timeMs > this.#limits.idempotencyWindowMs;
  }

  #remove(entry: IdempotencyEntry): void {
    this.#byKey.delete(entry.key);
    this.#byAge.delete(entry.ordinal);
    this.#parts -= partsOf(entry.recorded);
    this.#keyBytes -= entry.key.length;
    if (entry !== this.#oldest) return;
    const first = this.#byAge.minKey();
    this.#oldest = first === undefined ? undefined : this.#byAge.get(first);
  }
}
