import { assert } from "../../base/codec/assert.ts";
import { bound } from "../../base/codec/bound.ts";
import { type ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { includesKey, isOneKey, isToTheEnd, type KeyRange } from "../key-range.ts";
import { type DataRange, leavesOut } from "../own-keys.ts";
import {
  type Change,
  FORGOTTEN,
  type KeyRecord,
  type KeyVersion,
  type LeaseId,
  NO_LEASE,
  type RangeItem,
  type ReadRange,
  type Stamp,
} from "../records.ts";
import type { StateTable } from "../../engine/state/state-table.ts";
import { finish, KEYS_PER_STEP, type Steps, weightOfKey } from "../steps.ts";
import { FrozenStore } from "./frozen-store.ts";
import { History } from "./history.ts";
import { KeyCursor } from "./key-cursor.ts";
import { hashOf, KeyHints } from "./key-hints.ts";
import { DEFAULT_TREE_OPTIONS, KeyTree, type TreeOptions } from "./key-tree.ts";
import { Past } from "./past.ts";
import { VERSION_RECORD, VersionBlock } from "./version-block.ts";
import { type NewVersion, Versions, type VersionsOptions } from "./versions.ts";

/** How many keys or changes one step may look at without returning them. */
const VISITS_PER_STEP = bound("visitsPerStep", 2_048);

/**
 * The memory overhead per key, in bytes, excluding its versions: its entries in the columns, the tree and the hints.
 */
const KEY_OVERHEAD_BYTES = 24;
/** The memory of a deletion without its key, in bytes: its version, and its entries in the columns and the log. */
const DELETION_BYTES = 60;
const FIRST_REVISION = 1;

/** The store's initial revision and the sizes of its internal structures. Tests use small sizes. */
export interface StoreOptions extends TreeOptions, VersionsOptions {
  /** The revision of the empty store. */
  readonly revision: number;
}

export interface PageQuery extends Omit<ReadRange, "dataOnly"> {
  /** Reads the store as it was at this revision; 0 means now. */
  readonly revision: number;
  /** The maximum number of records; 0 means no limit. */
  readonly limit: number;
  /** Leaves out the values. */
  readonly only?: "keys";
}

export interface Page {
  readonly items: readonly RangeItem[];
  /** Whether more records follow. */
  readonly more: boolean;
}

/** The memory used by keys and values, in bytes. */
export interface StoreBytes {
  /** The current versions of the keys that exist. */
  readonly current: number;
  /** All other versions, including those waiting for `reclaim`. */
  readonly history: number;
  /** The part of `history` that the changes after the last compaction have added. It is the same on all members. */
  readonly uncompacted: number;
  /**
   * The part of `history` that the last compaction could not free; 0 until `reclaim` is done. It has the versions that
   * the compacted revision replaced, which a watch from there needs, and history held for slow readers.
   */
  readonly leftOver: number;
  /** All memory that the store holds, including the gaps between versions. */
  readonly allocated: number;
  /** The memory that deleting all keys would add, until the next compaction. Each deletion holds a copy of its key. */
  readonly deletions: number;
  /** The names of the authors, which are on the JavaScript heap. */
  readonly authors: number;
}

/**
 * All keys with their history since the last compaction.
 *
 * Writes belong to the revision after the current one, and readers see none of them until `commit`. Results depend only
 * on the sequence of calls. Views of keys and values stay valid forever.
 */
export class KeyStore implements StateTable {
  readonly recordKind = VERSION_RECORD;
  /** The time and the author that `put` and `delete` record. */
  stamp: Stamp | undefined;
  readonly past: Past;
  readonly #versions: Versions;
  readonly #tree: KeyTree;
  /**
   * An index of synod's own keys that exist, such as those of locks. A count that leaves them out then needs no scan.
   */
  readonly #ownKeys: KeyTree;
  /**
   * An index of the keys that have had a lease. A key counts as existing here only while it has one, so that a read
   * with `leasedOnly`, as for a lock, visits no other keys.
   */
  readonly #leased: KeyTree;
  readonly #history: History;
  readonly #hints: KeyHints;
  #revision: number;
  /** The number of keys at `#revision`. */
  #size = 0;
  /** Whether there are uncommitted writes. */
  #writing = false;
  #currentBytes = 0;
  /** The total length of the keys that exist. */
  #keyBytes = 0;
  /** The length of the longest key since this store was created or restored. */
  #longestKey = 0;
  /** During a restore: the number of changes in the snapshot, and how many have been read so far. */
  #expectedChanges = 0;
  #restoredChanges = 0;
  /** The number of the last key that was restored. */
  #restored = 0;
  /** The versions in the snapshot record being read. */
  #block: VersionBlock | null = null;

  constructor({ revision = FIRST_REVISION, ...sizes }: Partial<StoreOptions> = {}) {
    this.#revision = revision;
    this.#versions = new Versions(sizes);
    this.#tree = new KeyTree(this.#versions, { ...DEFAULT_TREE_OPTIONS, ...sizes });
    this.#ownKeys = new KeyTree(this.#versions, { ...DEFAULT_TREE_OPTIONS, ...sizes });
    this.#leased = new KeyTree(this.#versions, { ...DEFAULT_TREE_OPTIONS, ...sizes });
    this.#history = new History(this.#versions, (key) => {
      this.#tree.remove(key);
      if (this.#leased.find(key) !== 0) this.#leased.remove(key);
    });
    this.#hints = new KeyHints(this.#versions);
    this.past = new Past(this.#versions, this.#history, this.#tree, this.#leased);
  }

  /** The latest committed revision: 1 in an empty store. */
  get revision(): number {
    return this.#revision;
  }

  /** The oldest revision that can still be read, or 0 if nothing was compacted. */
  get compactRevision(): number {
    return this.#history.compactRevision;
  }

  /** The part of `History` with which a member decides how much history to keep, and what a read of the past costs. */
  get history(): Pick<History, "heldRevision" | "holdFrom" | "bytesBetween" | "revisionReaching" | "changesToPass"> {
    return this.#history;
  }

  /** The number of keys that exist at `revision`. */
  get size(): number {
    return this.#size;
  }

  /**
   * How many keys one step handles: `KEYS_PER_STEP`, or fewer if there are long keys. The number can differ between
   * members, so no result may depend on it.
   */
  get keysPerStep(): number {
    return Math.ceil(KEYS_PER_STEP.value / weightOfKey(this.#longestKey));
  }

  get #visitsPerStep(): number {
    return Math.ceil(VISITS_PER_STEP.value / weightOfKey(this.#longestKey));
  }

  get bytes(): StoreBytes {
    const history = this.#versions.bytes - this.#currentBytes;
    const uncompacted = this.#history.uncompactedBytes;
    const trees = this.#tree.allocatedBytes + this.#ownKeys.allocatedBytes + this.#leased.allocatedBytes;
    const columns = this.#history.allocatedBytes + this.#hints.bytes + trees;
    return {
      current: this.#currentBytes + this.#tree.existing * KEY_OVERHEAD_BYTES,
      history,
      uncompacted,
      leftOver: this.#history.isReclaimed ? history - uncompacted : 0,
      allocated: this.#versions.allocatedBytes + columns,
      deletions: this.#keyBytes + this.#tree.existing * DELETION_BYTES,
      authors: this.#versions.authorBytes,
    };
  }

  /**
   * The record of a key at a revision between `compactRevision` and the store's `revision + 1`. Null if the key does
   * not exist at that revision.
   */
  get(key: Uint8Array, revision = this.#revision): KeyRecord | null {
    const at = this.#find(key, revision);
    return at === 0 ? null : this.#versions.record(at);
  }

  /** The first records of a range, sorted by key. Takes time proportional to the number of records returned. */
  page(query: PageQuery): Page {
    const { limit, revision, only } = query;
    const items: RangeItem[] = [];
    for (const at of this.#addresses(query, revision === 0 ? this.#revision : revision)) {
      if (limit !== 0 && items.length === limit) return { items, more: true };
      items.push(this.#versions.item(at, only !== "keys"));
    }
    return { items, more: false };
  }

  /**
   * The number of keys in a range. At an older revision, that takes time proportional to the changes since then or to
   * the keys in the range, whichever is less.
   */
  count(range: ReadRange, revision = this.#revision): number {
    if (isOneKey(range)) return this.#shows(range, this.#find(range.start, revision)) ? 1 : 0;
    return this.#isNewest(revision) ? this.#countNewest(range) : finish(this.countInSteps(range, revision));
  }

  /** Like `count`. The store may change between the steps. The result is meaningless if `revision` is compacted. */
  *countInSteps(range: ReadRange, revision: number): Steps<number> {
    if (isOneKey(range) || this.#isNewest(revision)) return this.count(range, revision);
    const [since, end] = [this.#history.since(revision + 1), this.#history.end];
    let count = this.#countNewest(range);
    if (end - since > countIn(this.#treeOf(range), range)) return yield* this.#countEach(range, revision);
    const visits = this.#visitsPerStep;
    for (let from = since; from < end && revision >= this.compactRevision; from += visits) {
      count -= this.#growth(range, from, Math.min(end, from + visits));
      if (from + visits < end) yield;
    }
    return count;
  }

  /**
   * The key at which a read of a past revision should yield, or null if it can read the range in one step. Even a read
   * with few results can be long, because it also visits the keys that did not exist at that revision.
   */
  pauseAt(range: ReadRange, revision: number): Uint8Array | null {
    if (isOneKey(range) || this.#isNewest(revision)) return null;
    const cursor = new KeyCursor(this.#treeOf(range), range.start);
    let number = cursor.next();
    for (let visits = this.#visitsPerStep; visits > 0 && number !== 0; visits--) number = cursor.next();
    return number !== 0 && this.#isBeforeEnd(number, range) ? this.#versions.key(this.#versions.newest(number)) : null;
  }

  /** How many of synod's own keys, such as those of locks, a `dataOnly` range hides after the latest write. */
  countLeftOut(range: DataRange): number {
    return range.dataOnly && !isOneKey(range) ? countIn(this.#ownKeys, range) : 0;
  }

  #treeOf({ leasedOnly }: ReadRange): KeyTree {
    return leasedOnly ? this.#leased : this.#tree;
  }

  /** Whether a read returns the version at address `at`: it must exist (not 0), and with `leasedOnly` have a lease. */
  #shows({ leasedOnly }: ReadRange, at: number): boolean {
    return leasedOnly ? this.#versions.isLeased(at) : at !== 0;
  }

  #countNewest(range: ReadRange): number {
    return countIn(this.#treeOf(range), range) - this.countLeftOut(range);
  }

  *#countEach({ start, end, dataOnly, leasedOnly }: ReadRange, revision: number): Steps<number> {
    for (let count = 0; ; yield) {
      const pause = this.pauseAt({ start, end, leasedOnly }, revision);
      for (const at of this.#addresses({ start, end: pause ?? end, leasedOnly }, revision))
        if (!dataOnly || !this.#versions.hasOwnKey(at)) count += 1;
      if (pause === null) return count;
      start = pause;
    }
  }

  /**
   * The keys of a range at a revision, in byte order. The caller may pause and write to the store while iterating, but
   * must not compact `revision` until the iteration ends.
   */
  *keys(range: KeyRange, revision = this.#revision): Generator<Uint8Array, void, undefined> {
    if (isOneKey(range)) {
      if (this.#find(range.start, revision) !== 0) yield range.start;
      return;
    }
    const cursor = new KeyCursor(this.#tree, range.start);
    for (let number = cursor.next(); number !== 0 && this.#isBeforeEnd(number, range); number = cursor.next()) {
      const at = this.#existingAt(number, revision);
      if (at === 0) continue;
      const key = this.#versions.key(at);
      yield key;
      cursor.continueAfter(key);
    }
  }

  /** Sets a key's value and lease. The key and the value are copied. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): { createRevision: number; version: number } {
    assert(key.length > 0, "a key has at least one byte");
    const versions = this.#versions;
    const revision = this.#revision + 1;
    const hash = hashOf(key);
    const number = this.#numberOf(key, hash) || this.#addKey(key, hash);
    const before = this.#existing(number);
    const createRevision = before === 0 ? revision : versions.createRevision(before);
    const version = before === 0 ? 1 : versions.version(before) + 1;
    const position = this.#history.end;
    this.#write({ number, key, value, revision, createRevision, version, lease, stamp: this.stamp, position }, before);
    this.#writing = true;
    return { createRevision, version };
  }

  /** Deletes a key. Returns false if it does not exist. */
  delete(key: Uint8Array): boolean {
    const revision = this.#revision + 1;
    const before = this.#find(key, revision);
    if (before === 0) return false;
    const number = this.#versions.keyNumber(before);
    const { stamp } = this;
    const position = this.#history.end;
    this.#write(
      { number, key, value: null, revision, createRevision: 0, version: 0, lease: NO_LEASE, stamp, position },
      before,
    );
    this.#writing = true;
    return true;
  }

  /** Replays a change from another store, keeping its original revisions and version. It is visible immediately. */
  replay({ key, revision, record }: KeyVersion): void {
    assert(!this.#writing && revision >= this.#revision, "changes are replayed in order");
    const number = this.#numberOf(key) || this.#addKey(key, hashOf(key));
    const before = this.#existing(number);
    assert(record !== null || before !== 0, "only a key that exists is deleted");
    const { value = null, createRevision = 0, version = 0, lease = NO_LEASE } = record ?? {};
    this.#write({ number, key, value, revision, createRevision, version, lease, position: this.#history.end }, before);
    this.#size = this.#tree.existing;
    this.#revision = revision;
  }

  /**
   * Commits the pending writes and makes them visible. Returns the new revision, or the old one if nothing was written.
   */
  commit(): number {
    if (!this.#writing) return this.#revision;
    this.#writing = false;
    this.#size = this.#tree.existing;
    this.#revision += 1;
    return this.#revision;
  }

  /**
   * The changes from revision `from` to the current one, in execution order. `from` is at least `heldRevision`. Skips
   * the first `skip` changes. The caller must consume them all before it calls `reclaim`.
   */
  *changes(from: number, skip = 0): Generator<Change, void, undefined> {
    assert(from >= this.#history.heldRevision, "compacted changes are gone");
    const versions = this.#versions;
    const end = this.#history.since(this.#revision + 1);
    for (let position = this.#history.since(from) + skip; position < end; position++) {
      const at = this.#history.versionAt(position);
      const previous = versions.previous(at);
      yield {
        key: versions.key(at),
        revision: versions.revision(at),
        record: this.#recordOrNull(at),
        previous:
          previous === 0 || versions.version(previous) === FORGOTTEN.version ? null : this.#recordOrNull(previous),
        deletion: versions.isDeletion(at) ? versions.stamp(at) : undefined,
      };
    }
  }

  /**
   * Discards the history before `revision`, which must not exceed the current revision. Returns immediately; `reclaim`
   * frees the memory later. The changes at `revision` itself are kept, along with the records they replaced.
   */
  compact(revision: number): void {
    assert(revision <= this.#revision, "only the past is compacted");
    this.#history.compact(revision);
  }

  /**
   * Frees memory in at most `maxSteps` steps, each of which removes or moves one version. Returns whether there is more
   * to do.
   */
  reclaim(maxSteps: number): boolean {
    for (let step = 0; step < maxSteps; step++) if (!this.#history.reclaimOne()) return false;
    return true;
  }

  /** A copy of the store at `revision`, in O(log n). Release it after use. */
  freeze(): FrozenStore {
    return new FrozenStore(this.#size, this.#revision, this.#versions, this.#tree, this.#history);
  }

  /** Jumps to a higher revision and discards the history before it. */
  restartAt(revision: number): void {
    assert(!this.#writing && revision >= this.#revision, "revisions only grow");
    this.#revision = revision;
    this.#history.compact(revision);
  }

  /** Reads the output of the frozen store's `writeCounters`. */
  readCounters(reader: ByteReader): void {
    this.#revision = reader.u53();
    this.#history.compact(reader.u53());
    this.#expectedChanges = reader.u53();
    if (this.compactRevision > this.#revision) throw new DecodeError("the store was compacted in the future");
  }

  readRecord(reader: ByteReader): void {
    this.#block ??= new VersionBlock(this.#versions.slabWords);
    this.#block.fill(reader);
    while (this.#block.length > 0) {
      const at = this.#versions.unpack(this.#block);
      const place = this.#versions.position(at);
      if (place > this.#expectedChanges || (place > 0 && this.#history.has(place - 1)))
        throw new DecodeError("a change of the store has a wrong position");
      if (place > 0) this.#restoredChanges += 1;
      this.#restore(at, place === 0 ? null : place - 1);
    }
  }

  finishRestore(): void {
    if (this.#restoredChanges !== this.#expectedChanges) throw new DecodeError("changes are missing from the store");
    this.#size = this.#tree.existing;
    this.#block = null;
  }

  /** Adds the next version of a snapshot to its key. `position` is null if its change was compacted. */
  #restore(at: number, position: number | null): void {
    const versions = this.#versions;
    const order = this.#restored === 0 ? -1 : versions.compareVersions(versions.newest(this.#restored), at);
    if (order > 0) throw new DecodeError("the keys of the store are not sorted");
    const before = order < 0 ? 0 : this.#existing(this.#restored);
    const exists = !versions.isDeletion(at);
    const isNew = order < 0;
    if (versions.revision(at) > this.#revision || (!exists && before === 0) || (!isNew && !versions.isDetailed(at)))
      throw new DecodeError("the store has an impossible version");

    if (isNew) this.#restored = versions.addKey();
    const id = versions.attach(at, this.#restored, position ?? 0);
    const changesCount = exists !== (before !== 0);
    if (isNew) this.#tree.append(this.#restored);
    else if (changesCount) this.#tree.setExisting(versions.key(at), exists);
    if (position !== null) this.#history.add(position, id, changesCount);
    this.#account(before, at, exists);
    this.#size = this.#tree.existing;
  }

  /** Adds a version. `before` is the address of the key's previous record, or 0. */
  #write(version: NewVersion, before: number): void {
    const versions = this.#versions;
    const exists = version.value !== null;
    const changesCount = exists !== (before !== 0);
    if (changesCount && versions.newest(version.number) !== 0) this.#tree.setExisting(version.key, exists);
    const id = versions.add(version);
    this.#history.add(version.position, id, changesCount);
    this.#account(before, versions.address(id), exists);
  }

  #account(before: number, at: number, exists: boolean): void {
    if (before !== 0) this.#currentBytes -= this.#versions.size(before);
    if (exists) this.#currentBytes += this.#versions.size(at);
    if (this.#versions.isLeased(at) !== this.#versions.isLeased(before)) this.#indexLease(at);
    if (exists === (before !== 0)) return;
    const keyBytes = this.#versions.keyLength(at);
    this.#keyBytes += exists ? keyBytes : -keyBytes;
    if (keyBytes > this.#longestKey) this.#longestKey = keyBytes;
    if (this.#versions.hasOwnKey(at)) this.#indexOwnKey(at, exists);
  }

  #indexLease(at: number): void {
    const key = this.#versions.key(at);
    if (this.#leased.find(key) === 0) this.#leased.insert(key, this.#versions.keyNumber(at));
    else this.#leased.setExisting(key, this.#versions.isLeased(at));
  }

  #indexOwnKey(at: number, exists: boolean): void {
    const key = this.#versions.key(at);
    if (exists) {
      this.#ownKeys.find(key);
      this.#ownKeys.insert(key, this.#versions.keyNumber(at));
    } else {
      this.#ownKeys.setExisting(key, false);
      this.#ownKeys.remove(key);
    }
  }

  /** The number of a key that exists or has history; otherwise 0. */
  #numberOf(key: Uint8Array, hash = hashOf(key)): number {
    const hinted = this.#hints.find(hash, key);
    if (hinted !== 0) return hinted;
    const number = this.#tree.find(key);
    if (number !== 0) this.#hints.add(hash, number, this.#tree.existing);
    return number;
  }

  /** Adds a key right after a failed lookup in the tree. */
  #addKey(key: Uint8Array, hash: number): number {
    const number = this.#versions.addKey();
    this.#tree.insert(key, number);
    this.#hints.add(hash, number, this.#tree.existing);
    return number;
  }

  /** The address of a key's record at a revision; 0 if the key does not exist then. */
  #find(key: Uint8Array, revision: number): number {
    const number = this.#numberOf(key);
    return number === 0 ? 0 : this.#existingAt(number, revision);
  }

  /** The address of a key's record after the latest write; 0 if the key does not exist. */
  #existing(number: number): number {
    const at = this.#versions.newest(number);
    return at === 0 || this.#versions.isDeletion(at) ? 0 : at;
  }

  #existingAt(number: number, revision: number): number {
    const at = this.#versions.at(number, revision);
    return at === 0 || this.#versions.isDeletion(at) ? 0 : at;
  }

  #recordOrNull(at: number): KeyRecord | null {
    return this.#versions.isDeletion(at) ? null : this.#versions.record(at);
  }

  /** Whether there are no changes after this revision, so that the tree knows which keys exist. */
  #isNewest(revision: number): boolean {
    return revision > this.#revision || (revision === this.#revision && !this.#writing);
  }

  /** The addresses of the records in a range, in key order. The store must not change during iteration. */
  *#addresses(range: ReadRange, revision: number): Generator<number, void, undefined> {
    if (isOneKey(range)) {
      const at = this.#find(range.start, revision);
      if (this.#shows(range, at)) yield at;
      return;
    }
    const cursor = new KeyCursor(this.#treeOf(range), range.start);
    const existing = this.#isNewest(revision);
    while (true) {
      const number = existing ? cursor.nextExisting() : cursor.next();
      if (number === 0 || !this.#isBeforeEnd(number, range)) return;
      const at = this.#existingAt(number, revision);
      if (this.#shows(range, at)) yield at;
    }
  }

  #isBeforeEnd(number: number, range: KeyRange): boolean {
    return isToTheEnd(range) || this.#versions.compareKey(number, range.end, 0) < 0;
  }

  /** The net number of keys that the changes between two positions added to the range. */
  #growth(range: ReadRange, since: number, end: number): number {
    const versions = this.#versions;
    let growth = 0;
    for (let position = since; position < end; position++) {
      if (!range.leasedOnly && !this.#history.changesCount(position)) continue;
      const at = this.#history.versionAt(position);
      const key = versions.key(at);
      if (!includesKey(range, key) || leavesOut(range, key)) continue;
      if (range.leasedOnly) growth += Number(versions.isLeased(at)) - Number(versions.isLeased(versions.previous(at)));
      else growth += versions.isDeletion(at) ? -1 : 1;
    }
    return growth;
  }
}

function countIn(tree: KeyTree, range: KeyRange): number {
  const end = isToTheEnd(range) ? tree.existing : tree.rank(range.end);
  return Math.max(0, end - tree.rank(range.start));
}
