import { isToTheEnd } from "../../src/store/key-range.ts";
import { NO_LEASE, type RangeResult } from "../../src/store/records.ts";
import type { Operation, OperationResult, Transaction } from "../../src/store/transactions/transaction.ts";
import { bytes, compact, del, from, get, grant, key, put, puts, run, watch, when } from "./builders.ts";
import { type Answer, refused, type Request } from "./requests.ts";

interface Difference {
  readonly why: string;
  readonly requests: readonly Request[];
  /** The answers of the two systems to the last request. */
  readonly etcd: Answer;
  readonly synod: Answer;
}

const written = { type: "put", revision: 2, previous: null } as const;
const first = { value: bytes("v"), createRevision: 2, modRevision: 2, version: 1, lease: NO_LEASE };
const deleted = { key: bytes("a"), revision: 3, record: null };

const withoutValue = (lease: bigint): Answer => ({
  ...{ type: "range", revision: 2, more: false, count: 1 },
  items: [{ ...first, key: bytes("a"), value: bytes(""), lease }],
});

/**
 * Where synod's own API differs from etcd on purpose. The etcd port hides four of these: the revision of a nested
 * transaction, the previous value at the compacted revision, and both bounds of a time to live.
 */
export const DIFFERENCES: Readonly<Record<string, Difference>> = {
  "the revision of a nested transaction": {
    why: "etcd leaves it out. In synod it means the same as in any other step.",
    requests: [run(run(put("a")))],
    etcd: {
      ...{ type: "transaction", revision: 2, succeeded: true },
      results: [{ type: "transaction", revision: 0, succeeded: true, results: [written] }],
    },
    synod: {
      ...{ type: "transaction", revision: 2, succeeded: true },
      results: [{ type: "transaction", revision: 2, succeeded: true, results: [written] }],
    },
  },
  "a put of a key that the same transaction deletes with all keys after it": {
    why: "etcd refuses this only if the range has an end. Without one, a put that keeps the value can crash it.",
    requests: [run(del(from("a")), put("b"))],
    etcd: {
      ...{ type: "transaction", revision: 2, succeeded: true },
      results: [{ type: "delete", revision: 1, deleted: 0, previous: [] }, written],
    },
    synod: refused("SYNOD_ERR_TRANSACTION"),
  },
  "a put of a key that a later nested transaction deletes": {
    why: "etcd refuses this only if the delete comes first.",
    requests: [run(run(put("a")), run(del(key("a"))))],
    etcd: {
      ...{ type: "transaction", revision: 2, succeeded: true },
      results: [
        { type: "transaction", revision: 0, succeeded: true, results: [written] },
        {
          ...{ type: "transaction", revision: 0, succeeded: true },
          results: [{ type: "delete", revision: 2, deleted: 1, previous: [{ key: bytes("a"), ...first }] }],
        },
      ],
    },
    synod: refused("SYNOD_ERR_TRANSACTION"),
  },
  "the number of steps in all branches together": {
    why: "etcd has no limit on it. In synod, nesting cannot make one request hold up all other clients.",
    requests: [
      when(
        [],
        [],
        Array.from({ length: 11 }, (_, index) => run(...puts(100, index * 100))),
      ),
    ],
    etcd: { type: "transaction", revision: 1, succeeded: true, results: [] },
    synod: refused("SYNOD_ERR_TRANSACTION"),
  },
  "the previous value of a change at the compacted revision": {
    why: "etcd forgets it. synod keeps it as long as the change, because some watchers cannot do without.",
    requests: [run(put("a")), run(del(key("a"))), compact(3), watch(3)],
    etcd: { type: "changes", changes: [{ ...deleted, previous: null }] },
    synod: { type: "changes", changes: [{ ...deleted, previous: first }] },
  },
  "the lease in a range without values": {
    why: "etcd leaves it out since 3.7. A program that was written for an older etcd would take the key for permanent.",
    requests: [grant(7n), run(put("a", "v", 7n)), get(key("a"), { only: "keys" })],
    etcd: withoutValue(NO_LEASE),
    synod: withoutValue(7n),
  },
  "the shortest time to live": {
    why: "etcd raises it to 2 seconds, which follow from its election timeout. synod counts log time.",
    requests: [grant(7n, 1_000)],
    etcd: { type: "leaseGranted", id: 7n, ttlMs: 2_000 },
    synod: { type: "leaseGranted", id: 7n, ttlMs: 1_000 },
  },
  "the longest time to live": {
    why: "etcd allows 285 years. A TTL above 30 days is rather a mistake in the unit.",
    requests: [grant(7n, 9_000_000_000_000)],
    etcd: { type: "leaseGranted", id: 7n, ttlMs: 9_000_000_000_000 },
    synod: refused("SYNOD_ERR_TTL"),
  },
  "the longest key": {
    why: "etcd limits only the whole request. Long keys would make every member's index large.",
    requests: [{ type: "put", key: new Uint8Array(8_193), value: bytes("v") }],
    etcd: { type: "written", revision: 2 },
    synod: refused("SYNOD_ERR_KEY_LENGTH"),
  },
};

/** Sorts after all keys in these tests. */
const AFTER_ALL = new Uint8Array(8).fill(0xff);

/** Adapts a request so that etcd responds like synod: deletes in transactions get a range end. */
export function forEtcd(request: Request): Request {
  return request.type === "transaction" ? { ...request, ...withEnds(request) } : request;
}

function withEnds({ compares, success, failure }: Transaction): Transaction {
  return { compares, success: success.map(withEnd), failure: failure.map(withEnd) };
}

function withEnd(operation: Operation): Operation {
  if (operation.type === "transaction") return { ...operation, ...withEnds(operation) };
  return operation.type === "delete" && isToTheEnd(operation) ? { ...operation, end: AFTER_ALL } : operation;
}

/** Whether synod rightly refuses a transaction that etcd may accept, because one nested transaction undoes another. */
export function isRefusedOnlyHere(request: Request, answer: Answer): boolean {
  return (
    request.type === "transaction" &&
    answer.type === "refused" &&
    answer.code === "SYNOD_ERR_TRANSACTION" &&
    hasNestedSiblings(request)
  );
}

function hasNestedSiblings({ success, failure }: Transaction): boolean {
  return [success, failure].some((branch) => {
    const nested = branch.filter((operation) => operation.type === "transaction");
    return nested.length > 1 || nested.some(hasNestedSiblings);
  });
}

/** The part of an answer that must be equal. `compactRevision` is the oldest revision that can be read. */
export function comparable(answer: Answer, compactRevision: number): Answer {
  if (answer.type === "transaction") return { ...answer, results: answer.results.map(comparableResult) };
  if (answer.type === "range") return withoutLeasesOfKeys(answer);
  if (answer.type !== "changes") return answer;
  const changes = answer.changes.map((change) =>
    change.revision === compactRevision ? { ...change, previous: null } : change,
  );
  return { ...answer, changes };
}

function withoutLeasesOfKeys<T extends Pick<RangeResult, "items">>(range: T): T {
  return { ...range, items: range.items.map((item) => (item.value.length > 0 ? item : { ...item, lease: NO_LEASE })) };
}

function comparableResult(result: OperationResult): OperationResult {
  if (result.type === "range") return withoutLeasesOfKeys(result);
  if (result.type !== "transaction") return result;
  return { ...result, revision: 0, results: result.results.map(comparableResult) };
}
