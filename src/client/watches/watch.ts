import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { WatchOptions } from "../options.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal, onAbort } from "../../base/time/abort-signals.ts";
import { origin, trace } from "../error-context.ts";
import { type Change, changeOf } from "./change.ts";
import { currentAndLater } from "./current-and-later.ts";
import { eachOf } from "./each-change.ts";
import { type Continuity, LiveChanges, type Part } from "./live-changes.ts";

/** All changes of one revision to the watched keys. An empty list means that there were none up to this revision. */
export interface WatchedRevision<Value = string> {
  readonly revision: number;
  readonly changes: readonly Change<Value>[];
}

/** Turns one received part of a revision into the items that the caller's loop gets. */
type ItemsOf<Value, T> = (part: Part<Change<Value>>) => readonly T[];

/**
 * Yields each change to the watched keys exactly once, oldest first. Use it in one `for await` loop, which throws a
 * `SynodError` if the watch cannot continue. Leaving the loop ends the watch.
 *
 * If the loop is slow or cut off, the cluster keeps the changes. If it compacts them first, the loop throws
 * `SYNOD_ERR_COMPACTED`, unless the watch has the option `current`.
 */
export class Watch<Value = string> implements AsyncIterable<Change<Value>>, Disposable {
  /**
   * Resolves once every later change is certain to be seen, even one made through another member. Rejects if the watch
   * ends before that.
   */
  readonly begun: Promise<void>;
  readonly #closed: EitherSignal;
  readonly #source: AsyncGenerator<readonly Part<Change<Value>>[], void>;
  /** With the option `current`, the read of the first page of existing keys. It starts before the caller iterates. */
  readonly #first: Promise<IteratorResult<readonly Part<Change<Value>>[], void>> | undefined;
  readonly #trace: (error: unknown) => unknown;
  #revision: number;
  #hasLoop = false;

  /** @internal */
  constructor(scope: Scope<Value>, range: unknown, options: WatchOptions, continuity?: Continuity) {
    const { current, from, previous = true, signal } = options;
    const { watchHost } = scope.raw.calls;
    this.#revision = from === undefined ? 0 : from - 1;
    const position = from === undefined ? null : { revision: from, skip: 0 };
    const request = { ...scope.namespace.range(range, options), from: position, previous, continuity };
    watchHost.checkRoom();
    const caller = origin();
    this.#trace = (error) => trace(error, range, caller);
    this.#closed = new EitherSignal(scope.ended, signal);
    const closed = this.#closed.signal;
    /** Resolves with a revision up to which the loop has nothing to see. */
    let begun: Promise<number>;
    if (current === true) {
      this.#source = currentAndLater(scope, request, closed);
      this.#first = this.#source.next();
      begun = this.#first.then(
        ({ value }) => value?.find((part) => part.isComplete && part.changes.length === 0)?.revision ?? 0,
      );
    } else {
      const live = new LiveChanges(watchHost, request, (change) => changeOf(scope, change), closed);
      this.#source = live.parts();
      begun = new Promise((resolve, reject) => {
        live.onBegun = ({ revision }) => resolve(revision - 1);
        live.onFailed = reject;
      });
    }
    this.begun = new Promise((resolve, reject) => {
      const fail = (error: unknown): void => reject(this.#trace(error));
      const early = (): void => fail(new SynodError("SYNOD_ERR_CLOSED", "The watch was closed before it began."));
      const advance = (revision: number): void => void (this.#revision = Math.max(this.#revision, revision));
      void begun.then(advance).then(onAbort(closed, early)).then(resolve, fail);
    });
    // Avoid an unhandled rejection. Callers need not await `begun`, because their loop throws the same error.
    this.begun.catch(() => {});
  }

  /**
   * The loop has seen all changes up to this revision, and has finished with them. To continue later, watch from the
   * next one. It is safe to store once the watch has `begun`. It starts at `from` minus 1, or else at the revision at
   * which the watch began. With `current`, it is 0 until the loop has had all existing keys, so that none is skipped.
   */
  get revision(): number {
    return this.#revision;
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Ends the watch. The loop over it then finishes without an error. */
  close(): void {
    this.#closed.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncIterator](): AsyncIterator<Change<Value>, void> {
    return this.#each(({ changes }) => changes);
  }

  /**
   * Loops over whole revisions instead of single changes. Also reports progress while the watched keys do not change. A
   * revision is kept in memory until it is complete, so loop over single changes if one transaction can change millions
   * of keys.
   *
   * @throws `SYNOD_ERR_COMPACTED` in the loop, if changes that it needs are no longer in the history. Not with
   *   `current`.
   * @throws `SYNOD_ERR_OTHER_CLUSTER` in the loop, if the cluster was replaced, as by a restore. Not with `current`.
   * @throws `SYNOD_ERR_BAD_VALUE` in the loop, if a new value does not fit the client's format.
   */
  async *revisions(): AsyncGenerator<WatchedRevision<Value>, void> {
    let changes: Change<Value>[] = [];
    let revision = 0;
    for await (const part of this.#each((each) => [each])) {
      if (changes.length > 0 && revision < part.revision) {
        if (part.isRead) {
          // Keep only the last change of each key, so that repeatedly interrupted reads do not pile up.
          changes = [...new Map(changes.map((change) => [change.key, change])).values()];
        } else {
          // A later revision has begun, so the buffered revision is complete although it was not marked as such.
          yield { revision, changes };
          changes = [];
        }
      }
      revision = part.revision;
      for (const change of part.changes) changes.push(change);
      if (!part.isComplete) continue;
      yield { revision, changes };
      changes = [];
    }
  }

  #each<T>(itemsOf: ItemsOf<Value, T>): AsyncIterableIterator<T, void> {
    return eachOf(this.#lists(itemsOf), this.#closed.signal);
  }

  async *#lists<T>(itemsOf: ItemsOf<Value, T>): AsyncGenerator<Iterable<T>, void> {
    if (this.#hasLoop) throw badRequest("A watch serves one loop. Begin another watch.");
    this.#hasLoop = true;
    try {
      let next = await (this.#first ?? this.#source.next());
      for (; next.done !== true && !this.#closed.signal.aborted; next = await this.#source.next())
        yield this.#items(next.value, itemsOf);
    } catch (error) {
      throw this.#trace(error);
    } finally {
      this.close();
    }
  }

  /**
   * Yields the items of `parts`. `revision` advances only when the caller asks for the item after a revision's last.
   */
  *#items<T>(parts: readonly Part<Change<Value>>[], itemsOf: ItemsOf<Value, T>): Generator<T, void> {
    for (const part of parts) {
      yield* itemsOf(part);
      if (part.isComplete) this.#revision = part.revision;
    }
  }
}
