import type { SynodError } from "../../../base/errors/synod-error.ts";
import { ALL_KEYS, keysWithPrefix } from "../../../store/key-range.ts";
import { keyFromText } from "../../../store/key.ts";
import type { ClientDeps } from "../client-deps.ts";
import type { Watch, WatchReader, WatchRequest } from "../../../store/watch-types.ts";
import type { Watched } from "./journal.ts";

type ChangeBatch = Parameters<WatchReader["take"]>[0];

export interface WatcherDeps extends ClientDeps {
  /** Begins a watch on some member. `lost` is called if that fails, or if the member's process ends. */
  watch(request: WatchRequest, reader: WatchReader, begun: (watch: Watch) => void, lost: () => void): void;
}

const RETRY_MS = 100;
const SLOW_MS = 500;

/**
 * A client that follows changes, and continues on another member whenever its watch ends. Occasionally it falls behind
 * and applies backpressure.
 */
export class Watcher {
  readonly #deps: WatcherDeps;
  readonly #watched: Watched[];
  #current: Watched;
  /** Identifies the current watch, so that changes from this client's earlier watches are ignored. */
  #attempt = 0;

  constructor(deps: WatcherDeps, watched: Watched[]) {
    this.#deps = deps;
    this.#watched = watched;
    this.#current = this.#begin();
    this.#connect();
  }

  #begin(): Watched {
    const range = this.#deps.random.pick([
      ALL_KEYS,
      keysWithPrefix(keyFromText("t")),
      keysWithPrefix(keyFromText("k")),
    ]);
    const watched = { ...range, from: null, next: null, changes: [] };
    this.#watched.push(watched);
    return watched;
  }

  #connect(): void {
    if (this.#deps.stopped()) return;
    const attempt = ++this.#attempt;
    const { start, end, next } = this.#current;
    const lost = (): void => {
      if (attempt !== this.#attempt) return;
      this.#attempt += 1;
      this.#deps.after(RETRY_MS * this.#deps.random.next(), () => this.#connect());
    };
    let watch: Watch | null = null;
    const reader: WatchReader = {
      take: (batch) => attempt !== this.#attempt || this.#take(batch, () => watch?.resume()),
      ended: (error) => {
        if (attempt === this.#attempt) this.#ended(error);
        lost();
      },
    };
    const begun = (begunWatch: Watch): void => {
      watch = begunWatch;
      this.#current.from ??= begunWatch.from;
      this.#current.next ??= begunWatch.from;
    };
    this.#deps.watch({ start, end, from: next }, reader, begun, lost);
  }

  #take({ changes, next }: ChangeBatch, resume: () => void): boolean {
    const { random, after } = this.#deps;
    if (random.chance(0.05)) {
      after(SLOW_MS * random.next(), resume);
      return false;
    }
    this.#current.changes.push(...changes);
    this.#current.next = next;
    return true;
  }

  /** Starts over with a new watch if a compaction has removed changes that this one had yet to deliver. */
  #ended({ code }: SynodError): void {
    if (code === "SYNOD_ERR_COMPACTED") this.#current = this.#begin();
  }
}
