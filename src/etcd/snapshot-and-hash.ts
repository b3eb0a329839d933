import type Long from "long";
import { limitReached } from "../base/limit-reached.ts";
import type { Backup } from "../api/service.ts";
import { LIMITS } from "../base/limits.ts";
import { hashKeys } from "./snapshot/hash.ts";
import { ETCD_CLUSTER_VERSION } from "./version.ts";
import { writeSnapshot } from "./snapshot/write-snapshot.ts";
import type { Job } from "../net/scheduler/job.ts";
import type { Steps } from "../store/steps.ts";
import { etcdError } from "./errors.ts";
import { fail, type Method, serverStream, unary } from "./method.ts";
import { toCount } from "./proto/integers.ts";
import type { CallContext } from "./call-context.ts";

/** An export keeps the member from freeing deleted keys, so we limit the number and duration of exports. */
const MAX_EXPORTS = LIMITS.exports.value;
/** The time limit of a snapshot or hash, during which deleted data cannot be freed. It fits 1.4 GiB at 20 Mbit/s. */
const EXPORT_MS = 10 * 60_000;

/** The methods that read all keys with their history. The caller must be allowed to back up or read all keys. */
export const EXPORT_METHODS: readonly Method[] = [
  serverStream(["etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", "Empty", "SnapshotResponse"], snapshot),
  unary(
    ["etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", "HashKVRequest", "HashKVResponse"],
    ({ revision }: { readonly revision: Long }, context) => hash(toCount(revision), context),
  ),
  // etcd hashes its whole database file here. Like etcd's hash, ours is only useful for comparing members.
  unary(["etcdserverpb.Maintenance/Hash", "maintenance/hash", "Empty", "HashResponse"], (_, context) =>
    hash(0, context),
  ),
];

async function* snapshot(_request: unknown, context: CallContext): AsyncIterable<object> {
  const job = await Export.start(context);
  const { size, chunks } = await job.run(writeSnapshot(job.backup.keyspace));
  let remaining = size;
  const blobs = chunks[Symbol.iterator]();
  for (let next = await job.next(blobs); next.done !== true; next = await job.next(blobs)) {
    remaining -= next.value.length;
    yield { remaining_bytes: remaining, blob: next.value, version: ETCD_CLUSTER_VERSION };
  }
}

/** Serves `Hash` and `HashKV`: hashes the keys and their history up to revision `wanted`, or up to now if it is 0. */
async function hash(wanted: number, context: CallContext): Promise<object> {
  const job = await Export.start(context);
  const keys = job.backup.keyspace.store;
  const revision = wanted || keys.revision;
  if (revision < keys.compactRevision) throw etcdError("mvcc: required revision has been compacted");
  if (revision > keys.revision) throw etcdError("mvcc: required revision is a future revision");
  return {
    hash: await job.run(hashKeys(keys, revision)),
    header: context.member.header(keys.revision),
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
  static async start(context: CallContext): Promise<Export> {
    // A local read is enough: if the member has a quorum, it caught up before it admitted the call.
    const backup = await context.service.backup("keyspace", "local");
    if (context.member.exports < MAX_EXPORTS && !context.signal.aborted) return new Export(context, backup);
    backup.release();
    if (!context.signal.aborted) limitReached("exports");
    throw etcdError("too many requests");
  }

  private constructor(context: CallContext, backup: Backup) {
    this.backup = backup;
    this.#job = context.job;
    context.member.exports += 1;
    const end = (): void => {
      if (this.#ended) return;
      this.#ended = true;
      clearTimeout(timeout);
      context.member.exports -= 1;
      backup.release();
    };
    // A call stays open until the client has read everything, so on timeout we release the state right away.
    const timeout = setTimeout(() => {
      fail(context, etcdError("request timed out"));
      end();
    }, EXPORT_MS).unref();
    context.signal.addEventListener("abort", end);
  }

  run<T>(steps: Steps<T>): Promise<T> {
    return this.#job.compute({ next: () => this.#step(steps) });
  }

  /** Takes the next item in the call's time slice. */
  next<T>(items: Iterator<T>): Promise<IteratorResult<T>> {
    return this.#job.taskQueue.call(() => this.#step(items));
  }

  /** Runs one step of the snapshot or hash. Throws if the export has ended, or its state may no longer be read. */
  #step<T, Result>(steps: Iterator<T, Result, undefined>): IteratorResult<T, Result> {
    if (this.#ended) throw etcdError("request timed out");
    this.backup.checkMemory();
    return steps.next();
  }
}
