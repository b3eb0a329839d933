import { LIMITS } from "../base/limits.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Keyspace } from "./keyspace.ts";
import { leaseStatus } from "./leases/lease-table.ts";
import { listLocks } from "./locks/list-locks.ts";
import type { Query, QueryResult } from "./queries.ts";
import { MAX_ANSWER_BYTES, readRange } from "./read-range.ts";
import { type LeaseId, NO_LEASE, type RangeQuery } from "./records.ts";
import type { Steps } from "./steps.ts";
import { revisionError } from "./transactions/run.ts";

/** The maximum number of leases, or keys attached to one lease, that a response lists. */
const MAX_LISTED = LIMITS.listedLeases.value;

type Moment = Pick<RangeQuery, "revision" | "readsHeld">;

/**
 * Answers a query against the state as of the first step. Commands may be applied between the steps. Throws
 * `SYNOD_ERR_COMPACTED` or `SYNOD_ERR_FUTURE_REVISION` if the revision cannot be read.
 */
export function* answerQuery(keys: Keyspace, query: Query, logTimeMs: number): Steps<QueryResult> {
  const { revision } = keys.store;
  switch (query.type) {
    case "range":
      return { type: "range", revision, ...(yield* readAt(keys, query, (at) => readRange(keys.store, query, at))) };
    case "locks":
      return {
        type: "locks",
        ...(yield* readAt(keys, query, (at) => listLocks(keys, { ...query, revision: at }, logTimeMs))),
      };
    case "history":
      return { type: "history", ...(yield* keys.store.past.survey(query, revision)) };
    case "deletion":
      checkRevision(keys.store, query.revision, query);
      return { type: "deletion", revision, deletion: keys.store.past.deletion(query.key, query.revision || revision) };
    case "size":
      return { type: "size", revision, bytes: yield* keys.prefixSizes.of(query.prefix) };
    case "lease": {
      const lease = keys.leases.get(query.id);
      if (lease === undefined) return { type: "lease", revision, lease: null, keys: [], more: false };
      const listed = query.keys ? keysOfLease(keys, lease.id, query.after) : { keys: [], more: false };
      return { type: "lease", revision, lease: leaseStatus(lease, logTimeMs), ...listed };
    }
    case "leases": {
      const leases = [];
      for (const lease of keys.leases.all(query.after)) {
        if (leases.length === MAX_LISTED) return { type: "leases", revision, leases, more: true };
        leases.push(leaseStatus(lease, logTimeMs));
      }
      return { type: "leases", revision, leases, more: false };
    }
    case "ttls": {
      const remainingMs = query.keys.map((key) => {
        const lease = keys.leases.get(keys.store.get(key)?.lease ?? NO_LEASE);
        return lease?.implicit === true ? leaseStatus(lease, logTimeMs).remainingMs : null;
      });
      return { type: "ttls", revision, remainingMs };
    }
  }
}

/**
 * Lists the keys of a lease, up to `MAX_LISTED` keys or `MAX_ANSWER_BYTES`. The limit in bytes matters for long keys,
 * because a client closes its connection if an answer is too large.
 */
function keysOfLease(keyspace: Keyspace, id: LeaseId, after?: Uint8Array): { keys: Uint8Array[]; more: boolean } {
  const keys: Uint8Array[] = [];
  for (let bytes = 0; ;) {
    const page = keyspace.keysOf(id, keyspace.store.keysPerStep, keys.at(-1) ?? after);
    for (const key of page) {
      bytes += key.length;
      if (keys.length === MAX_LISTED || bytes > MAX_ANSWER_BYTES) return { keys, more: true };
      keys.push(key);
    }
    if (page.length < keyspace.store.keysPerStep) return { keys, more: false };
  }
}

function* readAt<T>({ store }: Keyspace, query: Moment, read: (revision: number) => Steps<T>): Steps<T> {
  const revision = query.revision === 0 ? store.revision : query.revision;
  checkRevision(store, revision, query);
  const answer = yield* read(revision);
  // Check again, because the revision may have been compacted between the steps of the read.
  checkRevision(store, revision, query);
  return answer;
}

function checkRevision(store: Keyspace["store"], asked: number, { readsHeld }: Moment): void {
  const error = revisionError(store, asked);
  if (error === null) return;
  if (error === "SYNOD_ERR_COMPACTED" && readsHeld && asked >= store.history.heldRevision) return;
  const { revision, compactRevision } = store;
  throw new SynodError(error, undefined, { revision, compactRevision });
}
