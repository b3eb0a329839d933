import { type KeyRange, oneKey } from "../../store/key-range.ts";
import { best, withoutValue } from "../../store/read-range.ts";
import type { RangeItem, RangeOrder } from "../../store/records.ts";
import { type SeenPart, seenParts } from "../../store/transactions/seen-parts.ts";
import type {
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from "../../store/transactions/transaction.ts";
import type { CallContext } from "../call-context.ts";
import { overlap, type Span, spansOf } from "./overlaps.ts";
import { type Chunk, type Convert, type Cursor, FIRST_CHUNK_ITEMS, readChunk } from "./range-chunks.ts";
import type { RangeOperation } from "./requests.ts";
import { isCutShort, reserveItems } from "./whole-range.ts";

// The state returns at most 1 MiB of records for a transaction, and none for a retry. etcd's clients expect all of
// them, so the member reads them from the history.

interface Step {
  readonly operation: Exclude<Operation, { type: "transaction" }>;
  readonly result: OperationResult;
}

/** Whether the state machine left key-value records out of a transaction's result, because they were too large. */
export function lacksRecords(transaction: Transaction, outcome: TransactionResult): boolean {
  return stepsOf(transaction, outcome).some(isIncomplete);
}

/** For each step of a transaction that returns records, maps its result to a reader of them from the history. */
export async function findRecords(
  context: CallContext,
  transaction: Transaction,
  outcome: TransactionResult,
): Promise<ReadonlyMap<OperationResult, StepRecords>> {
  const steps = stepsOf(transaction, outcome);
  const spans = await context.job.compute(spansOf(steps.map(rangeOf)));
  const changes = steps.flatMap((step, index) =>
    hasChanged(step) ? { index, range: rangeOf(step), span: spans[index] as Span } : [],
  );
  const partsOf = async (query: RangeOperation, index: number): Promise<SeenPart[]> => {
    if (query.revision !== 0) return [query];
    const near = changes.filter(({ span }) => overlap(span, spans[index] as Span));
    const earlier = near.filter((change) => change.index < index).map(({ range }) => range);
    return context.job.compute(seenParts(query, { earlier, later: earlier.length < near.length }, outcome.revision));
  };
  const records = new Map<OperationResult, StepRecords>();
  for (const [index, step] of steps.entries()) {
    const query = queryOf(step);
    if (query !== null) records.set(step.result, new StepRecords(context, query, () => partsOf(query, index)));
  }
  return records;
}

/** Adds all records to a result. They must fit into the memory for clients. */
export async function addRecords(
  context: CallContext,
  transaction: Transaction,
  outcome: TransactionResult,
): Promise<TransactionResult> {
  const whole = structuredClone(outcome);
  for (const [result, records] of await findRecords(context, transaction, whole)) {
    const items = await records.collect();
    if (result.type === "range") Object.assign(result, { items, more: records.more });
    else Object.assign(result, { previous: result.type === "put" ? (items[0] ?? null) : items });
  }
  return whole;
}

/** The records that one step saw. They can be read several times, for as long as the call holds their history. */
export class StepRecords {
  /** Whether the step's limit has cut off records. It is known after the first reading. */
  more = false;
  readonly #context: CallContext;
  readonly #query: RangeOperation;
  readonly #findParts: () => Promise<SeenPart[]>;
  #sorted: SeenPart[] | null = null;

  constructor(context: CallContext, query: RangeOperation, findParts: () => Promise<SeenPart[]>) {
    this.#context = context;
    this.#query = query;
    this.#findParts = findParts;
  }

  /** Reads the step's records in chunks, and yields each chunk as converted by `convert`. */
  async *chunks<T extends { readonly length: number }>(convert: Convert<T>): AsyncGenerator<T[], void, undefined> {
    const { order, ...unsorted } = this.#query;
    const parts = order === undefined ? await this.#findParts() : (this.#sorted ??= await this.#sort(order));
    let left = unsorted.limit || Infinity;
    for (const { start, end, revision } of parts) {
      // Once the request's limit is reached, read one more record, to learn whether to set `more`.
      const limit = left === Infinity ? 0 : Math.max(left, 1);
      const query = { ...unsorted, start, end, revision, limit, readsHeld: true } as const;
      for (let cursor: Cursor | null = { query, chunkItems: FIRST_CHUNK_ITEMS }; cursor !== null;) {
        const chunk: Chunk<T> = await readChunk(this.#context, cursor, convert);
        left -= chunk.count;
        if (left >= 0 && chunk.count > 0) yield chunk.parts;
        this.more = left < 0 || (left === 0 && chunk.more);
        if (this.more) return;
        cursor = chunk.next;
      }
    }
  }

  /** Reads all records, and reserves memory for what `keep` makes of them. */
  async collect(keep = (item: RangeItem): RangeItem => item): Promise<RangeItem[]> {
    const all: RangeItem[] = [];
    for await (const [items = []] of this.chunks((chunk) => chunk.map(keep))) {
      reserveItems(this.#context, items);
      all.push(...items);
    }
    return all;
  }

  /**
   * Sorts the step's records, and returns a one-key range for each, so that the values can be read later and need not
   * fit in memory. The limit on a transaction's cost bounds the number of keys.
   */
  async #sort(order: RangeOrder): Promise<SeenPart[]> {
    const { order: _order, only: _only, limit, ...query } = this.#query;
    // Copy the key, because it shares a buffer with the value and would keep that in memory.
    const keep = (item: RangeItem): RangeItem => ({
      ...(order.by === "value" ? item : withoutValue(item)),
      key: new Uint8Array(item.key),
    });
    const parts = await this.#findParts();
    const all = await new StepRecords(this.#context, { ...query, limit: 0 }, async () => parts).collect(keep);
    const oldest = parts.reduce((least, { revision }) => Math.min(least, revision), Infinity);
    const sorted = await this.#context.job.compute(best(all, order, (limit || Infinity) + 1));
    return sorted.map(({ key, modRevision }) => ({ ...oneKey(key), revision: Math.max(oldest, modRevision) }));
  }
}

function rangeOf({ operation }: Step): KeyRange {
  return operation.type === "put" ? oneKey(operation.key) : operation;
}

function hasChanged({ result }: Step): boolean {
  return result.type === "put" || (result.type === "delete" && result.deleted > 0);
}

/** The query for the records of a step; null if it wants none. */
function queryOf(step: Step): RangeOperation | null {
  const { operation } = step;
  if (operation.type === "range") return operation.only === "count" ? null : operation;
  const { start, end } = rangeOf(step);
  return operation.returnPrevious ? { type: "range", start, end, revision: 0, limit: 0 } : null;
}

function isIncomplete({ operation, result }: Step): boolean {
  if (operation.type === "range" && result.type === "range") return isCutShort(operation, result);
  if (operation.type !== "delete" || result.type !== "delete") return false;
  return operation.returnPrevious && result.previous.length < result.deleted;
}

/** The steps that ran, in order, with nested transactions flattened. */
function stepsOf(transaction: Transaction, { succeeded, results }: TransactionResult, steps: Step[] = []): Step[] {
  const branch = succeeded ? transaction.success : transaction.failure;
  results.forEach((result, index) => {
    const operation = branch[index] as Operation;
    if (operation.type === "transaction") stepsOf(operation, result as TransactionResult, steps);
    else steps.push({ operation, result });
  });
  return steps;
}
