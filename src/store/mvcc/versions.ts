import { assert } from "../../base/codec/assert.ts";
import { isOwnKey, suffixEndsAt } from "../own-keys.ts";
import { type KeyRecord, type LeaseId, NO_LEASE, type RangeItem, type Stamp } from "../records.ts";
import { Authors } from "./authors.ts";
import { Column } from "./column.ts";
import { headOf, type KeyNames } from "./key-tree.ts";
import { NumberPool } from "./number-pool.ts";
import { Slabs } from "./slabs.ts";
import type { VersionBlock } from "./version-block.ts";
import {
  checkedLength,
  CREATE_REVISION,
  DELETED,
  DETAILED,
  DETAILS,
  FLAGS,
  flagsOf,
  HEADER,
  HIGH_BITS,
  ID,
  KEPT,
  KEY,
  keyBytesOf,
  SKIP_POINTER,
  LEASED,
  lengthOf,
  NEXT,
  POSITION,
  PREVIOUS,
  REVISION,
  tailOf,
  SIZES,
  sizesOf,
  STAMP_WORDS,
  STAMPED,
  valueBytesOf,
  VERSION,
  WORD,
} from "./version-layout.ts";

/**
 * One in this many versions is a skip target, on average. All versions after it, up to the next one, have a skip
 * pointer to it, so that a search need not visit each version of a key that changes all the time.
 */
const SKIP_EVERY = 512;

const NO_VALUE = new Uint8Array(0);

export interface VersionsOptions {
  /** The size of shared slabs in words of 4 bytes: a power of two. */
  readonly slabWords?: number | undefined;
  /** One in this many versions is a skip target. */
  readonly skipEvery?: number | undefined;
}

export interface NewVersion {
  /** The number that identifies the version's key, from `addKey`. */
  readonly number: number;
  readonly key: Uint8Array;
  /** Null if the key is deleted. */
  readonly value: Uint8Array | null;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly stamp?: Stamp | undefined;
  /** The position of the change in the log. */
  readonly position: number;
}

/**
 * The versions of all keys. Each key has a number; its versions form a list from the newest to the oldest. A version
 * keeps its id for life, but its address can change: `moveOne` invalidates all addresses. Id 0 and address 0 mean
 * none.
 */
export class Versions implements KeyNames {
  readonly #slabs: Slabs;
  readonly #skipBound: number;
  readonly #shift: number;
  readonly #mask: number;
  readonly #authors = new Authors();
  readonly #ids = new NumberPool();
  readonly #numbers = new NumberPool();
  /** The address of each version, indexed by id. */
  readonly #addresses = new Column();
  /** The address of the newest version of each key, by the key's number. */
  readonly #newest = new Column();
  /** The slab being emptied, and the progress so far. It is tracked by its words, because slab numbers are reused. */
  #emptying: Uint32Array | null = null;
  #emptied = 0;

  constructor({ slabWords, skipEvery = SKIP_EVERY }: VersionsOptions = {}) {
    this.#skipBound = WORD / skipEvery;
    this.#slabs = new Slabs(slabWords);
    this.#shift = this.#slabs.shift;
    this.#mask = this.#slabs.slabWords - 1;
    this.#addresses.set(0, 0);
    this.#newest.set(0, 0);
  }

  /** All memory that versions take, including unused space. */
  get allocatedBytes(): number {
    return this.#slabs.allocatedBytes + this.#addresses.bytes + this.#newest.bytes;
  }

  /** The memory of the versions that were not removed. */
  get bytes(): number {
    return this.#slabs.heldBytes;
  }

  /** The memory of the authors' names, which are on the JavaScript heap. */
  get authorBytes(): number {
    return this.#authors.bytes;
  }

  /** The size of a slab, in words. */
  get slabWords(): number {
    return this.#slabs.slabWords;
  }

  address(id: number): number {
    return this.#addresses.get(id);
  }

  newest(number: number): number {
    return this.#newest.get(number);
  }

  id(at: number): number {
    return this.#word(at, ID);
  }

  keyNumber(at: number): number {
    return this.#word(at, KEY);
  }

  previous(at: number): number {
    return this.#addresses.get(this.#previousId(at));
  }

  next(at: number): number {
    return this.#addresses.get(this.#word(at, NEXT));
  }

  /** The low 32 bits of the position in the log. */
  position(at: number): number {
    return this.#word(at, POSITION);
  }

  revision(at: number): number {
    const words = this.#slabs.words[at >>> this.#shift] as Uint32Array;
    const start = (at & this.#mask) + REVISION;
    return ((words[start + 1] as number) & HIGH_BITS) * WORD + (words[start] as number);
  }

  isDeletion(at: number): boolean {
    return (this.#word(at, FLAGS) & DELETED) !== 0;
  }

  isKept(at: number): boolean {
    return (this.#word(at, FLAGS) & KEPT) !== 0;
  }

  markKept(at: number, kept: boolean): void {
    const flags = this.#word(at, FLAGS);
    this.#setWord(at, FLAGS, kept ? flags | KEPT : flags & ~KEPT);
  }

  /**
   * Whether the create revision and version number are stored explicitly, as they are if the key had an older version.
   */
  isDetailed(at: number): boolean {
    return (this.#word(at, FLAGS) & DETAILED) !== 0;
  }

  createRevision(at: number): number {
    return this.isDetailed(at) ? this.#detail(at, CREATE_REVISION) : this.revision(at);
  }

  version(at: number): number {
    return this.isDetailed(at) ? this.#detail(at, VERSION) : 1;
  }

  /** Whether the version at this address has a lease. False for the address 0, and for a deletion. */
  isLeased(at: number): boolean {
    return at !== 0 && (this.#word(at, FLAGS) & LEASED) !== 0;
  }

  lease(at: number): LeaseId {
    if (!this.isLeased(at)) return NO_LEASE;
    const start = this.#tail(at) + (this.isDetailed(at) ? DETAILS : 0);
    return BigInt.asIntN(64, (BigInt(this.#word(at, start + 1)) << 32n) | BigInt(this.#word(at, start)));
  }

  timeMs(at: number): number | undefined {
    return this.#timeAt(at, this.#stampStart(at));
  }

  author(at: number): string | undefined {
    return this.#authors.name(this.#authorAt(at, this.#stampStart(at)));
  }

  stamp(at: number): Stamp | undefined {
    const timeMs = this.timeMs(at);
    return timeMs === undefined ? undefined : { timeMs, author: this.author(at) };
  }

  keyOf(number: number): Uint8Array {
    return this.key(this.#newest.get(number));
  }

  /** A view of the key's bytes, which never change. */
  key(at: number): Uint8Array {
    const start = ((at & this.#mask) + HEADER) * 4;
    return this.#bytes(at).subarray(start, start + this.keyLength(at));
  }

  /** Whether the key is one of synod's own. This runs for every new key, so it allocates no view for ordinary keys. */
  hasOwnKey(at: number): boolean {
    const end = ((at & this.#mask) + HEADER) * 4 + this.keyLength(at);
    return suffixEndsAt(this.#bytes(at), end) && isOwnKey(this.key(at));
  }

  keyLength(at: number): number {
    const words = this.#slabs.words[at >>> this.#shift] as Uint32Array;
    const start = at & this.#mask;
    return keyBytesOf(words[start + SIZES] as number, words[start + FLAGS] as number);
  }

  /** A view of the value's bytes, which never change. */
  value(at: number): Uint8Array {
    const start = ((at & this.#mask) + HEADER) * 4 + this.keyLength(at);
    return this.#bytes(at).subarray(start, start + valueBytesOf(this.#word(at, SIZES)));
  }

  record(at: number): KeyRecord {
    const stamp = this.#stampStart(at);
    return {
      value: this.value(at),
      createRevision: this.createRevision(at),
      modRevision: this.revision(at),
      version: this.version(at),
      lease: this.lease(at),
      timeMs: this.#timeAt(at, stamp),
      author: this.#authors.name(this.#authorAt(at, stamp)),
    };
  }

  /** The record with its key. The value is empty unless requested. */
  item(at: number, withValue: boolean): RangeItem {
    const stamp = this.#stampStart(at);
    return {
      key: this.key(at),
      value: withValue ? this.value(at) : NO_VALUE,
      createRevision: this.createRevision(at),
      modRevision: this.revision(at),
      version: this.version(at),
      lease: this.lease(at),
      timeMs: this.#timeAt(at, stamp),
      author: this.#authors.name(this.#authorAt(at, stamp)),
    };
  }

  /** The size of a version, in bytes. */
  size(at: number): number {
    return this.#length(at) * 4;
  }

  /** Compares the key identified by `number` with `key`. Their first `from` bytes are known to be equal. */
  compareKey(number: number, key: Uint8Array, from: number): number {
    const at = this.#newest.get(number);
    const bytes = this.#bytes(at);
    const start = ((at & this.#mask) + HEADER) * 4;
    const length = this.keyLength(at);
    const common = Math.min(length, key.length);
    for (let index = from; index < common; index++) {
      const difference = (bytes[start + index] as number) - (key[index] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** The four bytes of a key at offset `skip`, as a big-endian number. Missing bytes count as 0. */
  headOf(number: number, skip: number): number {
    const at = this.#newest.get(number);
    const start = ((at & this.#mask) + HEADER) * 4;
    return headOf(this.#bytes(at), start + skip, start + this.keyLength(at));
  }

  /** Compares the keys of two versions. */
  compareVersions(left: number, right: number): number {
    const leftLength = this.keyLength(left);
    const rightLength = this.keyLength(right);
    const common = Math.min(leftLength, rightLength);
    // Compare whole words first: keys are word-aligned, and neighboring keys share most of their words.
    let words = 0;
    while (words * 4 + 4 <= common && this.#word(left, HEADER + words) === this.#word(right, HEADER + words))
      words += 1;
    const [leftBytes, rightBytes] = [this.#bytes(left), this.#bytes(right)];
    const leftStart = ((left & this.#mask) + HEADER) * 4;
    const rightStart = ((right & this.#mask) + HEADER) * 4;
    for (let index = words * 4; index < common; index++) {
      const difference = (leftBytes[leftStart + index] as number) - (rightBytes[rightStart + index] as number);
      if (difference !== 0) return difference;
    }
    return leftLength - rightLength;
  }

  /** Whether the key with this number is `key`. The number may belong to a removed key. */
  isKey(number: number, key: Uint8Array): boolean {
    const at = this.#newest.get(number);
    const length = key.length;
    if (this.keyLength(at) !== length) return false;
    const bytes = this.#bytes(at);
    const start = ((at & this.#mask) + HEADER) * 4;
    for (let index = 0; index < length; index++) if (bytes[start + index] !== key[index]) return false;
    return true;
  }

  /** The address of the newest version of a key at `revision`; 0 if there is none. */
  at(number: number, revision: number): number {
    let at = this.#newest.get(number);
    while (at !== 0 && this.revision(at) > revision) {
      const skipTarget = this.#skipTarget(at);
      at = skipTarget !== 0 && this.revision(skipTarget) > revision ? skipTarget : this.previous(at);
    }
    return at;
  }

  /** The address of the oldest version of a key. */
  oldest(number: number): number {
    let at = this.#newest.get(number);
    for (let previous = at; previous !== 0; previous = this.#skipTarget(at) || this.previous(at)) at = previous;
    return at;
  }

  /** Allocates a number for a new key. The number is released when the key's last version is removed. */
  addKey(): number {
    const number = this.#numbers.take();
    this.#newest.set(number, 0);
    return number;
  }

  /** Adds the newest version of a key, with copies of key and value, and returns its id. */
  add(version: NewVersion): number {
    const at = this.place(version, this.#newest.get(version.number) !== 0);
    return this.attach(at, version.number, version.position);
  }

  /**
   * Writes a version, with copies of key and value, and returns its address. It belongs to no key until `attach`.
   * `isRewritten` tells whether that key has an older version.
   */
  place(version: Omit<NewVersion, "number" | "position">, isRewritten = false): number {
    const { key, value, revision, stamp } = version;
    const isDetailed = isRewritten || version.version !== 1 || version.createRevision !== revision;
    const sizes = sizesOf(key.length, value === null ? 0 : value.length);
    const flags = flagsOf(key.length) | (value === null ? DELETED : 0) | (stamp === undefined ? 0 : STAMPED);
    const tail = tailOf(sizes, flags);
    const leaseStart = tail + (isDetailed ? DETAILS : 0);
    const stampStart = leaseStart + (version.lease === NO_LEASE ? 0 : 2);
    const at = this.#slabs.allocate(stampStart + (stamp === undefined ? 0 : STAMP_WORDS));

    const words = this.#slabs.words[at >>> this.#shift] as Uint32Array;
    const start = at & this.#mask;
    words[start + REVISION] = revision;
    words[start + FLAGS] = (revision / WORD) | flags;
    words[start + SIZES] = sizes;
    const bytes = this.#bytes(at);
    copy(key, bytes, (start + HEADER) * 4);
    if (value !== null) copy(value, bytes, (start + HEADER) * 4 + key.length);
    if (isDetailed) this.#addDetails(at, tail, version);
    if (version.lease !== NO_LEASE) this.#addLease(at, leaseStart, version.lease);
    if (stamp !== undefined) this.#addStamp(at, stampStart, stamp);
    return at;
  }

  /** Makes a new version the newest one of a key, and returns its id. */
  attach(at: number, number: number, position: number): number {
    const id = this.#ids.take();
    this.#setWord(at, ID, id);
    this.#setWord(at, KEY, number);
    this.#setWord(at, POSITION, position);
    this.#addresses.set(id, at);
    const older = this.#newest.get(number);
    if (older !== 0) this.#link(older, at);
    this.#newest.set(number, at);
    return id;
  }

  /** Appends a copy of a version to `block`. `place` is its index among the changes (see `VersionBlock`). */
  pack(at: number, place: number, block: VersionBlock): void {
    const length = this.#length(at) - POSITION;
    const start = block.extend(length);
    const { words } = block;
    copyWords(this.#slabs.words[at >>> this.#shift] as Uint32Array, (at & this.#mask) + POSITION, words, start, length);
    const fields = start - POSITION;
    words[fields + POSITION] = place;
    words[fields + FLAGS] = (words[fields + FLAGS] as number) & ~KEPT;
    if (this.isDetailed(at)) {
      const details = fields + this.#tail(at);
      words[details + PREVIOUS] = 0;
      words[details + SKIP_POINTER] = 0;
    }
    if (((words[fields + FLAGS] as number) & STAMPED) !== 0)
      block.writeAuthor(this.#authors.name(words[block.end - 1] as number));
  }

  /**
   * Takes the first version out of `block` and returns its address. It belongs to no key until `attach`. Until then
   * `position` returns its index among the changes. Throws `DecodeError`.
   */
  unpack(block: VersionBlock): number {
    const { words, start, end } = block;
    const length = checkedLength(words, start, end);
    const at = this.#slabs.allocate(length + POSITION);
    copyWords(words, start, this.#slabs.words[at >>> this.#shift] as Uint32Array, (at & this.#mask) + POSITION, length);
    block.start += length;
    if (this.#stampStart(at) !== 0) this.#setWord(at, POSITION + length - 1, this.#authors.use(block.readAuthor()));
    return at;
  }

  /** Removes a version. The versions before and after it become neighbors. */
  remove(at: number): void {
    const next = this.next(at);
    const previous = this.previous(at);
    if (next !== 0) this.#setWord(next, this.#tail(next) + PREVIOUS, this.#previousId(at));
    else {
      this.#newest.set(this.keyNumber(at), previous);
      if (previous === 0) this.#numbers.giveBack(this.keyNumber(at));
    }
    if (previous !== 0) this.#setWord(previous, NEXT, this.#word(at, NEXT));
    const id = this.#word(at, ID);
    const length = this.#length(at);
    this.#authors.release(this.#authorAt(at, this.#stampStart(at)));
    this.#setWord(at, ID, 0);
    this.#addresses.set(id, 0);
    this.#ids.giveBack(id);
    this.#slabs.release(at, length);
  }

  /**
   * Moves one version out of a sparse slab. Returns false if there is none. Views of a version that moved stay valid.
   */
  moveOne(): boolean {
    const slab = this.#slabs.slabToEmpty;
    if (slab === 0) return false;
    const words = this.#slabs.words[slab] as Uint32Array;
    if (words !== this.#emptying) this.#emptied = 0;
    this.#emptying = words;
    while (true) {
      assert(this.#emptied < this.#slabs.usedIn(slab), "a slab that is in use holds a version");
      const at = ((slab << this.#shift) | this.#emptied) >>> 0;
      const length = this.#length(at);
      this.#emptied += length;
      if (this.#word(at, ID) === 0) continue;
      this.#move(at, length);
      return true;
    }
  }

  #move(from: number, length: number): void {
    const to = this.#slabs.allocate(length);
    const start = from & this.#mask;
    const source = (this.#slabs.words[from >>> this.#shift] as Uint32Array).subarray(start, start + length);
    (this.#slabs.words[to >>> this.#shift] as Uint32Array).set(source, to & this.#mask);
    this.#addresses.set(this.#word(to, ID), to);
    if (this.#word(to, NEXT) === 0) this.#newest.set(this.#word(to, KEY), to);
    this.#setWord(from, ID, 0);
    this.#slabs.release(from, length);
  }

  #addDetails(at: number, tail: number, { createRevision, version }: Omit<NewVersion, "number" | "position">): void {
    this.#setWord(at, FLAGS, this.#word(at, FLAGS) | DETAILED);
    this.#setWord(at, tail + CREATE_REVISION, createRevision);
    this.#setWord(at, tail + CREATE_REVISION + 1, createRevision / WORD);
    this.#setWord(at, tail + VERSION, version);
    this.#setWord(at, tail + VERSION + 1, version / WORD);
  }

  #addLease(at: number, start: number, lease: LeaseId): void {
    this.#setWord(at, FLAGS, this.#word(at, FLAGS) | LEASED);
    this.#setWord(at, start, Number(lease & 0xffffffffn));
    this.#setWord(at, start + 1, Number((lease >> 32n) & 0xffffffffn));
  }

  #addStamp(at: number, start: number, { timeMs = 0, author }: Stamp): void {
    const words = this.#slabs.words[at >>> this.#shift] as Uint32Array;
    const first = (at & this.#mask) + start;
    words[first] = timeMs;
    words[first + 1] = timeMs / WORD;
    words[first + 2] = this.#authors.use(author);
  }

  /** Where the time and the author of a version begin; 0 if it has none. */
  #stampStart(at: number): number {
    return (this.#word(at, FLAGS) & STAMPED) === 0 ? 0 : this.#length(at) - STAMP_WORDS;
  }

  #timeAt(at: number, stamp: number): number | undefined {
    return stamp === 0 ? undefined : this.#word(at, stamp + 1) * WORD + this.#word(at, stamp);
  }

  #authorAt(at: number, stamp: number): number {
    return stamp === 0 ? 0 : this.#word(at, stamp + 2);
  }

  /** Links the newest version, which has the `DETAILED` flag, to its predecessor. */
  #link(older: number, at: number): void {
    const id = this.#word(older, ID);
    this.#setWord(older, NEXT, this.#word(at, ID));
    this.#setWord(at, this.#tail(at) + PREVIOUS, id);
    const skipTarget = this.#isSkipTarget(this.#word(older, POSITION)) ? id : this.#skipPointer(older);
    this.#setWord(at, this.#tail(at) + SKIP_POINTER, skipTarget);
  }

  /**
   * Whether the version at this position becomes a target of skip pointers (see `SKIP_EVERY`). Hashing the position
   * makes the choice deterministic, but unaffected by regular write patterns.
   */
  #isSkipTarget(position: number): boolean {
    return Math.imul(position, 0x9e3779b1) >>> 0 < this.#skipBound;
  }

  #previousId(at: number): number {
    return this.isDetailed(at) ? this.#word(at, this.#tail(at) + PREVIOUS) : 0;
  }

  #skipPointer(at: number): number {
    return this.isDetailed(at) ? this.#word(at, this.#tail(at) + SKIP_POINTER) : 0;
  }

  /**
   * The last skip target before a version; 0 if it was removed. The skip target's id may have been reused, so it counts
   * only if it refers to an older version of the same key.
   */
  #skipTarget(at: number): number {
    const skipTarget = this.#addresses.get(this.#skipPointer(at));
    if (skipTarget === 0 || this.#word(skipTarget, KEY) !== this.#word(at, KEY)) return 0;
    return this.revision(skipTarget) < this.revision(at) ? skipTarget : 0;
  }

  #detail(at: number, field: number): number {
    const start = this.#tail(at) + field;
    return this.#word(at, start + 1) * WORD + this.#word(at, start);
  }

  /** The first word after the bytes of the key and the value. */
  #tail(at: number): number {
    return tailOf(this.#word(at, SIZES), this.#word(at, FLAGS));
  }

  #length(at: number): number {
    return lengthOf(this.#tail(at), this.#word(at, FLAGS));
  }

  #word(at: number, field: number): number {
    return (this.#slabs.words[at >>> this.#shift] as Uint32Array)[(at & this.#mask) + field] as number;
  }

  #setWord(at: number, field: number, value: number): void {
    (this.#slabs.words[at >>> this.#shift] as Uint32Array)[(at & this.#mask) + field] = value;
  }

  #bytes(at: number): Uint8Array {
    return this.#slabs.bytes[at >>> this.#shift] as Uint8Array;
  }
}

/** Copies `from` into `to` at `start`. For the common short keys and values, a loop is faster than `set`. */
function copy(from: Uint8Array, to: Uint8Array, start: number): void {
  if (from.length > 32) to.set(from, start);
  else for (let at = 0; at < from.length; at++) to[start + at] = from[at] as number;
}

/** Like `copy`, but for words. */
function copyWords(from: Uint32Array, start: number, to: Uint32Array, toStart: number, length: number): void {
  if (length > 128) to.set(from.subarray(start, start + length), toStart);
  else for (let at = 0; at < length; at++) to[toStart + at] = from[start + at] as number;
}
