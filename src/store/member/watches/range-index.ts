import { compareKeys, isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../../key-range.ts";

interface Node<T> {
  readonly value: T;
  readonly start: Uint8Array;
  /** Breaks ties between ranges with the same `start`, so that a search finds each of them directly. */
  readonly serial: number;
  /** The first key after the range; null if the range has no end. */
  readonly end: Uint8Array | null;
  /** The highest `end` of this node and all nodes below it. */
  lastEnd: Uint8Array | null;
  /** No node has a higher priority than its parent. */
  readonly priority: number;
  left: Node<T> | null;
  right: Node<T> | null;
}

/**
 * Finds the ranges that contain a key without checking each one. It is a treap: a search tree ordered by `start` that
 * random priorities keep balanced. Every node knows where the ranges below it end.
 */
export class RangeIndex<T extends KeyRange> {
  readonly #random: () => number;
  readonly #nodes = new Map<T, Node<T>>();
  #root: Node<T> | null = null;
  #added = 0;

  /** `random` returns numbers in [0, 1). */
  constructor(random: () => number) {
    this.#random = random;
  }

  add(range: T): void {
    const end = isToTheEnd(range) ? null : isOneKey(range) ? keyAfter(range.start) : range.end;
    const { start } = range;
    const [serial, priority] = [this.#added++, this.#random()];
    const node = { value: range, start, serial, end, lastEnd: end, priority, left: null, right: null };
    this.#nodes.set(range, node);
    const [before, after] = split(this.#root, start);
    this.#root = join(join(before, node), after);
  }

  /** Removes the range by object identity. */
  delete(range: T): void {
    const node = this.#nodes.get(range);
    this.#nodes.delete(range);
    if (node !== undefined) this.#root = without(this.#root, node);
  }

  /** All ranges that contain `key`. */
  containing(key: Uint8Array): readonly T[] {
    const found: T[] = [];
    collect(this.#root, key, found);
    return found;
  }
}

function collect<T>(node: Node<T> | null, key: Uint8Array, found: T[]): void {
  if (node === null || !endsBehind(node.lastEnd, key)) return;
  collect(node.left, key, found);
  if (compare(key, node.start) < 0) return;
  if (endsBehind(node.end, key)) found.push(node.value);
  collect(node.right, key, found);
}

function endsBehind(end: Uint8Array | null, key: Uint8Array): boolean {
  return end === null || compare(key, end) < 0;
}

/** Splits a tree into the ranges that start before `start`, and the others. */
function split<T>(node: Node<T> | null, start: Uint8Array): [Node<T> | null, Node<T> | null] {
  if (node === null) return [null, null];
  if (compare(node.start, start) < 0) {
    const [before, after] = split(node.right, start);
    node.right = before;
    return [updated(node), after];
  }
  const [before, after] = split(node.left, start);
  node.left = after;
  return [before, updated(node)];
}

/** Joins two trees. No range in `left` starts after any range in `right`. */
function join<T>(left: Node<T> | null, right: Node<T> | null): Node<T> | null {
  if (left === null) return right;
  if (right === null) return left;
  if (left.priority >= right.priority) {
    left.right = join(left.right, right);
    return updated(left);
  }
  right.left = join(left, right.left);
  return updated(right);
}

function without<T>(node: Node<T> | null, gone: Node<T>): Node<T> | null {
  if (node === null) return null;
  if (node === gone) return join(node.left, node.right);
  // Among ranges with equal starts, newer ones are on the left, because that is where `add` inserts them.
  if ((compare(gone.start, node.start) || node.serial - gone.serial) < 0) node.left = without(node.left, gone);
  else node.right = without(node.right, gone);
  return updated(node);
}

function updated<T>(node: Node<T>): Node<T> {
  node.lastEnd = laterEnd(laterEnd(node.end, node.left), node.right);
  return node;
}

function laterEnd<T>(end: Uint8Array | null, below: Node<T> | null): Uint8Array | null {
  if (below === null || end === null) return end;
  return below.lastEnd === null || compare(below.lastEnd, end) > 0 ? below.lastEnd : end;
}

/** Compares two keys. `Buffer.compare` is much faster for long keys, but calling it costs more than a short loop. */
function compare(left: Uint8Array, right: Uint8Array): number {
  return Math.min(left.length, right.length) > 64 ? Buffer.compare(left, right) : compareKeys(left, right);
}
