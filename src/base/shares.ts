/** A client that is alone gets four fifths of a pool. The next one gets four fifths of the rest. */
const HELD_PER_FREE = 4;
const ADDRESS = "address:";

/**
 * The rule for shared pools: a client gets more only while it holds less than four times what is still free. It decides
 * the results of commands, so a change needs a new version of the state (rule 25a, rolling updates).
 */
export function isWithinShare(held: number, free: number): boolean {
  return held < HELD_PER_FREE * free;
}

/**
 * The name of a client without an identity. A host can use any address of its public IPv6 network, so those count as
 * one. Private addresses count singly, because the pods of a node have the same network.
 */
export function strangerAt(address = ""): string {
  if (!/^[23]\w{3}:/.test(address)) return ADDRESS + address.replace(/^::ffff:(?=\d+\.)/, "");
  const [head = [], tail = []] = address.split("::").map((half) => half.split(":"));
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => "0"), ...tail];
  return `${ADDRESS}${groups.slice(0, 4).join(":")}::/64`;
}

export function isStranger(client: string): boolean {
  return client.startsWith(ADDRESS);
}

/** How much of one pool each client holds. */
export class Shares {
  readonly #amounts = new Map<string, number>();
  #total = 0;

  get total(): number {
    return this.#total;
  }

  of(client: string): number {
    return this.#amounts.get(client) ?? 0;
  }

  /** Whether a client may take more of a pool of this size. */
  admits(client: string, size: number): boolean {
    return isWithinShare(this.of(client), size - this.#total);
  }

  add(client: string, change: number): void {
    const amount = this.of(client) + change;
    this.#total += change;
    if (amount === 0) this.#amounts.delete(client);
    else this.#amounts.set(client, amount);
  }

  /** The client that holds most. The name breaks a tie, because the order of the map differs after a restore. */
  get largest(): string {
    let [name, most] = ["", 0];
    for (const [client, amount] of this.#amounts)
      if (amount > most || (amount === most && client < name)) [name, most] = [client, amount];
    return name;
  }
}
