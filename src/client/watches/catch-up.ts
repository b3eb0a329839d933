import { MAX_WATCHES } from "../../api/client-protocol.ts";
import { pause } from "../../base/time/clock.ts";
import { type KeyRange, oneKey } from "../../store/key-range.ts";
import type { ReadOptions } from "../options.ts";
import type { Scope } from "../scope.ts";
import { untilSuccess } from "../until-success.ts";

/** How long changes may take from the member to the mirror. A member reports progress about once a second. */
const MAX_DELAY_MS = 3_000;

/** Finds the revision that a mirror must have reached to be current. */
export class CatchUp {
  readonly #scope: Scope<unknown>;
  readonly #range: KeyRange;
  /** The cluster's revision after the last interruption. */
  #missed = 0;
  /** The member's revision, at least `MAX_DELAY_MS` ago. */
  #due = 0;
  #hasChanged = false;
  #watching: AbortController | null = null;

  constructor(scope: Scope<unknown>, range: KeyRange) {
    this.#scope = scope;
    this.#range = range;
  }

  /** The revision to reach; Infinity while it is unknown. */
  get revision(): number {
    return Math.max(this.#missed, this.#due);
  }

  interrupted(): void {
    this.#missed = Infinity;
    this.#watching?.abort();
  }

  begun(): void {
    const { signal } = (this.#watching = new AbortController());
    [this.#due, this.#hasChanged] = [0, false];
    // Ignore a failed read. A lasting error, such as a lost permission, also ends the watch, which the mirror reports.
    if (this.#missed === Infinity) this.#askQuorum(signal).catch(() => {});
    this.#keepAskingMember(signal).catch(() => {});
  }

  /** Call this when keys of the mirror have changed. */
  changed(): void {
    this.#hasChanged = true;
  }

  /** A watch that resumes proves nothing: its changes are still to come, and its member may be behind. */
  async #askQuorum(signal: AbortSignal): Promise<void> {
    const { raw, limiter } = this.#scope;
    // Read for one mirror at a time, because all mirrors resume together after an outage and would crowd out other
    // calls.
    const revision = await untilSuccess({ clock: raw.calls.clock, signal }, () =>
      limiter.take("mirrors that resume", MAX_WATCHES, signal, () => this.#read({ signal })),
    );
    if (!signal.aborted) this.#missed = revision;
  }

  /** Changes that keep arriving prove nothing either: the connection may be too slow for them. An idle mirror is quiet. */
  async #keepAskingMember(signal: AbortSignal): Promise<void> {
    const { clock } = this.#scope.raw.calls;
    const options = { consistency: "local", timeoutMs: MAX_DELAY_MS, goesAhead: true, signal } as const;
    const onRetry = (): void => void (this.#due = Infinity);
    for (let revision = 0; ;) {
      await pause(clock, MAX_DELAY_MS, signal);
      signal.throwIfAborted();
      this.#due = revision;
      if (!this.#hasChanged) continue;
      this.#hasChanged = false;
      revision = await untilSuccess({ clock, signal, onRetry }, () => this.#read(options));
      this.#due = Math.min(this.#due, revision);
    }
  }

  async #read(options: ReadOptions): Promise<number> {
    const query = { ...oneKey(this.#range.start), type: "range", revision: 0, limit: 1, only: "count" } as const;
    return (await this.#scope.raw.read(query, options)).revision;
  }
}
