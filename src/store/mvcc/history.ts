import { NumberQueue } from "./number-queue.ts";
import type { Versions } from "./versions.ts";

/** Set on log entries that created or deleted their key, as opposed to updating an existing key. */
const CHANGES_COUNT = 0x80000000;
/** The log of changes keeps a byte total for each group of this many changes, so that summing a long range is quick. */
const GROUP_LENGTH = 1_024;

/** The revisions that a frozen store needs: all that were readable when it was frozen. */
export interface Pin {
  readonly revision: number;
  readonly compactRevision: number;
}

/**
 * Keeps the log of changes since the last compaction, and removes versions that are no longer needed.
 *
 * A change stays in the log while its revision is at or above `heldRevision`. The previous version stays with it, for
 * watches that start there. Once a change leaves the log, that older version is removed, unless a frozen store still
 * needs it. In that case it is kept until the frozen store is released.
 */
export class History {
  readonly #versions: Versions;
  /** Called just before the last version of a key is removed. */
  readonly #forget: (key: Uint8Array) => void;
  /** The id of the version that each change created, in order. */
  readonly #log = new NumberQueue();
  readonly #pins = new Set<Pin>();
  /** The ids of versions that only frozen stores need. */
  readonly #kept = new NumberQueue();
  /** How many entries of `#kept` must be rechecked because a frozen store was released. */
  #toReview = 0;
  #compactRevision = 0;
  #heldRevision = 0;
  #neededRevision = Infinity;
  /** For each group of `GROUP_LENGTH` consecutive changes, the memory that compacting them would free. */
  readonly #groupBytes = new Map<number, number>();
  #uncompactedBytes = 0;
  readonly #groupDeletions = new Map<number, number>();
  /** The number of deletions from the compacted revision on. */
  #deletions = 0;

  constructor(versions: Versions, forget: (key: Uint8Array) => void) {
    this.#versions = versions;
    this.#forget = forget;
  }

  get compactRevision(): number {
    return this.#compactRevision;
  }

  /**
   * The oldest revision whose history is still fully in memory. It is below `compactRevision` only after `holdFrom`.
   */
  get heldRevision(): number {
    return this.#heldRevision;
  }

  /** The position of the next change. */
  get end(): number {
    return this.#log.end;
  }

  /** Whether all versions are gone that the last compaction made obsolete, except the held ones. */
  get isReclaimed(): boolean {
    return this.#kept.length === 0 && this.since(this.#heldRevision) === this.#log.start;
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
    const at = this.#versions.address(id);
    const bytes = this.obsoleteBytes(at);
    if (bytes === 0) return;
    const group = Math.floor(position / GROUP_LENGTH);
    this.#groupBytes.set(group, (this.#groupBytes.get(group) ?? 0) + bytes);
    if (this.#versions.revision(at) > this.#compactRevision) this.#uncompactedBytes += bytes;
    if (!this.#versions.isDeletion(at)) return;
    this.#groupDeletions.set(group, (this.#groupDeletions.get(group) ?? 0) + 1);
    this.#deletions += 1;
  }

  /**
   * An upper bound on the changes that a read at `revision` must skip: all later ones, and the deletions since the last
   * compaction. It is the same on all members.
   */
  changesToPass(revision: number): number {
    return this.end - Math.max(this.since(revision + 1) - this.#deletions, this.since(this.#compactRevision));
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
    if (revision <= this.#compactRevision) return;
    this.#uncompactedBytes -= this.bytesBetween(this.#compactRevision + 1, revision + 1);
    for (let position = this.since(this.#compactRevision), end = this.since(revision); position < end;) {
      const takesGroup = beginsGroup(position, end);
      if (takesGroup) this.#deletions -= this.#groupDeletions.get(position / GROUP_LENGTH) ?? 0;
      else if (this.#versions.isDeletion(this.versionAt(position))) this.#deletions -= 1;
      position += takesGroup ? GROUP_LENGTH : 1;
    }
    this.#compactRevision = revision;
    this.holdFrom(this.#neededRevision);
  }

  /**
   * Keeps the history from `revision` on in memory, even if it is compacted. `Infinity` ends the hold. Freed history
   * never comes back. A hold is local to a member, so no result of a command may depend on it.
   */
  holdFrom(revision: number): void {
    this.#neededRevision = revision;
    this.#heldRevision = Math.max(this.#heldRevision, Math.min(revision, this.#compactRevision));
  }

  /** The memory that is freed if the history begins at revision `to` instead of `from`. */
  bytesBetween(from: number, to: number): number {
    return this.#sum(this.since(from), this.since(to), Infinity).bytes;
  }

  /**
   * The last revision whose history must be dropped, starting at revision `from`, to free `bytes`. `Infinity` if even
   * dropping all history frees less.
   */
  revisionReaching(from: number, bytes: number): number {
    const { position } = this.#sum(this.since(from), this.end, bytes);
    return position === this.end ? Infinity : this.#versions.revision(this.versionAt(position));
  }

  /** Sums the memory that compacting the changes from `position` to `end` would free. Stops before reaching `limit`. */
  #sum(position: number, end: number, limit: number): { position: number; bytes: number } {
    let bytes = 0;
    while (position < end) {
      const ofGroup = beginsGroup(position, end) ? (this.#groupBytes.get(position / GROUP_LENGTH) ?? 0) : Infinity;
      const takesGroup = bytes + ofGroup < limit;
      const added = takesGroup ? ofGroup : this.obsoleteBytes(this.versionAt(position));
      if (bytes + added >= limit) break;
      bytes += added;
      position += takesGroup ? GROUP_LENGTH : 1;
    }
    return { position, bytes };
  }

  /** The memory that is freed when the change that made this version leaves the log. */
  obsoleteBytes(at: number): number {
    const versions = this.#versions;
    const previous = versions.previous(at);
    if (previous === 0 || versions.isDeletion(previous)) return 0;
    return versions.size(previous) + (versions.isDeletion(at) ? versions.size(at) : 0);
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

  /** Removes the oldest change from the log if it is compacted and not held. */
  #dropOldest(): boolean {
    if (this.#log.length === 0) return false;
    const at = this.versionAt(this.#log.start);
    if (this.#versions.revision(at) >= this.#heldRevision) return false;
    if ((this.#log.start + 1) % GROUP_LENGTH === 0)
      for (const sums of [this.#groupBytes, this.#groupDeletions])
        sums.delete(Math.floor(this.#log.start / GROUP_LENGTH));
    this.#log.shift();
    const previous = this.#versions.previous(at);
    if (previous !== 0) this.#discard(previous);
    return true;
  }

  #reviewKept(): boolean {
    if (this.#toReview === 0) return false;
    this.#toReview -= 1;
    const at = this.#versions.address(this.#kept.shift());
    // Skip a version that was removed since it was queued. Its id is then unused, or belongs to another version.
    if (!this.#versions.isKept(at)) return true;
    this.#versions.markKept(at, false);
    this.#discard(at);
    return true;
  }

  /** Removes an obsolete version, unless a frozen store still needs it. */
  #discard(at: number): void {
    const versions = this.#versions;
    // Keep a deletion (a tombstone) until the key's older versions are removed, because it hides them.
    if (versions.isDeletion(at) && versions.previous(at) !== 0) return;
    if (this.#isPinned(at)) {
      if (versions.isKept(at)) return;
      versions.markKept(at, true);
      this.#kept.push(versions.id(at));
      return;
    }
    const next = versions.next(at);
    if (next === 0 && versions.previous(at) === 0) this.#forget(versions.key(at));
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
   * Whether a frozen store needs the version at `at`. It needs the changes since its compaction revision, and the
   * version that each key had before them. Deletions need no pin, because they are kept as long as the versions that
   * they hide.
   */
  #needs({ revision, compactRevision }: Pin, at: number): boolean {
    const versions = this.#versions;
    if (versions.isDeletion(at) || versions.revision(at) > revision) return false;
    const next = versions.next(at);
    return next === 0 || versions.revision(next) >= compactRevision;
  }
}

/** Whether a group begins at `position`, and lies wholly before `end`. */
function beginsGroup(position: number, end: number): boolean {
  return position % GROUP_LENGTH === 0 && position + GROUP_LENGTH <= end;
}
