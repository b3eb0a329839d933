import { NumberQueue } from "./number-queue.ts";
import type { KeyTree } from "./key-tree.ts";
import type { Versions } from "./versions.ts";

/** Set on log entries that created or deleted their key, as opposed to updating an existing key. */
const CHANGES_COUNT = 0x80000000;
/** The log sums its bytes for groups of this many changes, so a compaction counts at most one group again. */
const GROUP_LENGTH = 1_024;

/** The revisions that a frozen store needs: all that were readable when it was frozen. */
export interface Pin {
  readonly revision: number;
  readonly compactRevision: number;
}

/**
 * Keeps the log of changes since the last compaction, and removes versions that are no longer needed.
 *
 * A change stays in the log while its revision is at or above `compactRevision`. The previous version stays with it,
 * for watches that start there. Once a change leaves the log, that older version is removed, unless a frozen store
 * still needs it. In that case it is kept until the frozen store is released.
 */
export class History {
  readonly #versions: Versions;
  readonly #tree: KeyTree;
  /** The id of the version that each change created, in order. */
  readonly #log = new NumberQueue();
  readonly #pins = new Set<Pin>();
  /** The ids of versions that only frozen stores need. */
  readonly #kept = new NumberQueue();
  /** How many entries of `#kept` must be rechecked because a frozen store was released. */
  #toReview = 0;
  #compactRevision = 0;
  /** The shares of `uncompactedBytes`, by the number of their group. */
  readonly #groupBytes = new Map<number, number>();
  #uncompactedBytes = 0;

  constructor(versions: Versions, tree: KeyTree) {
    this.#versions = versions;
    this.#tree = tree;
  }

  get compactRevision(): number {
    return this.#compactRevision;
  }

  /** The position of the next change. */
  get end(): number {
    return this.#log.end;
  }

  /** Whether all versions are gone that the last compaction made obsolete. */
  get isReclaimed(): boolean {
    return this.#kept.length === 0 && this.since(this.#compactRevision) === this.#log.start;
  }

  /**
   * The memory of the deletions after the last compaction, and of the records that were replaced after it. It does not
   * depend on how far `reclaimOne` has come.
   */
  get uncompactedBytes(): number {
    return this.#uncompactedBytes;
  }

  get allocatedBytes(): number {
    return this.#log.bytes + this.#kept.bytes;
  }

  /** Adds a change at its position. `changesCount` tells whether it created or deleted the key. */
  add(position: number, id: number, changesCount: boolean): void {
    this.#log.set(position, changesCount ? (id | CHANGES_COUNT) >>> 0 : id);
    this.#count(position, this.#versions.address(id));
  }

  /** Whether there is a change at this position. */
  has(position: number): boolean {
    return this.#log.has(position);
  }

  /** The address of the version created by the change at this position. */
  versionAt(position: number): number {
    return this.#versions.address(this.#log.at(position) & ~CHANGES_COUNT);
  }

  changesCount(position: number): boolean {
    return this.#log.at(position) >= CHANGES_COUNT;
  }

  /** The position of the first change at or after `revision`. */
  since(revision: number): number {
    let low = this.#log.start;
    let high = this.#log.end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#versions.revision(this.versionAt(middle)) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  compact(revision: number): void {
    this.#compactRevision = Math.max(this.#compactRevision, revision);
    const first = this.since(this.#compactRevision + 1);
    const firstGroup = Math.floor(first / GROUP_LENGTH);
    for (const [group, bytes] of this.#groupBytes) {
      if (group > firstGroup) continue;
      this.#groupBytes.delete(group);
      this.#uncompactedBytes -= bytes;
    }
    const end = Math.min(this.end, (firstGroup + 1) * GROUP_LENGTH);
    for (let position = first; position < end; position++) this.#count(position, this.versionAt(position));
  }

  /** Adds a change to `uncompactedBytes`. */
  #count(position: number, at: number): void {
    const versions = this.#versions;
    const previous = versions.previous(at);
    if (previous === 0 || versions.isDeletion(previous) || versions.revision(at) <= this.#compactRevision) return;
    const bytes = versions.size(previous) + (versions.isDeletion(at) ? versions.size(at) : 0);
    const group = Math.floor(position / GROUP_LENGTH);
    this.#groupBytes.set(group, (this.#groupBytes.get(group) ?? 0) + bytes);
    this.#uncompactedBytes += bytes;
  }

  pin(revision: number): Pin {
    const pin = { revision, compactRevision: this.#compactRevision };
    this.#pins.add(pin);
    return pin;
  }

  unpin(pin: Pin): void {
    if (this.#pins.delete(pin)) this.#toReview = this.#kept.length;
  }

  /** Removes at most a few versions, or moves one. Returns false if there is nothing to do. */
  reclaimOne(): boolean {
    return this.#dropOldest() || this.#reviewKept() || this.#versions.moveOne();
  }

  /** Removes the oldest change from the log if it is compacted. */
  #dropOldest(): boolean {
    if (this.#log.length === 0) return false;
    const at = this.versionAt(this.#log.start);
    if (this.#versions.revision(at) >= this.#compactRevision) return false;
    this.#log.shift();
    const previous = this.#versions.previous(at);
    if (previous !== 0) this.#discard(previous);
    return true;
  }

  #reviewKept(): boolean {
    if (this.#toReview === 0) return false;
    this.#toReview -= 1;
    const at = this.#versions.address(this.#kept.shift());
    // The version may have been removed in the meantime, in which case its id is unused or has been reused.
    if (!this.#versions.isKept(at)) return true;
    this.#versions.markKept(at, false);
    this.#discard(at);
    return true;
  }

  /** Removes an obsolete version, unless a frozen store still needs it. */
  #discard(at: number): void {
    const versions = this.#versions;
    // A deletion hides the versions before it, so it is removed after them.
    if (versions.isDeletion(at) && versions.previous(at) !== 0) return;
    if (this.#isPinned(at)) {
      if (versions.isKept(at)) return;
      versions.markKept(at, true);
      this.#kept.push(versions.id(at));
      return;
    }
    const next = versions.next(at);
    if (next === 0 && versions.previous(at) === 0) this.#tree.remove(versions.key(at));
    versions.remove(at);
    if (next !== 0 && versions.isDeletion(next) && !this.#isLogged(next)) this.#discard(next);
  }

  /** Whether the change that made this version is still in the log. Positions are compared by their low 32 bits. */
  #isLogged(at: number): boolean {
    return ((this.#versions.position(at) - this.#log.start) | 0) >= 0;
  }

  #isPinned(at: number): boolean {
    for (const pin of this.#pins) if (this.#needs(pin, at)) return true;
    return false;
  }

  /**
   * A frozen store needs the changes since its compaction revision, and the version that each key had before them.
   * Deletions need no pin, because they are kept as long as the versions that they hide.
   */
  #needs({ revision, compactRevision }: Pin, at: number): boolean {
    const versions = this.#versions;
    if (versions.isDeletion(at) || versions.revision(at) > revision) return false;
    const next = versions.next(at);
    return next === 0 || versions.revision(next) >= compactRevision;
  }
}
