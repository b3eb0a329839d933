import type { WatchOptions } from "../../api/watch-messages.ts";
import { type ChangeBatch, type HistoryPosition, type RevisionChanges, revisionsOf } from "../../store/watch-types.ts";
import { type DataRange, keptBy } from "../../store/own-keys.ts";
import type { Change } from "../../store/records.ts";
import { onAbort } from "../../base/time/abort-signals.ts";
import { Subscription, type SubscriptionEvents, type WatchHost } from "./subscription.ts";

/** A whole revision, or one part of a revision that arrives in several parts. */
export interface Part<T> {
  readonly revision: number;
  readonly changes: readonly T[];
  readonly isComplete: boolean;
  /** Set if these changes come from reading all keys, not from the watch. They may follow an incomplete revision. */
  readonly isRead?: true;
}

/** Whether a watch waits for room, and callbacks for when it begins and when it is interrupted. */
export interface Continuity extends Pick<SubscriptionEvents, "begun" | "interrupted" | "waitsForRoom"> {
  /** Whether a watch with `current` goes on trying after an error that would end it. */
  outlasts?(error: unknown): boolean;
}

export interface LiveRequest extends WatchOptions, DataRange {
  readonly continuity?: Continuity | undefined;
}

/** Receiving pauses when this much is buffered, until the caller's loop has consumed at least half of it. */
const MAX_WAITING_BYTES = 1024 * 1024;
/** Roughly the memory for a change, without its key and values. */
const CHANGE_BYTES = 256;

/**
 * Buffers a watch's changes for the caller's `for await` loop. If that is slow, the cluster keeps the later changes.
 */
export class LiveChanges<T> {
  /** Called each time that the watch begins on a member. */
  onBegun: (from: HistoryPosition) => void = () => {};
  onFailed: (error: unknown) => void = () => {};
  readonly #range: DataRange;
  readonly #decode: (change: Change) => T;
  readonly #signal: AbortSignal;
  readonly #subscription: Subscription;
  readonly #stopListening: () => void;
  readonly #received: (Part<T> & { readonly bytes: number })[] = [];
  /** The size of the buffered changes, including those that the caller's loop has taken but not finished. */
  #bytes = 0;
  #failure: unknown = null;
  #wake: () => void = () => {};

  /** `decode` must copy what it keeps. It throws to end the watch. */
  constructor(host: WatchHost, request: LiveRequest, decode: (change: Change) => T, signal: AbortSignal) {
    this.#range = request;
    this.#decode = decode;
    this.#signal = signal;
    this.#subscription = new Subscription(host, request, {
      waitsForRoom: request.continuity?.waitsForRoom ?? false,
      begun: (from) => {
        request.continuity?.begun(from);
        this.onBegun(from);
      },
      interrupted: () => request.continuity?.interrupted(),
      changes: (batch) => this.#receive(batch),
      failed: (error) => this.#fail(error),
    });
    this.#stopListening = onAbort(signal, () => this.#close());
  }

  /**
   * Yields all parts that have arrived as one list, because each step of an async generator is costly. Finishes when
   * the signal is aborted.
   */
  async *parts(): AsyncGenerator<readonly Part<T>[], void> {
    try {
      while (!this.#signal.aborted) {
        if (this.#received.length === 0) {
          if (this.#failure !== null) throw this.#failure;
          await new Promise<void>((resolve) => (this.#wake = resolve));
          continue;
        }
        const bytes = this.#bytes;
        yield this.#received.splice(0);
        this.#bytes -= bytes;
        if (this.#bytes < MAX_WAITING_BYTES / 2) this.#subscription.start();
      }
    } finally {
      this.#stopListening();
      this.#close();
    }
  }

  /** Ends the watch with an error, which the caller's loop throws after it has consumed the buffered changes. */
  #fail(error: unknown): void {
    this.#failure = error;
    this.onFailed(error);
    this.#close();
  }

  #close(): void {
    this.#subscription.close();
    this.#wake();
  }

  #receive(batch: ChangeBatch): void {
    try {
      for (const revision of revisionsOf(batch)) this.#add(revision);
    } catch (error) {
      return this.#fail(error);
    }
    const last = batch.changes.at(-1)?.revision ?? 0;
    const through = batch.next.revision - 1;
    if (last < through) this.#add({ revision: through, changes: [], isComplete: true });
    if (this.#bytes > MAX_WAITING_BYTES) this.#subscription.stop();
    this.#wake();
  }

  #add({ revision, changes, isComplete }: RevisionChanges): void {
    // A revision without changes only reports progress, so it replaces an earlier such report at the end of the buffer.
    if (changes.length === 0 && this.#received.at(-1)?.bytes === 0) this.#received.pop();
    const bytes = changes.reduce((sum, change) => sum + bytesOf(change), 0);
    const decoded = keptBy(this.#range, changes).map(this.#decode);
    this.#received.push({ revision, changes: decoded, isComplete, bytes });
    this.#bytes += bytes;
  }
}

function bytesOf({ key, record, previous }: Change): number {
  return CHANGE_BYTES + key.length + (record?.value.length ?? 0) + (previous?.value.length ?? 0);
}
