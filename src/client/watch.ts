import { SynodError } from "../base/errors/synod-error.ts";
import type { Change, KeyRecord, LeaseId, RangeItem, RangeResult } from "../state/records.ts";
import { copyRecord } from "../api/copies.ts";
import { eachOf } from "./each-change.ts";
import { Subscription, type WatchHost } from "./subscription.ts";
import type { WatchOptions } from "../api/watch-messages.ts";
import { type ChangeBatch, type HistoryPosition, type RevisionChanges, revisionsOf } from "../api/watch-types.ts";

/**
 * One change of one key. Do not modify its bytes: other watches may share them. `current` is a key that existed when
 * the watch began; see `WatchOptions.current`.
 */
export type WatchedChange =
  | {
      readonly type: "put" | "current";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly revision: number;
      readonly createRevision: number;
      /** The number of writes since the key was created, counting from 1. */
      readonly version: number;
      readonly lease: LeaseId;
      /** The key's record before the change; null if it did not exist, or if that record was compacted. */
      readonly previous: KeyRecord | null;
    }
  | {
      readonly type: "delete";
      readonly key: Uint8Array;
      readonly value: null;
      readonly revision: number;
      readonly previous: KeyRecord | null;
    };

/** All changes of one revision to the watched keys. An empty list means that there were none up to this revision. */
export interface WatchedRevision {
  readonly revision: number;
  readonly changes: readonly WatchedChange[];
}

/** A whole revision, or one part of a revision that arrives in several parts. */
interface Received {
  readonly revision: number;
  readonly changes: readonly WatchedChange[];
  readonly isComplete: boolean;
  readonly bytes: number;
}

/** Receiving pauses when this much is buffered, until the loop has consumed half of it. */
const MAX_WAITING_BYTES = 1024 * 1024;
/** Roughly the memory for a change, without its key and values. */
const CHANGE_BYTES = 256;

/**
 * Yields each change to the watched keys exactly once, oldest first. Use it in a `for await` loop, which throws a
 * `SynodError` if the watch cannot continue. Leaving the loop ends the watch.
 *
 * If the loop is slow, the cluster keeps the changes, not this process. If the loop is so slow that they are compacted
 * before it has seen them, it throws `SYNOD_ERR_COMPACTED`.
 */
export class Watch implements AsyncIterable<WatchedChange> {
  /**
   * Resolves once every later change is certain to be seen, even one made through another member. Rejects if the watch
   * cannot continue. With `current`, the loop must have read the existing keys first.
   */
  readonly begun: Promise<void>;
  readonly #subscribe: (from: HistoryPosition | null) => Subscription;
  readonly #onClose: () => void;
  /** The existing keys to yield first. Null once they have been read. */
  #current: AsyncIterable<RangeResult> | null;
  #subscription: Subscription | null;
  #received: Received[] = [];
  #bytes = 0;
  #revision = 0;
  #failure: SynodError | null = null;
  #isClosed = false;
  #wake: () => void = () => {};
  readonly #begunFailed: (error: SynodError) => void;

  /** `current` yields the pages of a range at one revision. The loop gets those keys first, and then later changes. */
  constructor(host: WatchHost, options: WatchOptions, current: AsyncIterable<RangeResult> | null, onClose: () => void) {
    this.#onClose = onClose;
    this.#current = current;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.begun = promise;
    this.#begunFailed = reject;
    // The loop throws the same error, so nobody has to wait for this promise.
    promise.catch(() => {});
    const events = {
      begun: () => resolve(),
      changes: (batch: ChangeBatch) => this.#receive(batch),
      failed: (error: SynodError) => {
        this.#failure = error;
        reject(error);
        this.#wake();
      },
    };
    this.#subscribe = (from) => new Subscription(host, { ...options, from }, events);
    this.#subscription = current === null ? this.#subscribe(options.from) : null;
  }

  /**
   * The loop has seen all changes up to this revision, and has finished with them. To continue later, watch from the
   * next one. 0 if there is none yet.
   */
  get revision(): number {
    return this.#revision;
  }

  /** Ends the watch. The loop over it then finishes without an error. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#begunFailed(new SynodError("SYNOD_ERR_UNREACHABLE", "The watch was closed before it began."));
    this.#received = [];
    this.#subscription?.stop();
    this.#onClose();
    this.#wake();
  }

  [Symbol.asyncIterator](): AsyncIterator<WatchedChange, void> {
    return eachOf(this.#changes());
  }

  async *#changes(): AsyncGenerator<readonly WatchedChange[], void> {
    for await (const { changes } of this.#parts()) yield changes;
  }

  /**
   * Loops over whole revisions instead of single changes. Also reports progress while the watched keys do not change. A
   * revision is kept in memory until it is complete, so use the per-change iterator if one transaction can change
   * millions of keys.
   */
  async *revisions(): AsyncGenerator<WatchedRevision, void> {
    let changes: WatchedChange[] = [];
    let revision = 0;
    for await (const part of this.#parts()) {
      // A revision that looked incomplete may turn out to have no more changes.
      if (changes.length > 0 && revision < part.revision) {
        yield { revision, changes };
        changes = [];
      }
      revision = part.revision;
      for (const change of part.changes) changes.push(change);
      if (!part.isComplete) continue;
      yield { revision, changes };
      changes = [];
    }
  }

  async *#parts(): AsyncGenerator<Received, void> {
    try {
      if (this.#current !== null) yield* this.#currentParts(this.#current);
      for (;;) {
        const part = this.#received.shift();
        if (part === undefined) {
          if (this.#isClosed) return;
          if (this.#failure !== null) throw this.#failure;
          await new Promise<void>((resolve) => (this.#wake = resolve));
          continue;
        }
        this.#bytes -= part.bytes;
        if (this.#bytes < MAX_WAITING_BYTES / 2) this.#subscription?.start();
        yield part;
        if (part.isComplete) this.#revision = part.revision;
      }
    } finally {
      this.close();
    }
  }

  /** The loop reads the pages at its own speed, so they need no buffer. */
  async *#currentParts(pages: AsyncIterable<RangeResult>): AsyncGenerator<Received, void> {
    this.#current = null;
    let revision = 0;
    for await (const page of pages) {
      if (this.#isClosed) return;
      revision = page.revision;
      yield { revision, changes: page.items.map(currentChange), isComplete: !page.more, bytes: 0 };
    }
    this.#revision = revision;
    if (!this.#isClosed) this.#subscription = this.#subscribe({ revision: revision + 1, skip: 0 });
  }

  #receive(batch: ChangeBatch): void {
    for (const revision of revisionsOf(batch)) this.#add(revision);
    const last = batch.changes.at(-1)?.revision ?? 0;
    const through = batch.next.revision - 1;
    if (last < through) this.#add({ revision: through, changes: [], isComplete: true });
    if (this.#bytes > MAX_WAITING_BYTES) this.#subscription?.stop();
    this.#wake();
  }

  #add({ revision, changes, isComplete }: RevisionChanges): void {
    // Of several revisions without changes, only the latest matters.
    if (changes.length === 0 && this.#received.at(-1)?.changes.length === 0) this.#received.pop();
    const bytes = changes.reduce((sum, change) => sum + bytesOf(change), 0);
    this.#received.push({ revision, changes: changes.map(copyOf), isComplete, bytes });
    this.#bytes += bytes;
  }
}

function bytesOf({ key, record, previous }: Change): number {
  return CHANGE_BYTES + key.length + (record?.value.length ?? 0) + (previous?.value.length ?? 0);
}

function currentChange({ modRevision, ...item }: RangeItem): WatchedChange {
  return { type: "current", revision: modRevision, previous: null, ...item };
}

/** Watches that received a change in the same message share one copy of it. */
const copies = new WeakMap<Change, WatchedChange>();

function copyOf(change: Change): WatchedChange {
  let copy = copies.get(change);
  if (copy === undefined) {
    copy = newCopy(change);
    copies.set(change, copy);
  }
  return copy;
}

/** The bytes of a change are views into a message that may be far larger. */
function newCopy({ key, revision, record, previous }: Change): WatchedChange {
  const before = previous === null ? null : copyRecord(previous);
  if (record === null) return { type: "delete", key: key.slice(), value: null, revision, previous: before };
  const { value, createRevision, version, lease } = record;
  return {
    type: "put",
    key: key.slice(),
    value: value.slice(),
    revision,
    createRevision,
    version,
    lease,
    previous: before,
  };
}
