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
import { MAX_IDEMPOTENCY_KEY_BYTES } from "../state/limits.ts";
import { bytesOf } from "../api/bytes.ts";
import { type CallOptions, type ClientOptions, MAX_CALLS } from "./calls.ts";
import { guardCheck, type LockGuard } from "../api/conditional-write.ts";
import type { LockOptions } from "./coordination/acquire.ts";
import type { ElectionOptions } from "./coordination/coordination.ts";
import { KeptLease, type LeaseOptions } from "./coordination/kept-lease.ts";
import type { RegistrationOptions } from "./coordination/registration.ts";
import type { Credentials, TokenCredentials } from "../security/credentials/credentials.ts";
import { leaseId, ttl } from "../api/numbers.ts";
import type { PageOptions, PutOptions, RangeOptions, ReadOptions, WatchOptions, WriteOptions } from "./options.ts";
import { MAX_RANGE_LIMIT } from "../api/protocol.ts";
import { type CheckedSelection, SELECTION } from "../api/selection.ts";
import type { LeaseId } from "../api/types.ts";

// The options of each method of `SynodClient`. Plain JavaScript can pass anything, and the compiler does not see an
// extra field in an object that was built elsewhere.

/** Any other value, such as the string "5s", would make the timer fire immediately. */
const milliseconds = optional(
  matching<number>("a number of milliseconds, 0 or more", (value) => typeof value === "number" && value >= 0),
);
const signal = optional(matching<AbortSignal>("an AbortSignal", (value) => value instanceof AbortSignal));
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
const credentials: Check<Credentials> = (value, path) =>
  typeof value === "string" ? nonEmptyText(value, path) : tokenCredentials(value, path);

export const client = object<ClientOptions>({
  // Not optional: with `undefined`, the client would reach whichever cluster the environment names.
  endpoints: listOf(text),
  credentials: optional(credentials),
  session: optional(boolean),
  timeoutMs: milliseconds,
  maxOutstanding: optional(integerFrom(1, MAX_CALLS)),
  clock: optional(matching<Clock>("a clock", (value) => typeof (value as Clock | null)?.schedule === "function")),
});

const CALL: Fields<CallOptions> = { timeoutMs: milliseconds };
export const call = object(CALL);

const idempotencyKey: Check<string> = (value, path) => {
  const length = Buffer.byteLength(text(value, path));
  if (length < 1 || length > MAX_IDEMPOTENCY_KEY_BYTES)
    throw wrong(path, `must have 1 to ${MAX_IDEMPOTENCY_KEY_BYTES} bytes`);
  return value as string;
};

/** Options whose guard has its key as bytes. */
export type Guarded<T> = Omit<T, "guard"> & { readonly guard?: LockGuard };

const TRANSACTION = { ...CALL, guard: guardCheck(bytesOf), idempotencyKey };
export const transaction = object<Guarded<Omit<WriteOptions, "prevRevision">>>(TRANSACTION);
export const write = object<Guarded<WriteOptions>>({ ...TRANSACTION, prevRevision: integer });
export const put = object<Guarded<PutOptions>>({ ...TRANSACTION, prevRevision: integer, lease: leaseId });

const CURRENT = { ...CALL, consistency: optional(oneOf("linearizable", "local")) };
const READ = { ...CURRENT, revision: optional(integer) };
const PAGE = { ...READ, limit: optional(integerFrom(1, MAX_RANGE_LIMIT)), only: SELECTION.only };
export const read = object<ReadOptions>(READ);
export const pages = object<PageOptions>(PAGE);
export const range = object<Omit<RangeOptions, "after"> & CheckedSelection & { readonly after?: Uint8Array }>({
  ...PAGE,
  ...SELECTION,
  after: optional(bytesOf),
});

export const grant = object<{ readonly ttlMs: number; readonly id?: LeaseId }>({ ttlMs: ttl, id: optional(leaseId) }, [
  "ttlMs",
]);
export const leases = object<Omit<ReadOptions, "revision">>(CURRENT);
export const lease = object<Omit<ReadOptions, "revision"> & { readonly keys?: boolean }>({
  ...CURRENT,
  keys: optional(boolean),
});

export const watch = object<WatchOptions>({
  current: optional(boolean),
  from: optional(integerFrom(1)),
  previous: optional(boolean),
  signal,
});
export const watchLeader = object<{ readonly signal?: AbortSignal }>({ signal });

const KEPT_LEASE: Fields<LeaseOptions> = { ttlMs: optional(ttl), renewWhile: callback };
const REGISTRATION: Fields<RegistrationOptions> = { ...KEPT_LEASE, signal, onRetry: callback };
const LOCK: Fields<LockOptions> = {
  ...REGISTRATION,
  waitMs: milliseconds,
  lease: optional(matching("a lease from keepLease", (value) => value instanceof KeptLease)),
};
export const keepLease = object(KEPT_LEASE);
export const register = object(REGISTRATION);
export const lock = withOneLease(object(LOCK));
export const elect = withOneLease(object<ElectionOptions>({ ...LOCK, value: optional(text) }));

/** A shared lease is renewed on its own terms, so those of the lock would have no effect. */
function withOneLease<T extends LockOptions>(check: Check<T>): Check<T> {
  return (value, path) => {
    const options = check(value, path);
    if (options.lease !== undefined && (options.ttlMs ?? options.renewWhile) !== undefined)
      throw badRequest("With a shared lease, pass ttlMs and renewWhile to keepLease instead.");
    return options;
  };
}
