import type { KeyRange } from "../../src/store/key-range.ts";
import type { KeyRecord, RangeItem, RangeQuery } from "../../src/store/records.ts";
import type { Compare, Operation, OperationResult, Transaction } from "../../src/store/transactions/transaction.ts";

export interface Header {
  readonly revision?: string;
}

export interface EtcdKeyValue {
  readonly key: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly value?: string;
  readonly lease?: string;
}

export interface EtcdRange {
  readonly header?: Header;
  readonly kvs?: readonly EtcdKeyValue[];
  readonly more?: boolean;
  readonly count?: string;
}

export interface EtcdTransaction {
  readonly header?: Header;
  readonly succeeded?: boolean;
  readonly responses?: readonly EtcdResult[];
}

interface EtcdResult {
  readonly response_put?: { readonly header?: Header; readonly prev_kv?: EtcdKeyValue };
  readonly response_delete_range?: {
    readonly header?: Header;
    readonly deleted?: string;
    readonly prev_kvs?: readonly EtcdKeyValue[];
  };
  readonly response_range?: EtcdRange;
  readonly response_txn?: EtcdTransaction;
}

const TARGETS = { version: "VERSION", createRevision: "CREATE", modRevision: "MOD", value: "VALUE", lease: "LEASE" };
const OPERANDS = {
  version: "version",
  createRevision: "create_revision",
  modRevision: "mod_revision",
  value: "value",
  lease: "lease",
};
const RELATIONS = { equal: "EQUAL", notEqual: "NOT_EQUAL", greater: "GREATER", less: "LESS" };
const SORT_TARGETS = { ...TARGETS, key: "KEY" };

export function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}

export function bytesOf(text = ""): Uint8Array {
  return Uint8Array.from(Buffer.from(text, "base64"));
}

/** Translates between the two systems, whose revisions differ by a constant. */
export class EtcdJson {
  readonly #offset: number;

  constructor(offset: number) {
    this.#offset = offset;
  }

  revision(revision: number): string {
    return String(revision === 0 ? 0 : revision + this.#offset);
  }

  revisionOf(text = "0"): number {
    return text === "0" ? 0 : Number(text) - this.#offset;
  }

  range({ start, end, revision, limit, only, filter, order }: RangeQuery): object {
    return {
      ...rangeOf({ start, end }),
      revision: this.revision(revision),
      limit: String(limit),
      keys_only: only === "keys",
      count_only: only === "count",
      min_mod_revision: this.revision(filter?.minModRevision ?? 0),
      max_mod_revision: this.revision(filter?.maxModRevision ?? 0),
      min_create_revision: this.revision(filter?.minCreateRevision ?? 0),
      max_create_revision: this.revision(filter?.maxCreateRevision ?? 0),
      ...(order === undefined
        ? {}
        : { sort_target: SORT_TARGETS[order.by], sort_order: order.descending ? "DESCEND" : "ASCEND" }),
    };
  }

  transaction({ compares, success, failure }: Transaction): object {
    return {
      compare: compares.map((compare) => this.#compare(compare)),
      success: success.map((operation) => this.#operation(operation)),
      failure: failure.map((operation) => this.#operation(operation)),
    };
  }

  #compare(compare: Compare): object {
    if (compare.target === "fencingToken") throw new Error("etcd has no guards");
    return {
      ...rangeOf(compare),
      target: TARGETS[compare.target],
      result: RELATIONS[compare.relation],
      [OPERANDS[compare.target]]: this.#operandOf(compare),
    };
  }

  #operandOf(compare: Compare): string {
    if (compare.target === "value") return base64(compare.operand);
    if (compare.target === "createRevision" || compare.target === "modRevision") return this.revision(compare.operand);
    return String(compare.operand);
  }

  #operation(operation: Operation): object {
    switch (operation.type) {
      case "put":
        return {
          request_put: {
            key: base64(operation.key),
            ...(operation.value === null ? { ignore_value: true } : { value: base64(operation.value) }),
            ...(operation.lease === null ? { ignore_lease: true } : { lease: String(operation.lease) }),
            prev_kv: operation.returnPrevious,
          },
        };
      case "delete":
        return { request_delete_range: { ...rangeOf(operation), prev_kv: operation.returnPrevious } };
      case "range":
        return { request_range: this.range(operation) };
      case "transaction":
        return { request_txn: this.transaction(operation) };
    }
  }

  resultsOf({ responses = [] }: EtcdTransaction): OperationResult[] {
    return responses.map((response) => this.#resultOf(response));
  }

  #resultOf({ response_put: put, response_delete_range: del, response_range: range, response_txn: txn }: EtcdResult) {
    if (put !== undefined) {
      const previous = put.prev_kv === undefined ? null : this.recordOf(put.prev_kv);
      return { type: "put", revision: this.revisionOf(put.header?.revision), previous } as const;
    }
    if (del !== undefined) {
      const previous = (del.prev_kvs ?? []).map((item) => this.itemOf(item));
      const revision = this.revisionOf(del.header?.revision);
      return { type: "delete", revision, deleted: Number(del.deleted ?? 0), previous } as const;
    }
    if (range !== undefined) return { type: "range", ...this.rangeResultOf(range) } as const;
    const revision = this.revisionOf(txn?.header?.revision);
    const succeeded = txn?.succeeded === true;
    return { type: "transaction", revision, succeeded, results: this.resultsOf(txn ?? {}) } as const;
  }

  rangeResultOf({ header, kvs = [], more = false, count = "0" }: EtcdRange) {
    const items = kvs.map((item) => this.itemOf(item));
    return { revision: this.revisionOf(header?.revision), items, more, count: Number(count) };
  }

  itemOf(item: EtcdKeyValue): RangeItem {
    return { key: bytesOf(item.key), ...this.recordOf(item) };
  }

  recordOf(item: EtcdKeyValue): KeyRecord {
    return {
      value: bytesOf(item.value),
      createRevision: this.revisionOf(item.create_revision),
      modRevision: this.revisionOf(item.mod_revision),
      version: Number(item.version ?? 0),
      lease: BigInt(item.lease ?? 0),
    };
  }
}

export function rangeOf({ start, end }: KeyRange): object {
  return { key: base64(start), range_end: base64(end) };
}
