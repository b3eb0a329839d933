import { compareKeys } from "../key-range.ts";

/** Looks up keys by number. The tree itself stores only the numbers. */
export interface KeyNames {
  /** Compares the key identified by `number` with `key`. Their first `from` bytes are known to be equal. */
  compareKey(number: number, key: Uint8Array, from: number): number;
  /** The bytes of the key with this number. */
  keyOf(number: number): Uint8Array;
  /** Like the `headOf` function, for the key identified by `number`. */
  headOf(number: number, skip: number): number;
}

export interface TreeOptions {
  /** The maximum number of keys in a leaf, at least 4. */
  readonly leafKeys: number;
  /** The maximum number of children of a branch, at least 4. */
  readonly branchChildren: number;
}

export const DEFAULT_TREE_OPTIONS: TreeOptions = { leafKeys: 256, branchChildren: 64 };

/** This bit is set in the numbers of deleted keys. */
export const ABSENT = 0x80000000;

/** Keys in byte order. All of them start with the same `skip` bytes; `heads` has the next four, for fast searches. */
class Leaf {
  readonly numbers: Uint32Array;
  readonly heads: Uint32Array;
  skip = 0;
  size = 0;
  /** The number of keys in this leaf that are not deleted. */
  existing = 0;

  constructor(capacity: number) {
    this.numbers = new Uint32Array(capacity);
    this.heads = new Uint32Array(capacity);
  }
}

/** `bounds[i]` sorts after all keys of child i, and not after any key of child i + 1. */
class Branch {
  readonly children: (Leaf | Branch)[];
  readonly bounds: Uint8Array[];
  existing = 0;

  constructor(children: (Leaf | Branch)[], bounds: Uint8Array[]) {
    this.children = children;
    this.bounds = bounds;
    for (const child of children) this.existing += child.existing;
  }
}

/**
 * The numbers of all keys in byte order: a B+tree whose nodes know how many existing keys are below them. It also holds
 * keys that were deleted but still have history.
 */
export class KeyTree {
  readonly #keys: KeyNames;
  readonly #options: TreeOptions;
  #root: Leaf | Branch;
  /** The number of levels of branches. */
  #height = 0;
  #leaves = 1;
  /** Incremented whenever keys move, so that a cursor can detect that its position is stale. */
  #epoch = 0;
  /**
   * Where the last search ended: the branches from the root down, the child taken in each, and the index in the leaf.
   */
  readonly #path: Branch[] = [];
  readonly #slots: number[] = [];
  #leaf: Leaf;
  #index = 0;
  /** The bounds of the leaf; null at the ends of the tree. */
  #lower: Uint8Array | null = null;
  #upper: Uint8Array | null = null;
  /** Whether the cached path and bounds are still valid for the leaf. */
  #isCurrent = false;
  /** How many leading bytes the searched key shares with the closest lower and upper bound; see `#slotOf`. */
  #lowMatch = 0;
  #highMatch = 0;

  constructor(keys: KeyNames, options: TreeOptions = DEFAULT_TREE_OPTIONS) {
    this.#keys = keys;
    this.#options = options;
    this.#leaf = new Leaf(options.leafKeys);
    this.#root = this.#leaf;
  }

  /** The tree's approximate memory use, in bytes. */
  get allocatedBytes(): number {
    return this.#leaves * this.#options.leafKeys * 8;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** The number of keys that exist. */
  get existing(): number {
    return this.#root.existing;
  }

  /** The number of a key, or 0 if the tree does not have it. */
  find(key: Uint8Array): number {
    this.#search(key);
    const { numbers, size, skip } = this.#leaf;
    if (this.#index >= size) return 0;
    const number = (numbers[this.#index] as number) & ~ABSENT;
    return this.#keys.compareKey(number, key, skip) === 0 ? number : 0;
  }

  /** Inserts a key and marks it as existing. Must directly follow a `find` that did not find this key. */
  insert(key: Uint8Array, number: number): void {
    if (this.#leaf.size === this.#options.leafKeys) this.#makeRoom(key);
    const leaf = this.#leaf;
    const index = this.#index;
    leaf.numbers.copyWithin(index + 1, index, leaf.size);
    leaf.heads.copyWithin(index + 1, index, leaf.size);
    this.#fill(number, headOf(key, leaf.skip, key.length));
  }

  /** Appends a key that sorts after all others, and marks it as existing. */
  append(number: number): void {
    let node = this.#root;
    for (let level = 0; level < this.#height; level++) {
      const branch = node as Branch;
      this.#path[level] = branch;
      this.#slots[level] = branch.bounds.length;
      node = branch.children[branch.bounds.length] as Leaf | Branch;
    }
    this.#leaf = node as Leaf;
    this.#index = this.#leaf.size;
    this.#isCurrent = false;
    if (this.#index === this.#options.leafKeys) this.#makeRoom(this.#keys.keyOf(number));
    this.#fill(number, this.#keys.headOf(number, this.#leaf.skip));
  }

  /** Writes a key at the position where the last search ended. */
  #fill(number: number, head: number): void {
    const leaf = this.#leaf;
    leaf.numbers[this.#index] = number;
    leaf.heads[this.#index] = head;
    leaf.size += 1;
    this.#epoch += 1;
    this.#count(1);
  }

  /** Marks a key in the tree as existing or deleted. */
  setExisting(key: Uint8Array, exists: boolean): void {
    this.#search(key);
    const { numbers } = this.#leaf;
    const entry = numbers[this.#index] as number;
    if (entry < ABSENT === exists) return;
    numbers[this.#index] = entry ^ ABSENT;
    this.#count(exists ? 1 : -1);
  }

  /** Removes a deleted key from the tree. */
  remove(key: Uint8Array): void {
    this.#epoch += 1;
    this.#search(key);
    const leaf = this.#leaf;
    leaf.numbers.copyWithin(this.#index, this.#index + 1, leaf.size);
    leaf.heads.copyWithin(this.#index, this.#index + 1, leaf.size);
    leaf.size -= 1;
    if (leaf.size * 4 >= this.#options.leafKeys) return;
    this.#mergeUpwards();
    this.#isCurrent = false;
  }

  /** The number of existing keys that sort before `key`. */
  rank(key: Uint8Array): number {
    this.#search(key);
    let rank = 0;
    // Count the keys to the left of the search path. Stop at `#height`, because `#path` has stale entries if the tree
    // has shrunk.
    for (let level = 0; level < this.#height; level++) {
      const { children } = this.#path[level] as Branch;
      for (let slot = 0; slot < (this.#slots[level] as number); slot++)
        rank += (children[slot] as Leaf | Branch).existing;
    }
    const { numbers, size, existing } = this.#leaf;
    if (existing === size) return rank + this.#index;
    for (let at = 0; at < this.#index; at++) if ((numbers[at] as number) < ABSENT) rank += 1;
    return rank;
  }

  /**
   * The lower bound of the first leaf from `bound` on that has an existing key; null if there is none. `bound` is the
   * lower bound of a leaf.
   */
  nextFilledLeaf(bound: Uint8Array): Uint8Array | null {
    let rank = this.rank(bound);
    if (rank === this.existing) return null;
    let lower = bound;
    for (let node = this.#root; node instanceof Branch;) {
      let slot = 0;
      for (; rank >= (node.children[slot] as Leaf | Branch).existing; slot++)
        rank -= (node.children[slot] as Leaf | Branch).existing;
      if (slot > 0) lower = node.bounds[slot - 1] as Uint8Array;
      node = node.children[slot] as Leaf | Branch;
    }
    return lower;
  }

  /** The position of the first key at or after `key`. Updates `place` if it is given. */
  seek(key: Uint8Array, place?: LeafPosition): LeafPosition {
    this.#search(key);
    const { numbers, size, existing } = this.#leaf;
    const found = { numbers, size, existing, index: this.#index, end: this.#upper, epoch: this.#epoch };
    return place === undefined ? found : Object.assign(place, found);
  }

  /**
   * Finds the position of the first key at or after `key`, which may be past the end of the leaf. Consecutive lookups
   * often hit neighboring keys, so this first tries the leaf where the last search ended.
   */
  #search(key: Uint8Array): void {
    const isInLeaf =
      this.#isCurrent &&
      (this.#lower === null || compareKeys(this.#lower, key) <= 0) &&
      (this.#upper === null || compareKeys(this.#upper, key) > 0);
    if (!isInLeaf) this.#descend(key);
    this.#index = this.#indexOf(this.#leaf, key);
  }

  #descend(key: Uint8Array): void {
    let node = this.#root;
    this.#lowMatch = 0;
    this.#highMatch = 0;
    for (let level = 0; level < this.#height; level++) {
      const branch = node as Branch;
      const slot = this.#slotOf(branch.bounds, key);
      this.#path[level] = branch;
      this.#slots[level] = slot;
      node = branch.children[slot] as Leaf | Branch;
    }
    this.#leaf = node as Leaf;
    this.#lower = this.#lowerBound();
    this.#upper = this.#upperBound();
    this.#isCurrent = true;
  }

  /**
   * The child in which `key` belongs. Keys have long common prefixes. So the search remembers how many bytes `key` has
   * in common with the closest bounds on both sides: all bounds between them share the shorter of these two prefixes.
   */
  #slotOf(bounds: readonly Uint8Array[], key: Uint8Array): number {
    let low = 0;
    let high = bounds.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const bound = bounds[middle] as Uint8Array;
      const common = Math.min(bound.length, key.length);
      let at = Math.min(this.#lowMatch, this.#highMatch);
      while (at < common && bound[at] === key[at]) at += 1;
      if (at === bound.length || (at < common && (bound[at] as number) < (key[at] as number))) {
        low = middle + 1;
        this.#lowMatch = at;
      } else {
        high = middle;
        this.#highMatch = at;
      }
    }
    return low;
  }

  #indexOf(leaf: Leaf, key: Uint8Array): number {
    const head = headOf(key, leaf.skip, key.length);
    let low = 0;
    let high = leaf.size;
    // Keys often arrive in byte order, so the search starts at the position of the previous key.
    for (let middle = Math.min(this.#index, high - 1); low < high; middle = (low + high) >>> 1) {
      if (this.#isBefore(leaf, middle, key, head)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #isBefore({ numbers, heads, skip }: Leaf, index: number, key: Uint8Array, head: number): boolean {
    const other = heads[index] as number;
    if (other !== head) return other < head;
    return this.#keys.compareKey((numbers[index] as number) & ~ABSENT, key, skip) < 0;
  }

  #count(difference: number): void {
    this.#leaf.existing += difference;
    for (let level = 0; level < this.#height; level++) (this.#path[level] as Branch).existing += difference;
  }

  /** Splits the full leaf in which `key` belongs, and finds the key's new position. */
  #makeRoom(key: Uint8Array): void {
    const leaf = this.#leaf;
    const { leafKeys } = this.#options;
    // Keys often come in byte order, as in a snapshot. In that case, leave this leaf full and start an empty one.
    const isLast = this.#index === leafKeys && this.#upperBound() === null;
    const from = isLast ? leafKeys : leafKeys >>> 1;
    const right = new Leaf(leafKeys);
    this.#leaves += 1;
    right.numbers.set(leaf.numbers.subarray(from));
    right.size = leafKeys - from;
    for (let at = 0; at < right.size; at++) if ((right.numbers[at] as number) < ABSENT) right.existing += 1;
    leaf.size = from;
    leaf.existing -= right.existing;

    const [lower, upper] = [this.#lowerBound(), this.#upperBound()];
    const bound = boundBetween(this.#keyIn(leaf, from - 1), isLast ? key : this.#keyIn(right, 0));
    this.#setHeads(leaf, lower, bound);
    this.#setHeads(right, bound, upper);
    this.#addBeside(this.#height - 1, bound, right);
    this.#isCurrent = false;
    this.#search(key);
  }

  /** Adds a node to the branch at `level`, to the right of the child that the last search took. */
  #addBeside(level: number, bound: Uint8Array, node: Leaf | Branch): void {
    if (level < 0) {
      this.#root = new Branch([this.#root, node], [bound]);
      this.#height += 1;
      return;
    }
    const branch = this.#path[level] as Branch;
    const slot = this.#slots[level] as number;
    branch.children.splice(slot + 1, 0, node);
    branch.bounds.splice(slot, 0, bound);
    if (branch.children.length <= this.#options.branchChildren) return;
    const from = branch.children.length >>> 1;
    const right = new Branch(branch.children.splice(from), branch.bounds.splice(from));
    branch.existing -= right.existing;
    this.#addBeside(level - 1, branch.bounds.pop() as Uint8Array, right);
  }

  /**
   * Merges the leaf of the last search with a neighbor if both fit in one node, then does the same for the branches
   * above it.
   */
  #mergeUpwards(): void {
    for (let level = this.#height - 1; level >= 0; level--) {
      const branch = this.#path[level] as Branch;
      const slot = this.#slots[level] as number;
      const merged = this.#merge(branch, slot, level) || this.#merge(branch, slot - 1, level);
      if (!merged || branch.children.length * 4 >= this.#options.branchChildren) break;
    }
    while (this.#height > 0 && (this.#root as Branch).children.length === 1) {
      this.#root = (this.#root as Branch).children[0] as Leaf | Branch;
      this.#height -= 1;
    }
  }

  /** Merges a child with the one to its right. Returns false if there is none, or not enough room. */
  #merge(branch: Branch, slot: number, level: number): boolean {
    const [left, right] = [branch.children[slot], branch.children[slot + 1]];
    if (left === undefined || right === undefined) return false;
    const bound = branch.bounds[slot] as Uint8Array;
    if (left instanceof Leaf) {
      if (!fitTogether(left.size, (right as Leaf).size, this.#options.leafKeys)) return false;
      left.numbers.set((right as Leaf).numbers.subarray(0, (right as Leaf).size), left.size);
      left.size += (right as Leaf).size;
      this.#leaves -= 1;
    } else {
      const { children, bounds } = right as Branch;
      if (!fitTogether(left.children.length, children.length, this.#options.branchChildren)) return false;
      left.children.push(...children);
      left.bounds.push(bound, ...bounds);
    }
    left.existing += right.existing;
    branch.children.splice(slot + 1, 1);
    branch.bounds.splice(slot, 1);
    if (left instanceof Leaf) {
      const lower = branch.bounds[slot - 1] ?? this.#lowerBound(level);
      this.#setHeads(left, lower, branch.bounds[slot] ?? this.#upperBound(level));
    }
    return true;
  }

  /** The lower bound of the node at depth `below` on the last search path; null if there is none. */
  #lowerBound(below = this.#height): Uint8Array | null {
    for (let level = below - 1; level >= 0; level--) {
      const slot = this.#slots[level] as number;
      if (slot > 0) return (this.#path[level] as Branch).bounds[slot - 1] as Uint8Array;
    }
    return null;
  }

  #upperBound(below = this.#height): Uint8Array | null {
    for (let level = below - 1; level >= 0; level--) {
      const bound = (this.#path[level] as Branch).bounds[this.#slots[level] as number];
      if (bound !== undefined) return bound;
    }
    return null;
  }

  /**
   * Recomputes a leaf's `skip` and `heads`. All its keys lie between `lower` and `upper`, so they share those bounds'
   * common prefix.
   */
  #setHeads(leaf: Leaf, lower: Uint8Array | null, upper: Uint8Array | null): void {
    leaf.skip = lower === null || upper === null ? 0 : commonLength(lower, upper);
    for (let at = 0; at < leaf.size; at++)
      leaf.heads[at] = this.#keys.headOf((leaf.numbers[at] as number) & ~ABSENT, leaf.skip);
  }

  #keyIn(leaf: Leaf, index: number): Uint8Array {
    return this.#keys.keyOf((leaf.numbers[index] as number) & ~ABSENT);
  }
}

/** A cursor's position within a leaf. */
export interface LeafPosition {
  numbers: Uint32Array;
  size: number;
  existing: number;
  index: number;
  /** The leaf's upper bound, where the next leaf starts; null at the end of the tree. */
  end: Uint8Array | null;
  epoch: number;
}

/**
 * Whether two nodes of these sizes should merge. The result must have room left, or the next key would split it again.
 */
function fitTogether(left: number, right: number, capacity: number): boolean {
  return left === 0 || right === 0 || (left + right) * 4 <= capacity * 3;
}

/** The four bytes at `start` as a big-endian number, which preserves their order. Bytes from `end` on count as 0. */
export function headOf(bytes: Uint8Array, start: number, end: number): number {
  if (start + 4 <= end) {
    return (
      (((bytes[start] as number) << 24) |
        ((bytes[start + 1] as number) << 16) |
        ((bytes[start + 2] as number) << 8) |
        (bytes[start + 3] as number)) >>>
      0
    );
  }
  let head = 0;
  for (let at = start; at < start + 4; at++) head = head * 256 + (at < end ? (bytes[at] as number) : 0);
  return head;
}

function commonLength(left: Uint8Array, right: Uint8Array): number {
  let length = 0;
  while (length < left.length && length < right.length && left[length] === right[length]) length += 1;
  return length;
}

/** The shortest key that sorts after `left` and not after `right`. */
function boundBetween(left: Uint8Array, right: Uint8Array): Uint8Array {
  return right.slice(0, commonLength(left, right) + 1);
}
