import { rangeOf } from "../../api/bytes.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { pause } from "../../base/time/clock.ts";
import type { LeaseId, RangeItem } from "../../store/records.ts";
import type { RawClient } from "../raw-client.ts";
import { untilSuccess } from "../until-success.ts";
import { pagesOf } from "../values/pages.ts";
import { LiveChanges } from "../watches/live-changes.ts";
import { assign } from "./partition-assignment.ts";
import { lockNameOf } from "../../store/locks/lock-keys.ts";
import type { Lock } from "./held-lock.ts";
import { type Offer, offerOf, type PartKind, partOf, partPrefix } from "../../store/locks/recipe-names.ts";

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
    const { clock, events, watchHost } = this.#raw.calls;
    const signal = this.#signal;
    let round: number | null = worker.token;
    void this.#stay(worker);
    return untilSuccess({ clock, signal, onRetry: events.warn, despiteDenials: true }, async () => {
      round ??= await this.#beginRound(worker);
      const workers = rangeOf({ prefix: partPrefix(this.#name, "worker") });
      const request = { ...workers, from: { revision: round, skip: 0 }, previous: false };
      try {
        for await (const parts of new LiveChanges(watchHost, request, () => true, signal).parts()) {
          const last = parts.findLast(({ changes }) => changes.length > 0);
          if (last === undefined) continue;
          round = last.revision;
          const share = (await this.#sharesAt(round)).get(worker.lease.id);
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

  async #sharesAt(revision: number): Promise<Map<LeaseId, string[]>> {
    const [workers, locks] = await Promise.all([this.#read("worker", revision), this.#read("partition", revision)]);
    // Map each partition to its owner's lease. One whose lock has a waiter gets null: it is changing owners anyway, so
    // reassigning it costs nothing.
    const owners = new Map<string, LeaseId | null>();
    for (const { id, lease } of locks) owners.set(id, owners.has(id) ? null : lease);
    const candidates = workers
      .sort((left, right) => left.createRevision - right.createRevision)
      .map(({ lease, value }) => ({ id: lease, partitions: [], ...offerOf(new TextDecoder().decode(value)) }));
    this.#stayers = candidates.filter(({ stayed }) => stayed).map(({ id }) => id);
    return assign(candidates, owners);
  }

  async #read(kind: PartKind, revision: number): Promise<(RangeItem & { readonly id: string })[]> {
    const range = { ...rangeOf({ prefix: partPrefix(this.#name, kind) }), revision };
    const found = [];
    for await (const { items } of pagesOf(this.#raw, range, (query) =>
      this.#raw.read(query, { signal: this.#signal }),
    )) {
      for (const item of items) {
        const part = partOf(lockNameOf(item.key, item.lease));
        if (part?.name === this.#name) found.push({ ...item, id: part.id });
      }
    }
    return found;
  }
}
