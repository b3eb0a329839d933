import type { SynodError } from "../../../base/errors/synod-error.ts";
import { busyAtLimit } from "../../../base/limit-errors.ts";
import { orderedMap } from "../../../engine/state/ordered-map.ts";
import { type KeyRange, rangeAfter } from "../../key-range.ts";
import { type ByteString, byteStringOf } from "../../key.ts";
import { lockNameOf, SLASH } from "../../locks/lock-keys.ts";
import { limitOf } from "../../locks/recipe-names.ts";
import type { KeyRecord, RangeResult } from "../../records.ts";
import { KEYS_PER_STEP, type Steps } from "../../steps.ts";
import type { StoreState } from "../../store-state.ts";
import type { ChangeBatch, Waiter, Watch, WatchReader, WatchRequest } from "../../watch-types.ts";

/** The memory of a contender's place, without its key. */
const PLACE_BYTES = 128;
/**
 * How long a lock queue is kept after its last waiter has left, if reading it took several steps. The waiters may be
 * about to repeat their requests.
 */
const KEPT_MS = 5_000;
const NO_VALUE = new Uint8Array(0);

interface QueueDeps {
  /** The current state. A snapshot can replace it. */
  source(): StoreState;
  /** Runs `task` after all inputs that are already waiting. */
  defer(task: () => void): void;
  /** Follows the changes that the member applies. */
  watch(request: WatchRequest, reader: WatchReader): Watch;
  closed(): void;
}

interface Place {
  readonly key: ByteString;
  readonly token: number;
}

interface Wait extends Waiter {
  readonly reader: WatchReader;
}

/**
 * The contenders of one lock in their order, and the requests that wait for it on this member. It reads the lock's keys
 * once, and then follows their changes, so the cost of a handover does not depend on the number of waiters.
 *
 * Contenders are ordered by fencing token, and tokens only grow, so nobody can overtake a holder. That is why any
 * member may tell a contender that it holds the lock, however old the member's state is.
 */
export class LockQueue implements WatchReader {
  /** The approximate memory of the places, which `LockHub` limits. */
  bytes = 0;
  readonly #deps: QueueDeps;
  /** The lock's name; null if all keys of its range contend. */
  readonly #name: string | null;
  readonly #prefixBytes: number;
  readonly #limit: number;
  readonly #watch: Watch;
  readonly #places = new Map<ByteString, Place>();
  /** The contenders that hold the lock. All others are in `#behind`. */
  readonly #holders = new Set<Place>();
  readonly #behind = orderedMap<Place, undefined>((a, b) => a.token - b.token || +(a.key > b.key) - +(a.key < b.key));
  /** The waiting requests, by the contender's key. A key has several if its contender has repeated a request. */
  readonly #waits = new Map<ByteString, Set<Wait>>();
  /** Every key that was created up to this revision has a place, unless it is gone. 0 until all are read. */
  #knownThrough = 0;
  /** Keys with a higher fencing token than this are not tracked; see `trim`. */
  #lastToken = Infinity;
  #keptMs = 0;
  #usedMs = Infinity;
  #isClosed = false;

  constructor(deps: QueueDeps, range: KeyRange, { key, contenders }: Waiter) {
    this.#deps = deps;
    this.#name = contenders === "lockKeys" ? lockNameOf(key) : null;
    this.#prefixBytes = key.lastIndexOf(SLASH) + 1;
    this.#limit = this.#name === null ? 1 : limitOf(this.#name);
    const from = { revision: deps.source().revision + 1, skip: 0 };
    this.#watch = deps.watch({ ...range, from, ...(this.#name !== null && { only: "leased" }) }, this);
    const steps = this.#read(range);
    const step = (): void => {
      if (this.#isClosed || steps.next().done === true) return;
      this.#keptMs = KEPT_MS;
      deps.defer(step);
    };
    step();
  }

  /** Answers `reader` once, and not before this method has returned. */
  wait(waiter: Waiter, reader: WatchReader): Watch {
    if (waiter.token > this.#lastToken) throw busyAtLimit("queueBytes");
    const [key, wait] = [byteStringOf(waiter.key), { ...waiter, key: new Uint8Array(waiter.key), reader }];
    const { from } = this.#watch;
    const resume = (): void => this.#deps.defer(() => this.#answer(key));
    this.#waits.getOrInsertComputed(key, () => new Set()).add(wait);
    if (this.#batchFor(key, wait) !== null) resume();
    return { from, position: () => from, resume, close: () => this.#remove(key, wait) };
  }

  take({ changes }: ChangeBatch): boolean {
    const keys = changes.filter(({ key }) => this.#mayContend(key)).map(({ key, record }) => this.#update(key, record));
    if (this.#knownThrough === 0) return true;
    this.#knownThrough = Math.max(this.#knownThrough, changes.at(-1)?.revision ?? 0);
    while (this.#promote());
    for (const key of keys) this.#answer(key);
    return true;
  }

  ended(error: SynodError): void {
    const waits = [...this.#waits.values()];
    this.#close();
    for (const ofKey of waits) for (const { reader } of ofKey) reader.ended(error);
  }

  /**
   * Frees the memory of all keys behind the last waiter, and refuses later waiters. Only a queue in which all keys of
   * the range contend (`#name` is null) is trimmed.
   */
  trim(): void {
    if (this.#name !== null) return;
    [this.#lastToken, this.#keptMs] = [0, 0];
    for (const waits of this.#waits.values())
      for (const { token } of waits) this.#lastToken = Math.max(this.#lastToken, token);
    for (const place of this.#places.values()) if (place.token > this.#lastToken) this.#drop(place);
  }

  /** Returns whether it has closed the queue. */
  closeIfUnused(nowMs: number): boolean {
    if (this.#waits.size > 0) this.#usedMs = Infinity;
    else if (nowMs - (this.#usedMs = Math.min(this.#usedMs, nowMs)) >= this.#keptMs) this.#close();
    return this.#isClosed;
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.bytes = 0;
    this.#waits.clear();
    this.#watch.close();
    this.#deps.closed();
  }

  /** Gives the keys that exist their places. Those that are created meanwhile come with the changes. */
  *#read(range: KeyRange): Steps<void> {
    const only = { only: "keys", skipsCount: true, leasedOnly: this.#name === null ? undefined : true } as const;
    const { revision } = this.#watch.from;
    for (let after: Uint8Array | undefined; ; yield) {
      const query = { ...rangeAfter(range, after), ...only, revision: 0, limit: KEYS_PER_STEP.value };
      const { items, more } = this.#deps.source().answer({ ...query, type: "range" }) as RangeResult;
      for (const item of items)
        if (item.createRevision < revision && this.#mayContend(item.key)) this.#update(item.key, item);
      after = items.at(-1)?.key;
      if (!more) break;
    }
    while (this.#promote()) if (this.#holders.size % KEYS_PER_STEP.value === 0) yield;
    this.#knownThrough = Math.max(revision, this.#watch.position().revision) - 1;
    for (const key of this.#waits.keys()) this.#answer(key);
  }

  /** A quick test that rules out the keys in directories under the lock's name. */
  #mayContend(key: Uint8Array): boolean {
    return this.#name === null || !key.includes(SLASH, this.#prefixBytes);
  }

  #contends(key: Uint8Array, record: KeyRecord | null): record is KeyRecord {
    return record !== null && (this.#name === null || lockNameOf(key, record.lease) === this.#name);
  }

  /** Adds, moves or removes a key's place in the queue to match its `record`. Returns the key as a string. */
  #update(bytes: Uint8Array, record: KeyRecord | null): ByteString {
    const key = byteStringOf(bytes);
    const [old, token] = [this.#places.get(key), this.#contends(bytes, record) ? record.createRevision : undefined];
    if (old?.token === token) return key;
    if (old !== undefined) this.#drop(old);
    if (token !== undefined && token <= this.#lastToken) {
      const place = { key, token };
      this.#places.set(key, place);
      this.#behind.set(place, undefined);
      this.bytes += PLACE_BYTES + key.length;
    }
    return key;
  }

  #drop(place: Place): void {
    this.#places.delete(place.key);
    if (!this.#holders.delete(place)) this.#behind.delete(place);
    this.bytes -= PLACE_BYTES + place.key.length;
  }

  /** Makes the next contender a holder, if there is room. Returns whether it did. */
  #promote(): boolean {
    const next = this.#holders.size < this.#limit ? this.#behind.minKey() : undefined;
    if (next === undefined) return false;
    this.#behind.delete(next);
    this.#holders.add(next);
    this.#answer(next.key);
    return true;
  }

  #answer(key: ByteString): void {
    for (const wait of this.#waits.get(key) ?? []) {
      const batch = this.#batchFor(key, wait);
      if (batch !== null && wait.reader.take(batch)) this.#remove(key, wait);
    }
  }

  /** The answer to a waiter, as `answerOf` reads it; null while it must wait. */
  #batchFor(name: ByteString, { key, token }: Wait): ChangeBatch | null {
    if (token > this.#knownThrough) return null;
    const state = this.#deps.source();
    const [{ revision }, record, place] = [state, state.get(key), this.#places.get(name)];
    const next = { revision: revision + 1, skip: 0 };
    const own = { key, revision, previous: null };
    // Look the waiter's key up in the state, which can be ahead of `#places`. One revision may delete both the holder's
    // key and the waiter's, and the waiter must then not get the lock.
    if (!this.#contends(key, record) || record.createRevision !== token)
      return { next, changes: [{ ...own, record: null }] };
    const holds = place?.token === token && this.#holders.has(place);
    return holds ? { next, changes: [{ ...own, record: { ...record, value: NO_VALUE } }] } : null;
  }

  #remove(key: ByteString, wait: Wait): void {
    const waits = this.#waits.get(key);
    if (waits?.delete(wait) !== true || waits.size > 0) return;
    this.#waits.delete(key);
    // Close later, because this may run within a call from the watch.
    if (this.#waits.size === 0 && this.#keptMs === 0) this.#deps.defer(() => this.#waits.size > 0 || this.#close());
  }
}
