import { elementAt } from "./element-at.ts";
import type { Definite } from "./key-history.ts";

/**
 * The calls and returns of one key in time order, as a doubly linked list. The search removes an operation when it
 * linearizes it and puts it back when it backtracks (Wing and Gong's algorithm, in Lowe's version). A call and a return
 * at the same nanosecond count as concurrent, so calls sort first.
 *
 * An operation can be linearized next if its call comes before the first remaining return. Then no remaining operation
 * returned before it was called.
 */
export class EventList {
  readonly #definite: readonly Definite[];
  readonly #next: Int32Array;
  readonly #prev: Int32Array;
  /** The operation of each node, as an index into the definite operations. */
  readonly #operation: Int32Array;
  /** 1 if the node is a return, 0 if it is a call. */
  readonly #isReturn: Uint8Array;
  readonly #callNode: Int32Array;
  readonly #returnNode: Int32Array;
  /** The operations that the search has linearized and so removed from the list, in order. `restoreTo` pops them. */
  readonly #trail: number[] = [];

  constructor(definite: readonly Definite[]) {
    this.#definite = definite;
    const nodes = definite.length * 2 + 1;
    this.#next = new Int32Array(nodes + 1);
    this.#prev = new Int32Array(nodes + 1);
    this.#operation = new Int32Array(nodes + 1);
    this.#isReturn = new Uint8Array(nodes + 1);
    this.#callNode = new Int32Array(definite.length);
    this.#returnNode = new Int32Array(definite.length);
    this.#fill();
  }

  #fill(): void {
    const count = this.#definite.length;
    // Event 2i is the call of operation i, and 2i + 1 its return. At equal times, the lowest bit sorts calls first.
    const timeOf = (event: number): number => {
      const { invokeNs, returnNs } = elementAt(this.#definite, event >> 1);
      return (event & 1) === 0 ? invokeNs : returnNs;
    };
    const events = Array.from({ length: count * 2 }, (_, event) => event);
    events.sort((a, b) => timeOf(a) - timeOf(b) || (a & 1) - (b & 1) || a - b);
    events.forEach((event, index) => {
      const node = index + 1;
      this.#operation[node] = event >> 1;
      this.#isReturn[node] = event & 1;
      ((event & 1) === 0 ? this.#callNode : this.#returnNode)[event >> 1] = node;
    });
    // Node 0 is a sentinel that both precedes the first event and follows the last.
    const last = events.length;
    for (let node = 0; node <= last; node++) {
      this.#next[node] = node === last ? 0 : node + 1;
      this.#prev[node] = node === 0 ? last : node - 1;
    }
  }

  get linearized(): number {
    return this.#trail.length;
  }

  get isEmpty(): boolean {
    return this.#next[0] === 0;
  }

  /** Fills `into` with the operations that can come next, ordered by call time. Returns the first remaining return. */
  candidates(into: number[]): { readonly operation: number; readonly returnNs: number } {
    into.length = 0;
    let node = entry(this.#next, 0);
    while (this.#isReturn[node] === 0) {
      into.push(entry(this.#operation, node));
      node = entry(this.#next, node);
    }
    const operation = entry(this.#operation, node);
    return { operation, returnNs: elementAt(this.#definite, operation).returnNs };
  }

  lift(operation: number): void {
    this.#unlink(entry(this.#callNode, operation));
    this.#unlink(entry(this.#returnNode, operation));
    this.#trail.push(operation);
  }

  /** Puts operations back, last removed first, until only `count` are removed. */
  restoreTo(count: number): void {
    while (this.#trail.length > count) {
      const operation = elementAt(this.#trail, this.#trail.length - 1);
      this.#trail.length--;
      this.#relink(entry(this.#returnNode, operation));
      this.#relink(entry(this.#callNode, operation));
    }
  }

  #unlink(node: number): void {
    const before = entry(this.#prev, node);
    const after = entry(this.#next, node);
    this.#next[before] = after;
    this.#prev[after] = before;
  }

  #relink(node: number): void {
    this.#next[entry(this.#prev, node)] = node;
    this.#prev[entry(this.#next, node)] = node;
  }
}

/** Like `elementAt`, but only for `Int32Array`, because a function that sees one type of array runs faster. */
function entry(table: Int32Array, index: number): number {
  const value = table[index];
  if (value === undefined) throw new RangeError(`no node ${index}`);
  return value;
}
