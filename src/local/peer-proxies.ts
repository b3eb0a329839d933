import { join } from "node:path";
import { HOST } from "./ports.ts";
import { writeJson } from "./json-file.ts";

/**
 * Starts the proxy through which the node `from` reaches the node `to`, and resolves with its port. `target` returns
 * the current port of `to`, or null while that node is down.
 */
export type StartProxy = (target: () => number | null, from: string, to: string) => Promise<number>;

/** A proxy for each direction between each pair of nodes, and the files that tell the nodes about them. */
export class PeerProxies {
  readonly #directory: string;
  readonly #start: StartProxy;
  readonly #portOf: (name: string) => number | null;
  /** For each node, the addresses at which it reaches its peers. */
  readonly #addresses = new Map<string, Record<string, string>>();

  constructor(directory: string, start: StartProxy, portOf: (name: string) => number | null) {
    this.#directory = directory;
    this.#start = start;
    this.#portOf = portOf;
  }

  /** Links a node to all others, unless it is linked already. Resolves with its `--peers-file`. */
  async add(name: string): Promise<string> {
    if (!this.#addresses.has(name)) await this.#link(name);
    return this.#fileOf(name);
  }

  async #link(name: string): Promise<void> {
    const own: Record<string, string> = {};
    // Start a proxy to and from each other node. A map's iterator also visits the entries added during an `await`, so
    // nodes that start at the same time are linked too.
    for (const [other, theirs] of this.#addresses) {
      own[other] = await this.#proxy(name, other);
      theirs[name] = await this.#proxy(other, name);
    }
    this.#addresses.set(name, own);
    for (const [each, addresses] of this.#addresses) writeJson(this.#fileOf(each), addresses);
  }

  async #proxy(from: string, to: string): Promise<string> {
    return `${HOST}:${await this.#start(() => this.#portOf(to), from, to)}`;
  }

  #fileOf(name: string): string {
    return join(this.#directory, `${name}-peers.json`);
  }
}
