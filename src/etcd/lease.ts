import { hasCode } from "../base/errors/synod-error.ts";
import type Long from "long";
import type { Type } from "protobufjs";
import { randomNonce, randomLeaseId } from "../api/random-ids.ts";
import { Code } from "../net/grpc/call.ts";
import { NO_RETRY } from "../store/commands.ts";
import { ALL_KEYS } from "../store/key-range.ts";
import type { LeaseStatus } from "../store/queries.ts";
import { type LeaseId, NO_LEASE } from "../store/records.ts";
import { etcdError } from "./errors.ts";
import { duplexStream, fail, type Method, type Stream, unary } from "./method.ts";
import { fromLeaseId, toCount, toLeaseId } from "./proto/integers.ts";
import { encode, messageType } from "./proto/schema.ts";
import type { CallContext } from "./call-context.ts";
import { randomInt } from "node:crypto";

/** etcd's bounds on a TTL, in seconds. It raises a shorter TTL and refuses a longer one. */
const MIN_TTL = 2;
const MAX_TTL = 9_000_000_000;
/** A stream with this many renewals in progress is paused. */
const MAX_RENEWALS = 1_024;

const LEASE_RESPONSE = messageType("LeaseResponse");
const LEASES_RESPONSE = messageType("LeaseLeasesResponse");
const TIME_TO_LIVE_RESPONSE = messageType("LeaseTimeToLiveResponse");

interface LeaseRequest {
  readonly ID: Long;
}

export const LEASE_METHODS: readonly Method[] = [
  unary(["etcdserverpb.Lease/LeaseGrant", "lease/grant", "LeaseGrantRequest", "LeaseResponse"], grant),
  unary(["etcdserverpb.Lease/LeaseRevoke", "lease/revoke", "LeaseId", "HeaderResponse"], revoke),
  duplexStream(
    ["etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", "LeaseId", "LeaseResponse"],
    (context) => new KeepAliveStream(context),
  ),
  unary(
    ["etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", "LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse"],
    timeToLive,
  ),
  unary(["etcdserverpb.Lease/LeaseLeases", "lease/leases", "Empty", "LeaseLeasesResponse"], list),
];

const MAX_ID = 2n ** 63n - 1n;
const MAX_STEP = 2 ** 32;

let last = randomLeaseId();

/**
 * Generates a lease id. Ids ascend, so that leases with the same expiry are listed oldest first, and they do so by
 * random amounts, so that they are hard to guess.
 */
function nextLeaseId(): LeaseId {
  last += BigInt(randomInt(1, MAX_STEP));
  if (last > MAX_ID) last = randomLeaseId();
  return last;
}

/** Grants a lease for `ttl` seconds and returns its id. For `NO_LEASE`, it generates an id. */
export async function grantLease(context: CallContext, wanted: LeaseId, ttl: number): Promise<LeaseId> {
  const id = wanted === NO_LEASE ? nextLeaseId() : wanted;
  await context.write({ type: "grantLease", id, ttlMs: ttl * 1_000, nonce: randomNonce(), retry: NO_RETRY });
  return id;
}

async function grant(request: LeaseRequest & { readonly TTL: Long }, context: CallContext): Promise<object> {
  const TTL = Math.max(context.member.host.minLeaseTtl ?? MIN_TTL, toCount(request.TTL));
  if (TTL > MAX_TTL) throw etcdError("too large lease TTL");
  const id = await grantLease(context, toLeaseId(request.ID), TTL);
  return { header: context.member.header(), ID: fromLeaseId(id), TTL };
}

async function revoke({ ID }: LeaseRequest, context: CallContext): Promise<object> {
  const { revision } = await context.write({ type: "revokeLease", id: toLeaseId(ID), retry: NO_RETRY });
  return { header: context.member.header(revision) };
}

/** Serves `LeaseTimeToLive`. It encodes the keys page by page, since protobuf merges concatenated messages. */
async function timeToLive(
  { ID, keys }: LeaseRequest & { readonly keys: boolean },
  context: CallContext,
): Promise<object> {
  const query = { type: "lease", id: toLeaseId(ID), keys } as const;
  const parts: Uint8Array[] = [];
  context.job.keepSeat();
  let page = await context.read(query);
  while (page.more) {
    parts.push(encodePage(context, TIME_TO_LIVE_RESPONSE, { keys: page.keys }));
    page = await context.read({ ...query, after: page.keys.at(-1) as Uint8Array }, "local");
  }
  const header = context.member.header(page.revision);
  if (page.lease === null) return { header, ID, TTL: -1 };
  // Subtract 1 ms before rounding: log time lags behind the clock, so a little less time really remains.
  const [TTL, grantedTTL] = [seconds(page.lease.remainingMs - 1), seconds(page.lease.ttlMs)];
  const head = encode(TIME_TO_LIVE_RESPONSE, { header, ID, TTL, grantedTTL });
  return [head, ...parts, encode(TIME_TO_LIVE_RESPONSE, { keys: page.keys })];
}

async function list(_request: unknown, context: CallContext): Promise<object> {
  const parts: Uint8Array[] = [];
  context.job.keepSeat();
  let page = await context.read({ type: "leases" });
  await requireReadableKeys(context, page.leases);
  while (page.more) {
    parts.push(encodePage(context, LEASES_RESPONSE, { leases: idsOf(page.leases) }));
    page = await context.read({ type: "leases", after: (page.leases.at(-1) as LeaseStatus).id }, "local");
    await requireReadableKeys(context, page.leases);
  }
  const header = context.member.header(page.revision);
  return [encode(LEASES_RESPONSE, { header }), ...parts, encode(LEASES_RESPONSE, { leases: idsOf(page.leases) })];
}

/**
 * Throws unless the user may read all keys of these leases, as etcd demands for listing leases. Reading the keys is
 * enough, because `context.read` checks the permissions for each result.
 */
async function requireReadableKeys(context: CallContext, leases: readonly LeaseStatus[]): Promise<void> {
  if (context.callAuth.checkRange(ALL_KEYS) === null) return;
  for (const { id } of leases) {
    const query = { type: "lease", id, keys: true } as const;
    await context.job.taskQueue.call(() => context.signal.throwIfAborted());
    let page = await context.read(query, "local");
    while (page.more) page = await context.read({ ...query, after: page.keys.at(-1) as Uint8Array }, "local");
  }
}

/** The ids of one page of leases, soonest expiry first as in etcd. That order does not hold across pages. */
function idsOf(leases: readonly LeaseStatus[]): object[] {
  return leases.toSorted((a, b) => a.remainingMs - b.remainingMs).map(({ id }) => ({ ID: fromLeaseId(id) }));
}

/** Throws if the member has no memory left for the response. */
function encodePage(context: CallContext, type: Type, page: object): Uint8Array {
  const bytes = encode(type, page);
  context.reserve(bytes.length);
  return bytes;
}

function seconds(ms: number): number {
  return Math.max(0, Math.floor(ms / 1_000));
}

/** Renews leases. After the client's last request, the stream ends once every renewal has its response. */
class KeepAliveStream implements Stream<LeaseRequest> {
  readonly #context: CallContext;
  #renewals = 0;
  #halfClosed = false;

  constructor(context: CallContext) {
    this.#context = context;
  }

  request({ ID }: LeaseRequest): void {
    const context = this.#context;
    // Build the header now. Later, it could report a revision at which the lease is already revoked.
    const header = context.member.header();
    const respond = (TTL: number): void => {
      this.#renewals -= 1;
      context.call.send(encode(LEASE_RESPONSE, { header, ID, TTL }));
      this.#regulate();
    };
    this.#renewals += 1;
    context.renew(toLeaseId(ID)).then(
      ({ ttlMs }) => respond(seconds(ttlMs)),
      (error: unknown) => (hasCode(error, "SYNOD_ERR_NO_SUCH_LEASE") ? respond(0) : fail(context, error)),
    );
    this.#regulate();
  }

  halfClosed(): void {
    this.#halfClosed = true;
    this.#regulate();
  }

  drained(): void {
    this.#regulate();
  }

  #regulate(): void {
    const { call } = this.#context;
    if (this.#halfClosed && this.#renewals === 0) return call.end(Code.ok);
    if (call.congested || this.#renewals >= MAX_RENEWALS) call.pause();
    else call.resume();
  }
}
