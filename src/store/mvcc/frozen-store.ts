import { assert } from "../../base/codec/assert.ts";
import type { ByteWriter } from "../../base/codec/byte-writer.ts";
import { ALL_KEYS } from "../key-range.ts";
import type { StoredVersion } from "../records.ts";
import type { FrozenTable } from "../../engine/state/state-table.ts";
import { KEYS_PER_STEP, type Steps } from "../steps.ts";
import type { History, Pin } from "./history.ts";
import { KeyCursor } from "./key-cursor.ts";
import type { KeyTree } from "./key-tree.ts";
import { VersionBlock } from "./version-block.ts";
import type { Versions } from "./versions.ts";

const DIGITS = 4096;

/**
 * Frees the versions of frozen stores that were garbage-collected without `release`. This affects when memory is freed,
 * but never any result.
 */
const dropped = new FinalizationRegistry<() => void>((release) => release());

/**
 * The store at one revision with its history since the last compaction. Later writes do not change it, and it may be
 * serialized at any pace and more than once. It is a view of the store's own memory: the versions that it needs stay
 * there until `release`, while later versions are added and freed as usual.
 */
export class FrozenStore implements FrozenTable {
  /** The number of keys that exist. */
  readonly size: number;
  readonly revision: number;
  readonly #versions: Versions;
  readonly #tree: KeyTree;
  readonly #pin: Pin;
  readonly #release: () => void;
  /** The frozen part of the history's log of changes: its first position, and the position after its last. */
  readonly #start: number;
  readonly #end: number;
  #released = false;

  constructor(size: number, revision: number, versions: Versions, tree: KeyTree, history: History) {
    const pin = history.pin(revision);
    this.size = size;
    this.revision = revision;
    this.#versions = versions;
    this.#tree = tree;
    this.#pin = pin;
    this.#start = history.since(pin.compactRevision);
    this.#end = history.since(revision + 1);
    this.#release = () => history.unpin(pin);
    dropped.register(this, this.#release, this);
  }

  get compactRevision(): number {
    return this.#pin.compactRevision;
  }

  /** Lets the store free the versions that only this copy needed. The copy cannot be serialized afterward. */
  release(): void {
    this.#released = true;
    dropped.unregister(this);
    this.#release();
  }

  writeCounters(writer: ByteWriter): void {
    writer
      .u53(this.#pin.revision)
      .u53(this.#pin.compactRevision)
      .u53(this.#end - this.#start);
  }

  /** Writes all frozen versions as snapshot records. A record holds about a slab of versions, or one large version. */
  *writeRecords(writer: ByteWriter): Generator<void, void, undefined> {
    const versions = this.#versions;
    const cursor = new KeyCursor(this.#tree, ALL_KEYS.start);
    const block = new VersionBlock(versions.slabWords);
    for (let number = cursor.next(); number !== 0; number = cursor.next()) {
      let at = this.#oldest(number);
      while (at !== 0 && versions.revision(at) <= this.#pin.revision) {
        versions.pack(at, this.#placeOf(at), block);
        if (block.length >= versions.slabWords) {
          const [id, key] = [versions.id(at), versions.key(at)];
          yield block.flush(writer);
          assert(!this.#released, "a frozen store is written before its release");
          // Look up the version and the key again, because writes during the `yield` may have moved both.
          at = versions.address(id);
          cursor.continueAfter(key);
        }
        at = versions.next(at);
      }
    }
    if (block.length > 0) yield block.flush(writer);
  }

  /**
   * All versions, oldest first. The changes of one revision come in execution order, or in key order if they are older
   * than the compaction. The result can be read many times until `release`. It takes up to 12 bytes for each version.
   */
  *inRevisionOrder(): Steps<Iterable<StoredVersion>> {
    const versions = this.#versions;
    const { older, changes } = yield* this.#collectIds();
    yield* sortInSteps(older, (id) => versions.revision(versions.address(id)), this.compactRevision);
    return { [Symbol.iterator]: () => this.#read([older, changes]) };
  }

  /**
   * Collects the ids of the frozen versions: those older than the compaction, and the changes since. Unlike addresses,
   * ids stay valid while the store changes.
   */
  *#collectIds(): Steps<{ older: Uint32Array; changes: Uint32Array }> {
    const versions = this.#versions;
    const changes = new Uint32Array(this.#end - this.#start);
    const older = new Uint32Array(this.size + changes.length);
    const cursor = new KeyCursor(this.#tree, ALL_KEYS.start);
    let [olderCount, seen] = [0, 0];
    for (let number = cursor.next(); number !== 0; number = cursor.next()) {
      for (let at = this.#oldest(number); at !== 0 && versions.revision(at) <= this.revision; at = versions.next(at)) {
        const [id, place] = [versions.id(at), this.#placeOf(at)];
        if (place === 0) older[olderCount++] = id;
        else changes[place - 1] = id;
        if (++seen % KEYS_PER_STEP.value !== 0) continue;
        yield;
        at = versions.address(id);
        cursor.continueAfter(versions.key(at));
      }
    }
    return { older: older.subarray(0, olderCount), changes };
  }

  *#read(lists: readonly Uint32Array[]): Generator<StoredVersion, void, undefined> {
    const versions = this.#versions;
    for (const ids of lists) {
      for (const id of ids) {
        assert(!this.#released, "a frozen store is read before its release");
        const at = versions.address(id);
        const next = versions.next(at);
        yield {
          key: versions.key(at),
          revision: versions.revision(at),
          record: versions.isDeletion(at) ? null : versions.record(at),
          replacedAt: next === 0 || versions.revision(next) > this.revision ? Infinity : versions.revision(next),
        };
      }
    }
  }

  /**
   * The address of the oldest version of a key that a snapshot needs: the one that was current just before the
   * compacted revision, or the next one if the key did not exist then.
   */
  #oldest(number: number): number {
    const base = this.#versions.at(number, this.#pin.compactRevision - 1);
    if (base === 0) return this.#versions.oldest(number);
    return this.#versions.isDeletion(base) ? this.#versions.next(base) : base;
  }

  /** A version's 1-based index among the retained changes; 0 if it is older than the compaction. */
  #placeOf(at: number): number {
    if (this.#versions.revision(at) < this.#pin.compactRevision) return 0;
    return (this.#versions.position(at) - this.#start + 1) >>> 0;
  }
}

/** Sorts ids in place by their rank, an integer from 0 to `maxRank`. It is a radix sort, so ties keep their order. */
function* sortInSteps(ids: Uint32Array, rankOf: (id: number) => number, maxRank: number): Steps<void> {
  const sorted = new Uint32Array(ids.length);
  for (let unit = 1; unit <= maxRank; unit *= DIGITS) {
    const digitOf = (id: number): number => Math.floor(rankOf(id) / unit) % DIGITS;
    const starts = new Uint32Array(DIGITS + 1);
    yield* eachInSteps(ids, (id) => void (starts[digitOf(id) + 1] as number)++);
    for (let digit = 1; digit < DIGITS; digit++) (starts[digit] as number) += starts[digit - 1] as number;
    yield* eachInSteps(ids, (id) => void (sorted[(starts[digitOf(id)] as number)++] = id));
    ids.set(sorted);
  }
}

function* eachInSteps(ids: Uint32Array, visit: (id: number) => void): Steps<void> {
  for (let start = 0; start < ids.length; start += KEYS_PER_STEP.value) {
    for (const id of ids.subarray(start, start + KEYS_PER_STEP.value)) visit(id);
    yield;
  }
}
