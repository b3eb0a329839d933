import { oneKey } from "../key-range.ts";
import { best, withoutValue } from "../read-range.ts";
import type { RangeItem, RangeOrder, RangeQuery } from "../records.ts";
import type { Steps } from "../steps.ts";
import type { SeenPart } from "./seen-parts.ts";

/** Turns the records of a chunk into what the caller needs, such as their bytes in a response. */
export type Convert<T> = (items: readonly RangeItem[]) => T;

export interface RecordChunk<T> {
  /** The converted records. Empty this list before you wait, because memory accounting does not count it. */
  readonly parts: T[];
  /** The number of records. */
  readonly count: number;
  /** Whether the range has more records, even beyond the limit. */
  readonly more: boolean;
}

/** How a member or a client reads past revisions. */
export interface HistoryReader {
  /** Reads an unsorted query to its end or its limit. */
  chunks<T>(query: RangeQuery, convert: Convert<T>): AsyncIterable<RecordChunk<T>>;
  compute<T>(steps: Steps<T>): Promise<T>;
  /** Reserves memory for records that the caller keeps. Throws if there is none left. */
  reserve(items: readonly RangeItem[]): void;
}

/** The records that one step of a transaction saw. They can be read several times, while their history lasts. */
export class StepRecords {
  /** Whether the step's limit has cut off records. It is known after the first reading. */
  more = false;
  readonly #history: HistoryReader;
  readonly #query: RangeQuery;
  readonly #findParts: () => Promise<SeenPart[]>;
  #sorted: SeenPart[] | null = null;

  constructor(history: HistoryReader, query: RangeQuery, findParts: () => Promise<SeenPart[]>) {
    this.#history = history;
    this.#query = query;
    this.#findParts = findParts;
  }

  /** Reads the step's records in chunks, and yields each chunk as converted by `convert`. */
  async *chunks<T>(convert: Convert<T>): AsyncGenerator<T[], void, undefined> {
    const { order, ...unsorted } = this.#query;
    const parts = order === undefined ? await this.#findParts() : (this.#sorted ??= await this.#sortedParts(order));
    let left = unsorted.limit || Infinity;
    for (const { start, end, revision } of parts) {
      // Once the request's limit is reached, read one more record, to learn whether to set `more`.
      const limit = left === Infinity ? 0 : Math.max(left, 1);
      for await (const chunk of this.#history.chunks({ ...unsorted, start, end, revision, limit }, convert)) {
        left -= chunk.count;
        if (left >= 0 && chunk.count > 0) yield chunk.parts;
        this.more = left < 0 || (left === 0 && chunk.more);
        if (this.more) return;
      }
    }
  }

  /** Reads all records, and reserves memory for what `keep` makes of them. */
  async collect(keep = (item: RangeItem): RangeItem => item): Promise<RangeItem[]> {
    const { order, only, limit } = this.#query;
    if (order !== undefined) {
      const sorted = await this.#sort(order, keep);
      this.more = sorted.length > (limit || Infinity);
      const items = sorted.slice(0, limit || Infinity);
      return only === "keys" ? items.map(withoutValue) : items;
    }
    const all: RangeItem[] = [];
    for await (const [items = []] of this.chunks((chunk) => chunk.map(keep))) {
      this.#history.reserve(items);
      all.push(...items);
    }
    return all;
  }

  /** The sorted records, up to one beyond the limit. The limit on a transaction's cost bounds their number. */
  async #sort(order: RangeOrder, keep: (item: RangeItem) => RangeItem): Promise<RangeItem[]> {
    const { order: _order, only, limit, ...query } = this.#query;
    const unsorted = { ...query, limit: 0, ...(only && order.by !== "value" && { only }) };
    const all = await new StepRecords(this.#history, unsorted, this.#findParts).collect(keep);
    return this.#history.compute(best(all, order, (limit || Infinity) + 1));
  }

  /** A one-key range for each sorted record, so that the values can be read later and need not fit in memory. */
  async #sortedParts(order: RangeOrder): Promise<SeenPart[]> {
    // Copy the key, because it shares a buffer with the value and would keep that in memory.
    const sorted = await this.#sort(order, (item) => ({
      ...(order.by === "value" ? item : withoutValue(item)),
      key: new Uint8Array(item.key),
    }));
    const oldest = (await this.#findParts()).reduce((least, { revision }) => Math.min(least, revision), Infinity);
    return sorted.map(({ key, modRevision }) => ({ ...oneKey(key), revision: Math.max(oldest, modRevision) }));
  }
}
