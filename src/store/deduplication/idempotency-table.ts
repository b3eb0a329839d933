import { isAddressFlow, Shares } from "../../base/fair-shares.ts";
import { bound } from "../../base/codec/bound.ts";
import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { utf8 } from "../../base/codec/utf8.ts";
import { readOwnerName, type Sender } from "../../engine/state/sender.ts";
import { byteStringOf, bytesOf, type ByteString } from "../key.ts";
import type { StateLimits } from "../limits.ts";
import { numberMap, type OrderedMap } from "../../engine/state/ordered-map.ts";
import {
  partsOf,
  readRecordedResult,
  type RecordedResult,
  RESULT_PART_BYTES,
  writeRecordedResult,
} from "../../engine/state/deduplication/recorded-result.ts";
import type { FrozenTable, StateTable } from "../../engine/state/state-table.ts";
import { STORE_RESULTS, type StoreResult } from "../results.ts";

/** A request that had an idempotency key, and its result. Immutable, so snapshots can share it. */
interface IdempotencyEntry {
  /** Increments with each entry, so it orders the entries by age. */
  readonly ordinal: number;
  /** The name of the client that sent the request. */
  readonly owner: string;
  /** The idempotency key, encoded as UTF-8. */
  readonly key: ByteString;
  /** Log time at which the request was executed. */
  readonly timeMs: number;
  readonly recorded: RecordedResult<StoreResult>;
}

const RECORD_KIND = 3;
/** The maximum number of entries removed per command, so that a jump in log time does not make one command slow. */
const EXPIRED_PER_COMMAND = bound("expiredKeysPerCommand", 8);
/** The approximate size of an entry without its key and its result, in bytes. */
const ENTRY_BYTES = 224;
/**
 * The bytes that each part of a result (see `partsOf`) counts toward its owner's `maxKeptBytes`. The amount covers an
 * entry with a long key.
 */
const CHARGED_BYTES = 512;

/**
 * The results of requests that had an idempotency key (rule 22, exactly once), for a bounded time and up to a bounded
 * number. An entry's age counts from the first request; retries do not extend its life. `find` ignores an expired entry
 * even if `expire` has not removed it yet.
 *
 * Each principal has keys of its own. A key is never dropped early, so new ones are refused beyond its share.
 */
export class IdempotencyTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  readonly #limits: StateLimits;
  readonly #byScope = new Map<string, Map<ByteString, IdempotencyEntry>>();
  readonly #byAge: OrderedMap<number, IdempotencyEntry>;
  #oldest: IdempotencyEntry | undefined;
  #nextOrdinal = 0;
  /** The total size of each owner's recorded results, in parts (see `partsOf`). */
  readonly #partsOf = new Shares();
  #bytes = 0;

  constructor(limits: StateLimits) {
    this.#limits = limits;
    this.#byAge = numberMap();
  }

  get size(): number {
    return this.#byAge.size;
  }

  /** The table's approximate memory use, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  find(owner: string, key: ByteString, logTimeMs: number): RecordedResult<StoreResult> | null {
    const entry = this.#byScope.get(scopeOf(owner))?.get(key);
    return entry === undefined || this.#isExpired(entry, logTimeMs) ? null : entry.recorded;
  }

  /** The limit that forbids this sender a new key, if any. */
  reachedLimit({ name, maxKeptBytes = Infinity }: Sender): "keptBytes" | "idempotencyKeys" | null {
    if (this.#partsOf.of(name) * CHARGED_BYTES >= maxKeptBytes) return "keptBytes";
    return this.#partsOf.admits(name, this.#limits.maxIdempotencyKeys) ? null : "idempotencyKeys";
  }

  /** Records the result of a request whose key was not found. */
  record(owner: string, key: ByteString, recorded: RecordedResult<StoreResult>, logTimeMs: number): void {
    const expired = this.#byScope.get(scopeOf(owner))?.get(key);
    if (expired !== undefined) this.#remove(expired);
    const ordinal = this.#nextOrdinal;
    this.#nextOrdinal += 1;
    this.#add({ ordinal, owner, key, timeMs: logTimeMs, recorded });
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
    this.#add({ ordinal, owner: readOwnerName(reader), key, timeMs, recorded });
  }

  /** Adds an entry to the indexes by key and by age. Entries must be added oldest first. */
  #add(entry: IdempotencyEntry): void {
    const scope = scopeOf(entry.owner);
    this.#byScope.getOrInsertComputed(scope, () => new Map()).set(entry.key, entry);
    this.#byAge.set(entry.ordinal, entry);
    this.#oldest ??= entry;
    this.#count(entry, 1);
  }

  #count({ owner, key, recorded }: IdempotencyEntry, sign: 1 | -1): void {
    const parts = partsOf(STORE_RESULTS, recorded);
    this.#bytes += sign * (ENTRY_BYTES + owner.length + key.length + parts * RESULT_PART_BYTES);
    this.#partsOf.add(owner, sign * parts);
  }

  #isExpired(entry: IdempotencyEntry, logTimeMs: number): boolean {
    return logTimeMs - entry.timeMs > this.#limits.idempotencyWindowMs;
  }

  #remove(entry: IdempotencyEntry): void {
    const keys = this.#byScope.get(scopeOf(entry.owner));
    keys?.delete(entry.key);
    if (keys?.size === 0) this.#byScope.delete(scopeOf(entry.owner));
    this.#byAge.delete(entry.ordinal);
    this.#count(entry, -1);
    if (entry === this.#oldest) this.#oldest = firstOf(this.#byAge);
  }
}

/**
 * The namespace of an owner's idempotency keys. Unauthenticated clients share one, because a retry can come from
 * another address.
 */
function scopeOf(owner: string): string {
  return isAddressFlow(owner) ? "" : owner;
}

function firstOf(entries: OrderedMap<number, IdempotencyEntry>): IdempotencyEntry | undefined {
  const first = entries.minKey();
  return first === undefined ? undefined : entries.get(first);
}
