import type { SynodError } from "../../base/errors/synod-error.ts";
import { pause } from "../../base/time/clock.ts";
import type { Change, LeaseId } from "../../store/records.ts";
import type { RawClient } from "../raw-client.ts";
import { untilSuccess } from "../until-success.ts";
import { pagesOf } from "../values/pages.ts";
import { LiveChanges, type Part } from "../watches/live-changes.ts";
import { assign } from "./partition-assignment.ts";
import { GroupKeys } from "./group-keys.ts";
import type { Lock } from "./held-lock.ts";
import type { Offer } from "../../store/locks/recipe-names.ts";

/**
 * The workers that share the partitions of one name, as one of them sees them.
 *
 * Each worker computes the assignment from the keys as they were at the last change of a worker's key. So all agree
 * without a leader, and the handovers that follow cannot start another round.
 */
export class Group {
  readonly #raw: RawClient;
  readonly #name: string;
  readonly #signal: AbortSignal;
  #offer: Offer;
  /**
   * The workers that had been in the group for one TTL (`stayed`) at the last assignment of partitions. `#offer` cannot
   * tell whether we were among them, because the write of our key can fail, or be overtaken by an older one.
   */
  #stayers: readonly LeaseId[] = [];

  constructor(raw: RawClient, name: string, offer: Offer, signal: AbortSignal) {
    this.#raw = raw;
    this.#name = name;
    this.#offer = offer;
    this.#signal = signal;
  }

  /**
   * Calls `onShare` with the worker's partitions, now and after each reassignment, until the signal is aborted. Waits
   * out any outage. It also waits out denials of access, which end the worker's lock if they last.
   */
  follow(worker: Lock, onShare: (partitions: readonly string[]) => void): Promise<void> {
    const { clock, events } = this.#raw.calls;
    const signal = this.#signal;
    let round: number | null = worker.token;
    void this.#stay(worker);
    return untilSuccess({ clock, signal, onRetry: events.warn, despiteDenials: true }, async () => {
      round ??= await this.#beginRound(worker);
      try {
        for await (const [revision, keys] of this.#rounds(round)) {
          round = revision;
          const { workers, owners } = keys;
          this.#stayers = workers.filter(({ stayed }) => stayed).map(({ id }) => id);
          const share = assign(workers, owners).get(worker.lease.id);
          // A worker that is missing from the assignment has lost its key. Check its lock, so that its partitions'
          // functions see a lost lock and not an orderly handover.
          if (share === undefined) await worker.check();
          else if (!signal.aborted) onShare(share);
        }
      } catch (error) {
        if ((error as SynodError).code === "SYNOD_ERR_COMPACTED") round = null;
        throw error;
      }
    });
  }

  /**
   * Sets `stayed` in the worker's key after one TTL. Only then does the worker take partitions from others, because a
   * worker that dies blocks its partitions for one TTL.
   */
  async #stay(worker: Lock): Promise<void> {
    const { clock, events } = this.#raw.calls;
    for (;;) {
      await pause(clock, worker.lease.ttlMs, this.#signal);
      if (this.#signal.aborted) return;
      this.#offer = { ...this.#offer, stayed: true };
      if (!this.#stayers.includes(worker.lease.id))
        await this.#beginRound(worker).catch((error) => this.#signal.aborted || events.warn(error));
    }
  }

  /**
   * Rewrites the worker's key, which makes all workers recompute the assignment. Resolves with a lower bound of that
   * write's revision.
   */
  async #beginRound(worker: Lock): Promise<number> {
    const signal = this.#signal;
    const { revision } = await this.#raw.range({ key: worker.key }, { limit: 1, only: "count", signal });
    await worker.proclaim(JSON.stringify(this.#offer), { signal });
    return revision + 1;
  }

  /**
   * Yields the revision of each round from `first` on, with the keys as they were then. It leaves out a round if a
   * later one has arrived too. It reads the keys once, and then follows their changes.
   */
  async *#rounds(first: number): AsyncGenerator<[number, GroupKeys], void> {
    const [raw, signal] = [this.#raw, this.#signal];
    const keys = new GroupKeys(this.#name, this.#offer.partitions);
    const request = { ...keys.range, from: { revision: first, skip: 0 }, previous: false };
    const decode = ({ key, record, revision }: Change) => ({ ...keys.decode(key, record), revision });
    let waiting: ReturnType<typeof decode>[] = [];
    let isRead = false;
    const applyThrough = (revision: number): void => {
      for (const update of waiting) if (isRead && update.revision <= revision) keys.apply(update);
      waiting = waiting.filter((update) => update.revision > revision);
    };
    for await (const parts of new LiveChanges(raw.calls.watchHost, request, decode, signal).parts()) {
      waiting = waiting.concat(parts.flatMap(({ changes }) => changes));
      const last = parts.at(-1) as Part<unknown>;
      const complete = last.isComplete ? last.revision : last.revision - 1;
      const round = waiting.findLast(({ beginsRound, revision }) => beginsRound && revision <= complete)?.revision;
      if (round !== undefined) {
        applyThrough(round);
        const pages = isRead
          ? []
          : pagesOf(raw, { ...keys.range, revision: round }, (query) => raw.read(query, { signal }));
        for await (const { items } of pages) for (const item of items) keys.apply(keys.decode(item.key, item));
        isRead = true;
        yield [round, keys];
      }
      applyThrough(complete);
    }
  }
}
