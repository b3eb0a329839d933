import type Long from "long";
import type { Backup } from "../api/service.ts";
import { LIMITS } from "../errors/limits.ts";
import { hashKeys } from "../etcd-snapshot/hash.ts";
import { ETCD_STORAGE_VERSION } from "../etcd-snapshot/records.ts";
import { writeSnapshot } from "../etcd-snapshot/write-snapshot.ts";
import type { Job } from "../scheduler/job.ts";
import type { Steps } from "../state/steps.ts";
import { etcdError } from "./errors.ts";
import { fail, type Method, serverStream, unary } from "./method.ts";
import { toCount } from "./proto/integers.ts";
import type { Store } from "./store.ts";

/** An export keeps the member from freeing deleted keys, so we limit the number and duration of exports. */
const MAX_EXPORTS = LIMITS.exports.value;
/** The member cannot free deleted data during an export. At 20 Mbit/s, this time allows for 1.4 GiB. */
const EXPORT_MS = 10 * 60_000;

/** The methods that read all keys with their history. The caller must be allowed to back up or read all keys. */
export const EXPORT_METHODS: readonly Method[] = [
  serverStream(["etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", "Empty", "SnapshotResponse"], snapshot),
  unary(
    ["etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", "HashKVRequest", "HashKVResponse"],
    ({ revision }: { readonly revision: Long }, store) => hash(toCount(revision), store),
  ),
  // etcd hashes its whole database file here. Like etcd's hash, ours is only useful for comparing members.
  unary(["etcdserverpb.Maintenance/Hash", "maintenance/hash", "Empty", "HashResponse"], (_, store) => hash(0, store)),
];

async function* snapshot(_request: unknown, store: Store): AsyncIterable<object> {
  const job = await Export.start(store);
  const { size, chunks } = await job.run(writeSnapshot(job.backup.keyspace));
  let remaining = size;
  const blobs = chunks[Symbol.iterator]();
  for (let next = await job.next(blobs); next.done !== true; next = await job.next(blobs)) {
    remaining -= next.value.length;
    yield { remaining_bytes: remaining, blob: next.value, version: ETCD_STORAGE_VERSION };
  }
}

/** `wanted` is a revision, or 0 for the current one. */
async function hash(wanted: number, store: Store): Promise<object> {
  const job = await Export.start(store);
  const keys = job.backup.keyspace.store;
  const revision = wanted || keys.revision;
  if (revision < keys.compactRevision) throw etcdError("mvcc: required revision has been compacted");
  if (revision > keys.revision) throw etcdError("mvcc: required revision is a future revision");
  return {
    hash: await job.run(hashKeys(keys, revision)),
    header: store.member.header(keys.revision),
    compact_revision: keys.compactRevision || -1,
    hash_revision: revision,
  };
}

/** A frozen state that one call reads. It is released when the call is over or its time is up. */
class Export {
  readonly backup: Backup;
  readonly #job: Job;
  #ended = false;

  /** Throws "too many requests" if the member runs too many exports. */
  static async start(store: Store): Promise<Export> {
    // If the member has a quorum, it caught up before it admitted the call.
    const backup = await store.service.backup("keyspace", "local");
    if (store.member.exports < MAX_EXPORTS && !store.signal.aborted) return new Export(store, backup);
    backup.release();
    throw etcdError("too many requests");
  }

  private constructor(store: Store, backup: Backup) {
    this.backup = backup;
    this.#job = store.job;
    store.member.exports += 1;
    const end = (): void => {
      if (this.#ended) return;
      this.#ended = true;
      clearTimeout(timeout);
      store.member.exports -= 1;
      backup.release();
    };
    // A call stays open until the client has read everything, so on timeout we release the state right away.
    const timeout = setTimeout(() => {
      fail(store, etcdError("request timed out"));
      end();
    }, EXPORT_MS).unref();
    store.signal.addEventListener("abort", end);
  }

  run<T>(steps: Steps<T>): Promise<T> {
    return this.#job.compute({ next: () => this.#step(steps) });
  }

  /** Takes the next item in the call's turn. */
  next<T>(items: Iterator<T>): Promise<IteratorResult<T>> {
    return this.#job.lane.call(() => this.#step(items));
  }

  /** Throws if the frozen state may no longer be read. */
  #step<T, Result>(steps: Iterator<T, Result, undefined>): IteratorResult<T, Result> {
    if (this.#ended) throw etcdError("request timed out");
    this.backup.checkMemory();
    return steps.next();
  }
}
