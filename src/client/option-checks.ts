import type { Clock } from "../base/time/clock.ts";
import {
  aFunction,
  badRequest,
  boolean,
  type Check,
  type Fields,
  integer,
  integerFrom,
  listOf,
  matching,
  nonEmptyText,
  object,
  oneOf,
  optional,
  text,
  wrong,
} from "../base/input/checks.ts";
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../store/limits.ts";
import { guardCheck, TTL_OR_LEASE } from "../api/conditional-write.ts";
import { leaseFromText } from "../store/leases/lease-text.ts";
import { holderLimit, ttl } from "../api/numbers.ts";
import { MAX_RANGE_LIMIT } from "../api/client-protocol.ts";
import { type CheckedSelection, SELECTION } from "../api/selection.ts";
import type { LeaseId } from "../api/types.ts";
import { isKey } from "../security/cluster-key/key.ts";
import type { Credentials, KeyCredentials, TokenCredentials } from "../security/credentials/credentials.ts";
import { MOST_OUTSTANDING } from "./send-and-retry.ts";
import type {
  CallOptions,
  ClientOptions,
  CloseOptions,
  ElectionOptions,
  LeaseOptions,
  ListOptions,
  LockOptions,
  OwnKeysOption,
  PutOptions,
  RangeOptions,
  ReadOptions,
  SemaphoreOptions,
  SignalOption,
  TickOptions,
  UpdateOptions,
  WatchOptions,
  WriteOptions,
} from "./options.ts";
import type { Tracer } from "./tracing.ts";
import type { Schema } from "./values/format.ts";
import { keyBytes } from "./values/key-text.ts";

// The options of each method of `SynodClient`. Plain JavaScript can pass anything, and the compiler does not see an
// extra field in an object that was built elsewhere.

/** Checks a duration in milliseconds. Unchecked, a value such as "5s" would make a timer fire immediately. */
const milliseconds = optional(
  matching<number>("a number of milliseconds, 0 or more", (value) => typeof value === "number" && value >= 0),
);
const signal = optional(matching<AbortSignal>("an AbortSignal", (value) => value instanceof AbortSignal));
const ownKeys = optional(boolean);
const callback = optional(aFunction);

const token = matching<TokenCredentials["token"]>("a string or a function", (value) =>
  ["string", "function"].includes(typeof value),
);
const ca = matching<string>(
  "PEM text, not the name of a file",
  (value) => (typeof value === "string" || value instanceof Uint8Array) && Buffer.from(value).includes("-----BEGIN"),
);
const tokenCredentials = object<TokenCredentials>({
  ca: optional(ca),
  token: optional(token),
  servername: optional(nonEmptyText),
});
export const clusterKey = matching<KeyCredentials["key"]>(
  "64 hex digits, as from `openssl rand -hex 32`, or a list of two such keys",
  (value) => {
    const keys = [value].flat();
    return [1, 2].includes(keys.length) && keys.every((key) => typeof key === "string" && isKey(key));
  },
);
const keyCredentials = object<KeyCredentials>({ key: clusterKey });
const credentials: Check<Credentials | false> = (value, path) => {
  if (value === false) return false;
  if (typeof value === "string") return nonEmptyText(value, path);
  return Object.hasOwn(Object(value), "key") ? keyCredentials(value, path) : tokenCredentials(value, path);
};

export const tracer = optional(
  matching<Tracer>(
    'an OpenTelemetry tracer, as from trace.getTracer("synod")',
    (value) => typeof (value as Tracer | null)?.startActiveSpan === "function",
  ),
);

export const client = object<ClientOptions>({
  // Refuse an explicit `undefined`, which would silently connect to whichever cluster the environment names.
  endpoints: listOf(text),
  credentials: optional(credentials),
  timeoutMs: milliseconds,
  maxOutstanding: optional(integerFrom(1, MOST_OUTSTANDING)),
  tracer,
  clock: optional(matching<Clock>("a clock", (value) => typeof (value as Clock | null)?.schedule === "function")),
});

const CALL: Fields<CallOptions> = { timeoutMs: milliseconds, signal };
export const signalOnly = object<SignalOption>({ signal });
export const close = object<CloseOptions>({ timeoutMs: milliseconds });
export const call = object(CALL);

function shortText(maxBytes: number): Check<string> {
  return (value, path) => {
    const length = Buffer.byteLength(text(value, path));
    if (length < 1 || length > maxBytes) throw wrong(path, `must have 1 to ${maxBytes} bytes`);
    return value as string;
  };
}

const idempotencyKey = shortText(MAX_IDEMPOTENCY_KEY_BYTES);

export const event = oneOf("connected", "disconnected", "clusterChanged", "warning");
export const guard = guardCheck(keyBytes);
export const schema = matching<Schema<unknown>>(
  "a Standard Schema, such as one of zod or valibot",
  (value) => typeof (value as Partial<Schema<unknown>> | null)?.["~standard"]?.validate === "function",
);

export const leaseId: Check<LeaseId> = (value, path) => {
  const id = typeof value === "string" ? leaseFromText(value) : null;
  if (id === null) throw wrong(path, "must be the id of a lease: a hexadecimal string, such as lease.id");
  return id;
};

/** Options whose lease is a number. */
export type WithLeaseId<T> = Omit<T, "lease"> & { readonly lease?: LeaseId };

/** Refuses options that do not go together. `conflict` returns the reason. */
function unless<T>(check: Check<T>, conflict: (options: T) => string | false): Check<T> {
  return (value, path) => {
    const options = check(value, path);
    const reason = conflict(options);
    if (reason !== false) throw badRequest(reason);
    return options;
  };
}

const TRANSACTION = { ...CALL, idempotencyKey, ownKeys };
export const transaction = object<Omit<WriteOptions, "prevRevision">>(TRANSACTION);
export const write = object<WriteOptions>({ ...TRANSACTION, prevRevision: integer });
export const put = unless(
  object<WithLeaseId<PutOptions>>({ ...TRANSACTION, prevRevision: integer, lease: leaseId, ttlMs: ttl }),
  ({ ttlMs, lease }) => ttlMs !== undefined && lease !== undefined && TTL_OR_LEASE,
);
export const update = unless(
  object<UpdateOptions>({ ...CALL, ttlMs: ttl, sliding: optional(boolean) }),
  ({ ttlMs, sliding }) => sliding === true && ttlMs === undefined && "sliding needs ttlMs.",
);

const CURRENT = { ...CALL, consistency: optional(oneOf("linearizable", "local")) };
const READ = { ...CURRENT, revision: optional(integer) };
export const read = object<ReadOptions>(READ);
export const list = object<ListOptions>({ ...READ, ownKeys, only: optional(oneOf("keys")) });
export const range = unless(
  object<Omit<RangeOptions, "after"> & CheckedSelection & { readonly after?: Uint8Array }>({
    ...READ,
    ...SELECTION,
    ownKeys,
    limit: optional(integerFrom(1, MAX_RANGE_LIMIT)),
    after: optional(keyBytes),
  }),
  // Allow `after` only in ascending key order. In any other order, paging by key would skip or repeat keys.
  ({ after, order }) =>
    after !== undefined &&
    order !== undefined &&
    (order.by !== "key" || order.descending) &&
    "after goes only with the ascending order of keys. Narrow the range instead.",
);

export const grant = object<{ readonly ttlMs: number; readonly id?: LeaseId }>({ ttlMs: ttl, id: optional(leaseId) }, [
  "ttlMs",
]);
export const leases = object<Omit<ReadOptions, "revision">>(CURRENT);
export const lease = object<Omit<ReadOptions, "revision"> & OwnKeysOption & { readonly keys?: boolean }>({
  ...CURRENT,
  keys: optional(boolean),
  ownKeys,
});

export const mirror = object<CallOptions & OwnKeysOption>({ ...CALL, ownKeys });
export const watch = unless(
  object<WatchOptions>({
    current: optional(boolean),
    from: optional(integerFrom(1)),
    previous: optional(boolean),
    ownKeys,
    signal,
  }),
  ({ current, from }) =>
    current === true && from !== undefined && "A watch begins either with the current keys or at a revision.",
);

const KEPT: Fields<LeaseOptions> = { ttlMs: optional(ttl), renewWhile: callback, signal };
const ELECTION: Fields<ElectionOptions> = { ...KEPT, value: optional(text) };
export const kept = object(KEPT);
export const election = object(ELECTION);
const LOCK = { ...ELECTION, waitMs: milliseconds, lease: leaseId };
const twoLeases = (options: WithLeaseId<LockOptions>): string | false =>
  options.lease !== undefined &&
  (options.ttlMs ?? options.renewWhile) !== undefined &&
  "With a shared lease, pass ttlMs and renewWhile to keepLease instead.";
export const lock = unless(object<WithLeaseId<LockOptions>>(LOCK), twoLeases);

export const semaphore = unless(
  object<WithLeaseId<SemaphoreOptions>>({ ...LOCK, limit: holderLimit }, ["limit"]),
  twoLeases,
);

/** A list that is not empty. A name that repeats counts once. */
function setOf(name: Check<string>, most: number): Check<string[]> {
  return (value, path) => {
    const names = listOf(name, most)(value, path);
    if (names.length === 0) throw wrong(path, "must not be empty");
    return [...new Set(names)];
  };
}

/** The most locks in one `withLocks`. Each lock uses one of the 128 steps of a fenced transaction. */
const MAX_LOCKS = 64;
export const lockNames = setOf(nonEmptyText, MAX_LOCKS);

/** The most partitions of one worker. Their list is one value, which all workers read at each join and leave. */
const MAX_PARTITIONS = 1_024;
const MAX_PARTITION_BYTES = 200;
export const partitions = setOf(shortText(MAX_PARTITION_BYTES), MAX_PARTITIONS);

const date = matching<Date>("a valid Date", (value) => Number.isFinite((value as Partial<Date> | null)?.getTime?.()));
/** Checks `everyMs`. Below 1,000 it was probably meant as seconds, and every replica would run every tick. */
const period = integerFrom(1_000);
export const tick = object<TickOptions>(
  { ...ELECTION, everyMs: period, at: optional(date), catchUp: optional(boolean) },
  ["everyMs"],
);
