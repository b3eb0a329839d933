import sortedBtree from "sorted-btree";

type Library = typeof sortedBtree.default;

/** A map ordered by key. `clone()` takes O(1), and later changes to the original do not show in the copy. */
export type OrderedMap<K, V> = InstanceType<typeof sortedBtree.default<K, V>>;

/**
 * The package is CommonJS. Its default import is the exports object in Node, but the class itself in bundlers and test
 * runners.
 */
const Tree = (typeof sortedBtree === "function" ? sortedBtree : sortedBtree.default) as Library;

function compare<K extends string | number>(left: K, right: K): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/** A map with string keys, ordered by UTF-16 code unit. */
export function stringMap<V>(): OrderedMap<string, V> {
  return new Tree<string, V>(undefined, compare<string>);
}

/** A map with number keys. */
export function numberMap<V>(): OrderedMap<number, V> {
  return new Tree<number, V>(undefined, (left, right) => left - right);
}

/** A map with 64-bit integers as keys. */
export function bigintMap<V>(): OrderedMap<bigint, V> {
  return new Tree<bigint, V>(undefined, (left, right) => (left < right ? -1 : left > right ? 1 : 0));
}

/** A map ordered by `order`. Keys that compare as equal are the same key. */
export function orderedMap<K, V>(order: (left: K, right: K) => number): OrderedMap<K, V> {
  return new Tree<K, V>(undefined, order);
}
