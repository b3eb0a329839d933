import type { OpenWatches } from "../../api/types.ts";
import { LIMITS } from "../../base/limits.ts";
import type { KeyRange } from "../../store/key-range.ts";

const MAX_LISTED = LIMITS.listedWatches.value;
/** The start and end keys of a listed watch are cut off at this length, so that the list stays below 1 MiB. */
const MAX_BOUND_BYTES = 1_024;

/** The open watches of each client on one member. */
export class WatchTable {
  readonly #clients = new Map<string, Set<KeyRange>>();

  /** Records an open watch. The `range` object identifies it, so two watches must not share one. */
  add(client: string, range: KeyRange): void {
    this.#clients.getOrInsertComputed(client, () => new Set()).add(range);
  }

  delete(client: string, range: KeyRange): void {
    this.#clients.get(client)?.delete(range);
    if (this.count(client) === 0) this.#clients.delete(client);
  }

  count(client: string): number {
    return this.#clients.get(client)?.size ?? 0;
  }

  /**
   * Lists the watches of all clients, or of `only` one. `MAX_LISTED` is split evenly, so that a client with many
   * watches cannot crowd out the others.
   */
  list(only?: string): OpenWatches {
    const names = only === undefined ? first(this.#clients.keys(), MAX_LISTED) : [only];
    const clients = names.flatMap((client) => {
      const ranges = this.#clients.get(client);
      if (ranges === undefined) return [];
      const listed = first(ranges, Math.floor(MAX_LISTED / names.length));
      return {
        client,
        count: ranges.size,
        ranges: listed.map(({ start, end }) => ({ start: bound(start), end: bound(end) })),
      };
    });
    return { clients, more: only === undefined && this.#clients.size > MAX_LISTED };
  }
}

function first<T>(items: Iterable<T>, count: number): T[] {
  const found: T[] = [];
  for (const item of items) if (found.push(item) === count) break;
  return found;
}

function bound(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, MAX_BOUND_BYTES)).toString("base64");
}
