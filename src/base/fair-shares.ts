/**
 * A flow (a client, as the unit of fairness) may hold this many times what is still free in a shared pool. So a flow
 * that is alone gets four fifths of the pool, and the next one gets four fifths of the rest.
 */
const HELD_PER_FREE = 4;
const ADDRESS = "address:";

/**
 * The rule for shared pools: a flow gets more only while it holds less than four times what is still free. It decides
 * the results of commands, so a change needs a new version of the state (rule 25a, rolling updates).
 */
export function isWithinShare(held: number, free: number): boolean {
  return held < HELD_PER_FREE * free;
}

/**
 * The flow of an unauthenticated client, such as `address:10.0.0.7`. A host can use any address of its public IPv6
 * network, so those count as one. Private addresses count singly, because the pods of a node have the same network.
 */
export function addressFlow(address = ""): string {
  if (!/^[23]\w{3}:/.test(address)) return ADDRESS + address.replace(/^::ffff:(?=\d+\.)/, "");
  const [head = [], tail = []] = address.split("::").map((half) => half.split(":"));
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => "0"), ...tail];
  return `${ADDRESS}${groups.slice(0, 4).join(":")}::/64`;
}

export function isAddressFlow(flow: string): boolean {
  return flow.startsWith(ADDRESS);
}

/** How much of one pool each flow holds. */
export class Shares {
  readonly #amounts = new Map<string, number>();
  #total = 0;

  get total(): number {
    return this.#total;
  }

  of(flow: string): number {
    return this.#amounts.get(flow) ?? 0;
  }

  /** Whether a flow may take more of a pool of this size. */
  admits(flow: string, size: number): boolean {
    return isWithinShare(this.of(flow), size - this.#total);
  }

  add(flow: string, change: number): void {
    const amount = this.of(flow) + change;
    this.#total += change;
    if (amount === 0) this.#amounts.delete(flow);
    else this.#amounts.set(flow, amount);
  }

  /**
   * The flow (client) that holds most of the pool. Ties go by name, because the map's order differs after a restore.
   */
  get largest(): string {
    let [name, most] = ["", 0];
    for (const [flow, amount] of this.#amounts)
      if (amount > most || (amount === most && flow < name)) [name, most] = [flow, amount];
    return name;
  }
}
