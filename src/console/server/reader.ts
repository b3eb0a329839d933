import type { Query, QueryResult, RangeQuery, RangeResult } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { type ByteString, bytesOf } from "../../store/key.ts";
import { type KeyRange, keysWithPrefix } from "../../store/key-range.ts";
import { sizeOf } from "../../store/read-range.ts";

/** The cluster reads and bytes that one console request may use. Beyond either, it starts no new batch of reads. */
export const BUDGET = { reads: 1_500, bytes: 8 * 2 ** 20 };
const BATCH = 8;
/** The timeout for confirming the revision with a quorum. After it, the viewer gets a stale answer and a warning. */
const QUORUM_MS = 2_000;

/** The part of a client that cannot write. */
export type Source = Pick<RawClient, "read">;

export function under(prefix: ByteString): KeyRange {
  return keysWithPrefix(bytesOf(prefix));
}

/** The reads of one request. Only `confirm` involves the leader; one member answers the others from its own copy. */
export class Reader {
  /** The prefixes that the viewer may read, in order. None lies inside another. */
  readonly roots: readonly ByteString[];
  readonly spent = { reads: 0, bytes: 0 };
  isStale = false;
  readonly #source: Source;
  readonly #signal: AbortSignal | undefined;
  #confirmed = 0;

  constructor(source: Source, readable: readonly ByteString[], signal?: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
    const prefixes = [...new Set(readable)].sort();
    this.roots = prefixes.filter((prefix) => !prefixes.some((other) => other !== prefix && prefix.startsWith(other)));
  }

  get isSpent(): boolean {
    return this.spent.reads >= BUDGET.reads || this.spent.bytes >= BUDGET.bytes;
  }

  mayRead(prefix: ByteString): boolean {
    return this.roots.some((root) => prefix.startsWith(root));
  }

  /** The parts of a prefix that the viewer may read. */
  partsOf(prefix: ByteString): readonly ByteString[] {
    return this.mayRead(prefix) ? [prefix] : this.roots.filter((root) => root.startsWith(prefix));
  }

  /** Asks a quorum for the current revision. If a member then answers from an older one, the data is marked stale. */
  async confirm(): Promise<void> {
    const query = { type: "range", ...under(this.roots[0] ?? ""), revision: 0, limit: 0, only: "count" } as const;
    try {
      this.#confirmed = (await this.#source.read(query, { timeoutMs: QUORUM_MS, signal: this.#signal })).revision;
    } catch (error) {
      if (!(error instanceof SynodError) || error.kind.status < 500) throw error;
      this.#confirmed = Infinity;
    }
  }

  async read<T extends Query["type"]>(
    query: Query & { readonly type: T },
  ): Promise<QueryResult & { readonly type: T }> {
    this.spent.reads += 1;
    const result = await this.#source.read<T>(query, { consistency: "local", signal: this.#signal });
    this.spent.bytes += bytesIn(result);
    this.isStale ||= result.revision < this.#confirmed;
    return result;
  }

  range(range: KeyRange, options: Partial<RangeQuery> & { readonly limit: number }): Promise<RangeResult> {
    return this.read<"range">({ type: "range", revision: 0, ...range, ...options });
  }

  /** The readable keys with a prefix. A member counts them without visiting them. */
  async count(prefix: ByteString): Promise<number> {
    let count = 0;
    for (const part of this.partsOf(prefix))
      count += (await this.range(under(part), { limit: 0, only: "count" })).count;
    return count;
  }

  /**
   * Calls `read` for the items in batches. Stops early, with fewer results, once the request has spent its `BUDGET`.
   */
  async map<T, Result>(items: readonly T[], read: (item: T) => Promise<Result>): Promise<Result[]> {
    const results: Result[] = [];
    for (let at = 0; at < items.length && !this.isSpent; at += BATCH)
      results.push(...(await Promise.all(items.slice(at, at + BATCH).map(read))));
    return results;
  }
}

function bytesIn(result: QueryResult): number {
  if (result.type === "range") return sizeOf(result.items);
  if (result.type === "locks") return sizeOf(result.contenders);
  return result.type === "lease" ? result.keys.reduce((sum, key) => sum + key.length, 0) : 0;
}
