import type { Bytes } from "../api/bytes.ts";
import type { Selection } from "../api/selection.ts";
import type { Consistency } from "../api/types.ts";
import type { Clock } from "../base/time/clock.ts";
import type { Credentials } from "../security/credentials/credentials.ts";
import type { Tracer } from "./tracing.ts";

/** The options of `new SynodClient`. */
export interface ClientOptions {
  /**
   * `host:port` or URL of one or more members; a host alone has port 7400. Any member serves any request. Default: the
   * endpoints in the environment variable SYNOD_ENDPOINT, separated by commas, or else in the `url` file of the
   * credentials directory.
   */
  readonly endpoints?: readonly string[];
  /** For a secure cluster. Default: the directory in the environment variable SYNOD_CREDENTIALS. `false` means none. */
  readonly credentials?: Credentials | false | undefined;
  /** Timeout for a call, including retries. Default: 10 s. */
  readonly timeoutMs?: number;
  /**
   * How many calls the client sends before it waits for a response. Default: 1,024, at most 4,000. Further calls wait
   * their turn, within their timeouts. With 100,000 open calls, the next one fails with `SYNOD_ERR_BUSY`.
   */
  readonly maxOutstanding?: number;
  /** Records calls and held locks as OpenTelemetry spans. Pass `trace.getTracer("synod")`. Default: no spans. */
  readonly tracer?: Tracer | undefined;
  /** @internal */
  readonly clock?: Clock;
}

/** The options of `close`. */
export interface CloseOptions {
  /**
   * How long to wait for running functions, in milliseconds. After that, their signals are aborted, their calls fail,
   * and their locks expire with the TTL. A later call can shorten the limit. Default: no limit.
   */
  readonly timeoutMs?: number;
}

/** The abort signal that every call accepts among its options. */
export interface SignalOption {
  /**
   * Ends the call, which rejects with the signal's reason. A write that was already sent rejects with
   * `SYNOD_ERR_OUTCOME_UNKNOWN` instead. It also ends what the call began: a watch, mirror, registration or lease.
   */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a call that has a time limit. */
export interface CallOptions extends SignalOption {
  /** Replaces the client's timeout for this call. */
  readonly timeoutMs?: number;
}

/** Locks and scheduled jobs have keys that end with `~synod`. Prefixes and ranges leave them out. */
export interface OwnKeysOption {
  /** Treats synod's own keys like all others: ranges include them, and you can write them. Default: false. */
  readonly ownKeys?: boolean;
}

/** The options of a write. `undefined` is refused, because an unset variable must not silently drop a condition. */
export interface WriteOptions extends CallOptions, OwnKeysOption {
  /**
   * Write only if the key's `modRevision` equals this value; 0 means that the key must not exist. Otherwise throws
   * `SYNOD_ERR_PRECONDITION`.
   */
  readonly prevRevision?: number;
  /**
   * For ten minutes, another write with this key is not executed, whichever process sends it. It returns the first
   * result. The client's own retries need none. A fence is part of the write, so the lock's next holder needs a new
   * key. Each namespace has keys of its own. The call times out within five minutes. A client can use up to 80,000 keys
   * in ten minutes. Further ones get `SYNOD_ERR_BUSY`.
   */
  readonly idempotencyKey?: string;
}

/** The options of `put`. Without `ttlMs` or `lease`, the key becomes permanent. */
export interface PutOptions extends WriteOptions {
  /** Deletes the key after this time, from 1 second to 30 days. Each put starts the time again. */
  readonly ttlMs?: number;
  /** The id of a lease. The key is deleted when that lease ends. */
  readonly lease?: string;
}

/** The options of `update`. Without `ttlMs`, the key keeps its lease or TTL. */
export interface UpdateOptions extends CallOptions {
  /**
   * Deletes the key after this time, from 1 second to 30 days. A key that already has a TTL or a lease keeps it, so a
   * counter has a fixed window.
   */
  readonly ttlMs?: number;
  /** Starts `ttlMs` again with each update, so the key lives until it is left alone. Default: false. */
  readonly sliding?: boolean;
}

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /** `local` answers from one member's state, which may be old. Default: `linearizable`. */
  readonly consistency?: Consistency;
  /** Read the store as it was at this revision. Throws `SYNOD_ERR_COMPACTED` if that is no longer possible. */
  readonly revision?: number;
}

/** The options of `list`. Its timeout is for each page. */
export interface ListOptions extends ReadOptions, OwnKeysOption {
  /** Leaves out the values: each `value` is undefined. */
  readonly only?: "keys";
}

/** The options of `range`. */
export interface RangeOptions extends ReadOptions, Selection, OwnKeysOption {
  /** From 1 to 10,000. Default: 100. Large values can reduce the number of items; see `more`. */
  readonly limit?: number;
  /** Return only keys after this one, such as the last key of the previous page. Needs the default order. */
  readonly after?: Bytes;
}

/** The options of `watch`. When the signal is aborted, the loop over the watch finishes without an error. */
export interface WatchOptions extends SignalOption, OwnKeysOption {
  /**
   * Begin with a put for each key that exists, in key order. If the watch falls behind a compaction, it yields all keys
   * again, and a delete for each that has gone. Cannot be combined with `from`.
   */
  readonly current?: boolean;
  /** Begin with the changes of this revision, not with the next change. */
  readonly from?: number;
  /** Whether each change includes the key's previous entry. Default: true. */
  readonly previous?: boolean;
}

/** The options of everything that lives on a lease. */
export interface LeaseOptions extends SignalOption {
  /** The lease ends this long after its last renewal, in milliseconds. At least 1,000. Default: 10,000. */
  readonly ttlMs?: number;
  /** Called before each renewal. While it returns false or throws, the lease is not renewed. */
  readonly renewWhile?: () => boolean | Promise<boolean>;
}

/**
 * The options of `whileLeading`. Aborting `signal` ends the wait for the lock. If your function already runs, it is
 * asked to stop, as by `close`, and keeps the lock until it returns.
 */
export interface ElectionOptions extends LeaseOptions {
  /** Shown to others by `leader` and `synod locks`, for example an address. Default: `host[pid]`. */
  readonly value?: string;
}

/** The options of `withLock`. */
export interface LockOptions extends ElectionOptions {
  /**
   * How long to wait for the lock, in milliseconds. After that, the call rejects with `SYNOD_ERR_LOCK_HELD`. 0 takes
   * the lock only if it is free. Default: no limit.
   */
  readonly waitMs?: number;
  /** The id of a lease from `keepLease`, which saves a write for each lock. Default: a lease for this lock alone. */
  readonly lease?: string;
}

/** The options of `withSemaphore`. */
export interface SemaphoreOptions extends LockOptions {
  /** How many may hold the semaphore at once, from 1 to 1,000. With 1, it is the lock of that name. */
  readonly limit: number;
}

/** The options of `oncePerTick`. */
export interface TickOptions extends ElectionOptions {
  /** The shortest time between two ticks of the schedule. Calls less than half of it apart belong to the same tick. */
  readonly everyMs: number;
  /** When the tick was due, if your scheduler tells you. Times more than an hour apart are two ticks. Default: now. */
  readonly at?: Date;
  /**
   * Also runs stale ticks, in order. Up to 100 wait in one process, and further calls fail with `SYNOD_ERR_BUSY`. A
   * tick is stale once this process has called for a later one, or if it has waited more than `everyMs` for an earlier
   * run. Default: false.
   */
  readonly catchUp?: boolean;
}
