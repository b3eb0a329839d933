import type Long from "long";
import type { Watch, WatchReader, WatchRequest } from "../../api/service.ts";
import type { ChangeBatch } from "../../client/watch-types.ts";
import type { SynodError } from "../../errors/synod-error.ts";
import { ALL_KEYS, compareKeys, isOneKey, isToTheEnd } from "../../state/key-range.ts";
import type { Change } from "../../state/records.ts";
import { checkRange } from "../../state/transactions/check.ts";
import { Code } from "../../grpc/call.ts";
import { EtcdError, etcdError } from "../errors.ts";
import { toCount } from "../proto/integers.ts";
import { encode } from "../proto/schema.ts";
import { Filter, type WatchCreateRequest } from "../proto/watch.ts";
import type { Store } from "../store.ts";
import { encodeEvents, encodeHeader, WATCH_RESPONSE } from "./events.ts";
import type { Holder } from "./held-events.ts";

const FRAGMENT = encode(WATCH_RESPONSE, { fragment: true });

/** The stream that a watch belongs to. */
export interface WatchOwner {
  /** Whether the call is over. Its watches are closed in the next turns. */
  readonly isClosed: boolean;
  /** Called when a watch has to wait for the client to read more. */
  stalled(watch: EtcdWatch): void;
  ended(watch: EtcdWatch, error: SynodError): void;
}

/** One watch of a stream: turns batches of changes into etcd's responses. */
export class EtcdWatch implements WatchReader, Holder {
  readonly id: Long;
  readonly source: Watch;
  /** Protobuf merges concatenated messages, so each field of a response can be encoded alone. */
  readonly #encodedId: Uint8Array;
  readonly #store: Store;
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
  #idle = true;
  #evicted = false;

  /** Throws if the request is invalid, or if the member cannot serve it. */
  constructor(store: Store, owner: WatchOwner, id: Long, request: WatchCreateRequest) {
    this.id = id;
    // A copy, because the encoder's result is part of a larger buffer.
    this.#encodedId = new Uint8Array(encode(WATCH_RESPONSE, { watch_id: id }));
    this.#store = store;
    this.#owner = owner;
    this.#withPrevious = request.prev_kv;
    this.#compactRevision = store.member.host.compactRevision();
    this.#fragments = request.fragment;
    this.#wantsProgress = request.progress_notify;
    this.#wantsNoEvents = request.filters.includes(Filter.noPut) && request.filters.includes(Filter.noDelete);
    this.source = store.watch(toWatchRequest(store, request), this);
  }

  get congested(): boolean {
    return this.#store.call.congested;
  }

  take({ next, changes }: ChangeBatch): boolean {
    if (this.#evicted || this.#owner.isClosed) return false;
    const last = changes[changes.length - 1];
    if (last !== undefined && !this.#wantsNoEvents) {
      if (this.congested) {
        this.#owner.stalled(this);
        return false;
      }
      const events = encodeEvents(withoutPreviousAt(this.#compactRevision, changes), this.#withPrevious);
      if (this.#held.length === 0 && last.revision < next.revision) {
        this.#idle = false;
        this.#store.call.send(this.#header(next.revision - 1), this.#encodedId, events);
        return true;
      }
      this.#held.push(events);
      this.#heldRevision = last.revision;
      if (last.revision >= next.revision) this.#store.member.heldEvents.add(this, events);
    }
    if (this.#held.length > 0 && this.#heldRevision < next.revision) this.#sendHeld(next.revision - 1);
    return true;
  }

  ended(error: SynodError): void {
    this.#owner.ended(this, error);
  }

  /** Ends the whole stream, so that the client resumes after the last revision that it has received. */
  evict(): void {
    this.#evicted = true;
    this.#held = [];
    // Deferred, because the member is still iterating over its watches.
    queueMicrotask(() => this.#store.call.end(Code.unavailable, "The member has no memory for these events now."));
  }

  close(): void {
    this.source.close();
    this.#store.member.heldEvents.release(this);
  }

  /** Whether the client was sent all changes up to `revision`, and the watch starts at or before `revision + 1`. */
  isAt(revision: number): boolean {
    return !this.#evicted && this.#held.length === 0 && this.source.position().revision === revision + 1;
  }

  /** Sends a progress notification, if the client asked for them and had no events since the last call. */
  notifyIfIdle(revision: number): void {
    if (this.#wantsProgress && this.#idle && this.isAt(revision))
      this.#store.call.send(this.#header(revision), this.#encodedId);
    this.#idle = true;
  }

  #sendHeld(revision: number): void {
    const { call, member } = this.#store;
    member.heldEvents.release(this);
    const held = this.#held;
    this.#held = [];
    this.#idle = false;
    const head = [this.#header(revision), this.#encodedId];
    if (this.#fragments) for (const events of held.splice(0, held.length - 1)) call.send(...head, FRAGMENT, events);
    call.send(...head, ...held);
  }

  /** Some clients resume after the header's revision, so it must be this watch's position, not the store's. */
  #header(revision: number): Uint8Array {
    return encodeHeader(this.#store.member.header(revision));
  }
}

/** etcd has no previous values for the compacted revision. Kubernetes relies on that to refuse a watch as too old. */
function withoutPreviousAt(revision: number, changes: readonly Change[]): readonly Change[] {
  if (changes[0]?.revision !== revision) return changes;
  return changes.map((change) => (change.revision === revision ? { ...change, previous: null } : change));
}

function toWatchRequest({ member }: Store, request: WatchCreateRequest): WatchRequest {
  if (request.start_revision.isNegative()) throw etcdError("mvcc: required revision has been compacted");
  // Copy the keys, or the watch would keep the whole network buffer alive.
  const start = request.key.length === 0 ? ALL_KEYS.start : new Uint8Array(request.key);
  const range = { start, end: new Uint8Array(request.range_end) };
  checkRange(range);
  if (!isOneKey(range) && !isToTheEnd(range) && compareKeys(range.start, range.end) >= 0)
    throw new EtcdError(Code.unknown, "mvcc: watcher range is empty");
  // Without a revision, the member refuses the watch unless it is sure that it has caught up.
  const next = member.hasCaughtUp || member.lagsOwnResponses ? member.revision + 1 : 0;
  const revision = toCount(request.start_revision) || next;
  const watch = { ...range, from: revision === 0 ? null : { revision, skip: 0 } };
  if (request.filters.includes(Filter.noPut)) return { ...watch, only: "deletes" };
  return request.filters.includes(Filter.noDelete) ? { ...watch, only: "puts" } : watch;
}
