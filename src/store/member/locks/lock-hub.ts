import { busyAtLimit } from "../../../base/limit-errors.ts";
import { LIMITS } from "../../../base/limits.ts";
import { byteStringOf } from "../../key.ts";
import type { StoreState } from "../../store-state.ts";
import type { Watch, WatchReader, WatchRequest } from "../../watch-types.ts";
import { WatchHub, type WatchHubDeps } from "../watches/watch-hub.ts";
import { LockQueue } from "./lock-queue.ts";

export interface LockHubDeps extends WatchHubDeps {
  source(): StoreState;
}

/**
 * A `WatchHub` that also serves the clients, of any API, that wait for a lock on this member. Each lock with a waiter
 * uses one watch.
 */
export class LockHub extends WatchHub {
  readonly #deps: LockHubDeps;
  readonly #queues = new Map<string, LockQueue>();

  constructor(deps: LockHubDeps) {
    super(deps);
    this.#deps = deps;
  }

  override watch(request: WatchRequest, reader: WatchReader): Watch {
    const { start, end, waiter } = request;
    if (waiter === undefined) return super.watch(request, reader);
    const name = `${waiter.contenders} ${byteStringOf(start)}`;
    const queue = this.#queues.getOrInsertComputed(name, () => {
      const watch = (...own: Parameters<WatchHub["watch"]>): Watch => super.watch(...own);
      return new LockQueue({ ...this.#deps, watch, closed: () => this.#queues.delete(name) }, { start, end }, waiter);
    });
    return queue.wait(waiter, reader);
  }

  /**
   * Runs `WatchHub.tick`, and closes unused lock queues. While all queues together exceed `LIMITS.queueBytes`, it first
   * trims the largest ones, and then ends them.
   */
  override tick(): void {
    const nowMs = this.#deps.nowMs();
    const queues = [...this.#queues.values()].filter((queue) => !queue.closeIfUnused(nowMs));
    let excess = queues.reduce((sum, { bytes }) => sum + bytes, -LIMITS.queueBytes.value);
    for (const step of excess > 0 ? (["trim", "end"] as const) : []) {
      for (const queue of queues.sort((a, b) => b.bytes - a.bytes)) {
        if (excess <= 0) break;
        const { bytes } = queue;
        if (step === "trim") queue.trim();
        else queue.ended(busyAtLimit("queueBytes"));
        excess -= bytes - queue.bytes;
      }
    }
    super.tick();
  }
}
