import type { SeededRandom } from "../scenario/seeded-random.ts";
import { isZero } from "../../engine/storage/wal/sector.ts";

const SECTOR = 512;

const NO_BYTES = new Uint8Array(0);
/** Shorter runs of zeros are stored like any other data. */
const MIN_ZERO_BYTES = 4_096;
/** The most bytes to allocate in advance for a file that was extended with zeros, such as a blank WAL segment. */
const MAX_EXPECTED = 65_536;

/** A growable byte buffer. Memory is allocated on the first write; everything beyond the allocation reads as zeros. */
class Growing {
  #bytes: Uint8Array<ArrayBuffer> = NO_BYTES;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** A copy of the bytes between two offsets. */
  read(from: number, to: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(to, this.#length) - from));
    bytes.set(this.#bytes.subarray(from, Math.min(to, this.#length)));
    return bytes;
  }

  truncate(length: number): void {
    this.#bytes = this.#bytes.slice(0, length);
    this.#length = Math.min(this.#length, length);
  }

  /** Appends zeros up to this length. */
  growTo(length: number): void {
    this.#length = Math.max(this.#length, length);
  }

  set(bytes: Uint8Array, position: number): void {
    // Allocate no memory for a large write of zeros, which is how blank WAL segments are created.
    if (position >= this.#bytes.length && bytes.length >= MIN_ZERO_BYTES && isZero(bytes, 0, bytes.length))
      return this.growTo(position + bytes.length);
    this.#hold(position + bytes.length);
    this.#bytes.set(bytes, position);
  }

  #hold(length: number): void {
    this.growTo(length);
    if (length <= this.#bytes.length) return;
    // Allocate up to the file's length at once, because a preallocated WAL segment will be filled.
    const expected = Math.min(this.#length, MAX_EXPECTED);
    const larger = new Uint8Array(Math.max(length, 2 * this.#bytes.length, expected));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }

  /**
   * Copies a range from another file, growing this file to the end of the range if needed. Ranges that the other file
   * has not allocated read as zeros here, too.
   */
  takeOver(other: Growing, from: number, to: number): void {
    const end = Math.min(to, other.#length);
    const held = Math.min(end, other.#bytes.length);
    if (held > from) {
      this.#hold(held);
      this.#bytes.set(other.#bytes.subarray(from, held), from);
    }
    this.growTo(end);
  }

  /** Makes this an exact copy of another. */
  copy(other: Growing): void {
    this.#bytes = other.#bytes.slice();
    this.#length = other.#length;
  }
}

/** One file: its contents in the page cache, its contents on disk, and the sectors that the kernel has yet to write. */
export class SimulatedFile {
  readonly #cache = new Growing();
  readonly #disk = new Growing();
  /**
   * Byte ranges of sectors in the cache that are not on disk yet. They may overlap, and may extend beyond the end of
   * the file.
   */
  #dirty: { readonly from: number; readonly to: number }[] = [];

  get length(): number {
    return this.#cache.length;
  }

  /** A copy of what a process reads. */
  read(from = 0, to = this.#cache.length): Uint8Array {
    return this.#cache.read(from, to);
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    this.#cache.set(bytes, position);
    const end = position + bytes.length;
    this.#dirty.push({ from: position - (position % SECTOR), to: Math.ceil(end / SECTOR) * SECTOR });
  }

  /** Truncates the file in the cache and on disk at once, without waiting for a sync. That is the worst case. */
  truncate(length: number): void {
    this.#cache.truncate(length);
    this.#disk.truncate(length);
  }

  sync(): void {
    for (const { from, to } of this.#dirty) this.#disk.takeOver(this.#cache, from, to);
    this.#disk.growTo(this.#cache.length);
    this.#dirty = [];
  }

  /** As on Linux, after a failed sync the pages count as clean although they were never written. */
  failSync(): void {
    this.#dirty = [];
  }

  /** Any subset of the unsynced sectors reaches the disk. */
  losePower(random: SeededRandom, probability: number): void {
    const sectors = new Set<number>();
    for (const { from, to } of this.#dirty) for (let at = from; at < to; at += SECTOR) sectors.add(at);
    for (const at of sectors) if (random.chance(probability)) this.#disk.takeOver(this.#cache, at, at + SECTOR);
    if (this.#disk.length < this.#cache.length && random.chance(probability / 2)) this.#disk.growTo(this.#cache.length);
    this.#dirty = [];
    this.#cache.copy(this.#disk);
  }

  /** Overwrites bytes both on disk and in the cache. */
  corrupt(bytes: Uint8Array, position: number): void {
    this.#cache.set(bytes, position);
    this.#disk.set(bytes, position);
  }
}
