import { assert } from "../../base/codec/assert.ts";

/** The size of a slab: 64 KiB. It is small, because a view of one value keeps its whole slab in memory. */
const SLAB_WORDS = 16 * 1024;
/** Items larger than a quarter of a slab get their own slab. */
const SHARED_PART = 4;
/** Slabs are emptied while unused memory exceeds a quarter of the memory in use. */
const MAX_UNUSED_PART = 4;
/** The number of zero words at address 0. */
const ZEROS = 16;
const ADDRESSES = 2 ** 32;
/**
 * A large item gets a shorter slab of its own only while less than a quarter of the address space is in use, because a
 * short slab uses up as many addresses as a full one. So the store can hold 13 GiB of items of any size.
 */
const SHORT_SLABS_PART = 4;
const NOTHING = new Uint32Array(0);
const NO_BYTES = new Uint8Array(0);

/**
 * Memory for many small items, in slabs that are filled once from front to back. An item is never overwritten, so views
 * of it stay valid. The owner of the items moves them out of sparse slabs.
 *
 * An address counts 32-bit words, and each slab starts at a multiple of `slabWords`. That gives 16 GiB of addresses.
 * Only the start of an item needs an address, so a slab may be longer than `slabWords`. Address 0 belongs to no item;
 * reading there gives zeros.
 */
export class Slabs {
  readonly slabWords: number;
  /** Shifting an address right by this many bits gives the slab number. */
  readonly shift: number;
  /** The words of each slab, and the same memory as bytes. */
  readonly words: Uint32Array[] = [];
  readonly bytes: Uint8Array[] = [];
  readonly #used: number[] = [];
  readonly #held: number[] = [];
  /** Numbers of slabs that were freed. */
  readonly #free: number[] = [];
  /** Filled slabs that are now less than three quarters in use. */
  readonly #thin = new Set<number>();
  readonly #maxSlabs: number;
  #current = 0;
  #allocatedWords = 0;
  #heldWords = 0;

  /** `slabWords` and `addresses` must be powers of two. */
  constructor(slabWords = SLAB_WORDS, addresses = ADDRESSES) {
    this.#maxSlabs = addresses / slabWords;
    this.slabWords = slabWords;
    this.shift = Math.log2(slabWords);
    assert(Number.isInteger(this.shift), "the size of a slab is a power of two");
    // Slab 0 counts as full, so that the first item allocates a new slab.
    this.#add(ZEROS);
    this.#used[0] = slabWords;
  }

  get allocatedBytes(): number {
    return this.#allocatedWords * 4;
  }

  /** The memory of all items that were not released. */
  get heldBytes(): number {
    return this.#heldWords * 4;
  }

  /** Allocates `length` zeroed words and returns their address. */
  allocate(length: number): number {
    const mayBeShort = (this.words.length - this.#free.length) * SHORT_SLABS_PART < this.#maxSlabs;
    const isAlone = length >= this.slabWords || (mayBeShort && this.#isLarge(length));
    const slab = isAlone ? this.#add(length) : this.#withRoomFor(length);
    const offset = this.#used[slab] as number;
    this.#used[slab] = offset + length;
    this.#held[slab] = (this.#held[slab] as number) + length;
    this.#heldWords += length;
    return ((slab << this.shift) | offset) >>> 0;
  }

  /** Releases the words of an item. Their memory is free once nothing else in the slab is in use. */
  release(address: number, length: number): void {
    const slab = address >>> this.shift;
    const held = (this.#held[slab] as number) - length;
    this.#held[slab] = held;
    this.#heldWords -= length;
    if (slab !== this.#current) this.#checkUse(slab);
  }

  /**
   * The slab whose items should be moved out to free its memory; 0 if the gain would be too small. Picks the slab that
   * has been sparse the longest, because many slabs soon become empty on their own.
   */
  get slabToEmpty(): number {
    const isWorthIt = (this.#allocatedWords - this.#heldWords) * MAX_UNUSED_PART > this.#heldWords;
    if (isWorthIt) for (const slab of this.#thin) return slab;
    return 0;
  }

  usedIn(slab: number): number {
    return this.#used[slab] as number;
  }

  /** Records whether a filled slab has become sparse, and frees it if it is empty. */
  #checkUse(slab: number): void {
    const held = this.#held[slab] as number;
    if (held * 4 < (this.#used[slab] as number) * 3) this.#thin.add(slab);
    if (held > 0) return;
    this.#thin.delete(slab);
    this.#allocatedWords -= (this.words[slab] as Uint32Array).length;
    this.words[slab] = NOTHING;
    this.bytes[slab] = NO_BYTES;
    this.#free.push(slab);
  }

  #isLarge(length: number): boolean {
    return length * SHARED_PART > this.slabWords;
  }

  #withRoomFor(length: number): number {
    const full = this.#current;
    const used = this.#used[full] as number;
    if (used < this.slabWords && used + length <= (this.words[full] as Uint32Array).length) return full;
    // Start a new slab. For a large item, make it a multiple of the item's size, so that more items of that size fill
    // it exactly.
    this.#current = this.#add(this.#isLarge(length) ? Math.ceil(this.slabWords / length) * length : this.slabWords);
    if (full !== 0) this.#checkUse(full);
    return this.#current;
  }

  #add(length: number): number {
    const slab = this.#free.pop() ?? this.words.length;
    assert(slab < this.#maxSlabs, "the store has less than 16 GiB");
    const words = new Uint32Array(length);
    this.words[slab] = words;
    this.bytes[slab] = new Uint8Array(words.buffer);
    this.#used[slab] = 0;
    this.#held[slab] = 0;
    this.#allocatedWords += length;
    return slab;
  }
}
