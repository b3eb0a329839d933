import type Long from "long";
import type { ChangeBatch, Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { ALL_KEYS, compareKeys, isOneKey, isToTheEnd } from "../../store/key-range.ts";
import type { Change } from "../../store/records.ts";
import { checkRange } from "../../store/transactions/check.ts";
import { Code } from "../../net/grpc/call.ts";
import { EtcdError, etcdError } from "../errors.ts";
import { toCount } from "../proto/integers.ts";
import { encode } from "../proto/schema.ts";
import { Filter, type WatchCreateRequest } from "../proto/watch.ts";
import type { CallContext } from "../call-context.ts";
import { encodeEvents, encodeHeader, WATCH_RESPONSE } from "./events.ts";

const FRAGMENT = encode(WATCH_RESPONSE, { fragment: true });

/** The stream that a watch belongs to. */
export interface WatchOwner {
  /** Whether the stream has ended. Its watches may stay open for a few more turns of the event loop. */
  readonly isClosed: boolean;
  /** Called when a watch has to wait for the client to read more. */
  stalled(watch: EtcdWatch): void;
  ended(watch: EtcdWatch, error: SynodError): void;
}

/** One watch of a stream: turns batches of changes into etcd's responses. */
export class EtcdWatch implements WatchReader {
  readonly id: Long;
  readonly source: Watch;
  /** The `watch_id` field, encoded once and added to each response. Protobuf merges concatenated messages. */
  readonly #encodedId: Uint8Array;
  readonly #context: CallContext;
  readonly #owner: WatchOwner;
  readonly #withPrevious: boolean;
  /** The compacted revision when the watch began. */
  readonly #compactRevision: number;
  readonly #fragments: boolean;
  readonly #wantsProgress: boolean;
  readonly #wantsNoEvents: boolean;
  /** Encoded events buffered until `#heldRevision` is complete. etcd never splits a revision. */
  #held: Uint8Array[] = [];
  #heldRevision = 0;
  /** The buffered events in `#held` that are charged to the connection. The others exceed the memory limit. */
  #charged: Uint8Array[] | null = null;
  #overdraws = false;
  #idle = true;
  #evicted = false;

  /** Throws if the request is invalid, or if the member cannot serve it. */
  constructor(context: CallContext, owner: WatchOwner, id: Long, request: WatchCreateRequest) {
    this.id = id;
    // Copy the encoded id, because the encoder returns a view that would keep a larger buffer alive.
    this.#encodedId = new Uint8Array(encode(WATCH_RESPONSE, { watch_id: id }));
    this.#context = context;
    this.#owner = owner;
    this.#withPrevious = request.prev_kv;
    this.#compactRevision = context.member.host.compactRevision();
    this.#fragments = request.fragment;
    this.#wantsProgress = request.progress_notify;
    this.#wantsNoEvents = request.filters.includes(Filter.noPut) && request.filters.includes(Filter.noDelete);
    this.source = context.watch(toWatchRequest(context, request), this);
  }

  take({ next, changes }: ChangeBatch): boolean {
    if (this.#evicted || this.#owner.isClosed) return false;
    const last = changes[changes.length - 1];
    if (last !== undefined && !this.#wantsNoEvents) {
      if (this.#context.call.congested) {
        // The client reads too slowly. If this watch exceeds the memory limit, end its stream, because only one
        // response at a time may exceed that limit. Otherwise wait for the client.
        if (this.#overdraws) this.#evict();
        else this.#owner.stalled(this);
        return false;
      }
      if (this.#held.length > 0 && changes[0]?.revision !== this.#heldRevision) this.#sendHeld(this.#heldRevision);
      const events = encodeEvents(withoutPreviousAt(this.#compactRevision, changes), this.#withPrevious);
      if (this.#held.length === 0 && last.revision < next.revision) {
        this.#idle = false;
        this.#context.call.send(this.#header(next.revision - 1), this.#encodedId, events);
        return true;
      }
      this.#held.push(events);
      this.#heldRevision = last.revision;
      if (last.revision >= next.revision) this.#charge(events);
    }
    if (this.#held.length > 0 && this.#heldRevision < next.revision) this.#sendHeld(next.revision - 1);
    return true;
  }

  ended(error: SynodError): void {
    this.#owner.ended(this, error);
  }

  close(): void {
    this.source.close();
    this.#release();
  }

  /** Whether the client was sent all changes up to `revision`, and the watch starts at or before `revision + 1`. */
  isAt(revision: number): boolean {
    return !this.#evicted && this.#held.length === 0 && this.source.position().revision === revision + 1;
  }

  /** Sends a progress notification, if the client asked for them and had no events since the last call. */
  notifyIfIdle(revision: number): void {
    if (this.#wantsProgress && this.#idle && this.isAt(revision))
      this.#context.call.send(this.#header(revision), this.#encodedId);
    this.#idle = true;
  }

  /**
   * Charges buffered events to the connection. One watch at a time may exceed the memory for clients, because it could
   * never get past a huge revision otherwise.
   */
  #charge(events: Uint8Array): void {
    const { account } = this.#context.call;
    if (this.#overdraws) return;
    if (account.hasRoom(events.length)) {
      (this.#charged ??= []).push(events);
      account.hold(events);
    } else if (account.accounting.overdrawnBy === undefined) {
      account.accounting.overdrawnBy = account;
      this.#overdraws = true;
    } else {
      account.refuse();
      this.#evict();
    }
  }

  #release(): void {
    const { account } = this.#context.call;
    for (const events of this.#charged ?? []) account.release(events);
    if (this.#overdraws) account.accounting.overdrawnBy = undefined;
    this.#charged = null;
    this.#overdraws = false;
  }

  /** Ends the whole stream, so that the client resumes after the last revision that it has received. */
  #evict(): void {
    this.#evicted = true;
    this.#held = [];
    this.#release();
    // End the call in a microtask, because the member is still iterating over its watches.
    const message = "The member has no memory for these events now. Read them faster, or give it more memory.";
    queueMicrotask(() => this.#context.call.end(Code.unavailable, message));
  }

  #sendHeld(revision: number): void {
    const { call } = this.#context;
    this.#release();
    const held = this.#held;
    this.#held = [];
    this.#idle = false;
    const head = [this.#header(revision), this.#encodedId];
    if (this.#fragments) for (const events of held.splice(0, held.length - 1)) call.send(...head, FRAGMENT, events);
    call.send(...head, ...held);
  }

  /**
   * Encodes a response header. Pass the revision that this watch has reached, not the store's, because some clients
   * resume after the header's revision.
   */
  #header(revision: number): Uint8Array {
    return encodeHeader(this.#context.member.header(revision));
  }
}

/**
 * Drops the previous values of the changes at the compaction `revision`, as etcd does. Kubernetes takes a missing
 * previous value as the sign that its watch is too old.
 */
function withoutPreviousAt(revision: number, changes: readonly Change[]): readonly Change[] {
  if (changes[0]?.revision !== revision) return changes;
  return changes.map((change) => (change.revision === revision ? { ...change, previous: null } : change));
}

function toWatchRequest({ member }: CallContext, request: WatchCreateRequest): WatchRequest {
  if (request.start_revision.isNegative()) throw etcdError("mvcc: required revision has been compacted");
  const range = { start: request.key.length === 0 ? ALL_KEYS.start : request.key, end: request.range_end };
  checkRange(range);
  if (!isOneKey(range) && !isToTheEnd(range) && compareKeys(range.start, range.end) >= 0)
    throw new EtcdError(Code.unknown, "mvcc: watcher range is empty");
  // By default, start after the newest revision that this member has applied or reported. If that may be stale, use 0
  // instead: the member then refuses the watch unless it is sure that it has caught up.
  const next = member.hasCaughtUp || member.lagsOwnResponses ? member.revision + 1 : 0;
  const revision = toCount(request.start_revision) || next;
  const watch = { ...range, from: revision === 0 ? null : { revision, skip: 0 } };
  if (request.filters.includes(Filter.noPut)) return { ...watch, only: "deletes" };
  return request.filters.includes(Filter.noDelete) ? { ...watch, only: "puts" } : watch;
}
