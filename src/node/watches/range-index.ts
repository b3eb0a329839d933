import { compareKeys, isOneKey, isToTheEnd, keyAfter, type KeyRange } from "../../state/key-range.ts";

interface Node<T> {
  readonly value: T;
  readonly start: Uint8Array;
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
  #root: Node<T> | null = null;

  /** `random` returns numbers in [0, 1). */
  constructor(random: () => number) {
    this.#random = random;
  }

  add(range: T): void {
    const end = isToTheEnd(range) ? null : isOneKey(range) ? keyAfter(range.start) : range.end;
    const node = { value: range, start: range.start, end, lastEnd: end, priority: this.#random() };
    const [before, after] = split(this.#root, range.start);
    this.#root = join(join(before, { ...node, left: null, right: null }), after);
  }

  /** Removes the range by object identity. */
  delete(range: T): void {
    this.#root = without(this.#root, range);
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
  if (compareKeys(key, node.start) < 0) return;
  if (endsBehind(node.end, key)) found.push(node.value);
  collect(node.right, key, found);
}

function endsBehind(end: Uint8Array | null, key: Uint8Array): boolean {
  return end === null || compareKeys(key, end) < 0;
}

/** Splits a tree into the ranges that start before `start`, and the others. */
function split<T>(node: Node<T> | null, start: Uint8Array): [Node<T> | null, Node<T> | null] {
  if (node === null) return [null, null];
  if (compareKeys(node.start, start) < 0) {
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

function without<T extends KeyRange>(node: Node<T> | null, range: T): Node<T> | null {
  if (node === null) return null;
  if (node.value === range) return join(node.left, node.right);
  const order = compareKeys(range.start, node.start);
  if (order <= 0) node.left = without(node.left, range);
  // Ranges with the same start can be on both sides.
  if (order >= 0) node.right = without(node.right, range);
  return updated(node);
}

function updated<T>(node: Node<T>): Node<T> {
  node.lastEnd = node.end;
  for (const below of [node.left, node.right]) {
    if (below === null || node.lastEnd === null) continue;
    if (below.lastEnd === null || compareKeys(below.lastEnd, node.lastEnd) > 0) node.lastEnd = below.lastEnd;
  }
  return node;
}
