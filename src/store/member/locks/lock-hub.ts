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

/** A member's watches, and the contenders of all APIs that wait on it. Each lock with a waiter takes one watch. */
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
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      const watch = (...own: Parameters<WatchHub["watch"]>): Watch => super.watch(...own);
      queue = new LockQueue({ ...this.#deps, watch, closed: () => this.#queues.delete(name) }, { start, end }, waiter);
      this.#queues.set(name, queue);
    }
    return queue.wait(waiter, reader);
  }

  /** Also drops the queues that nobody needs, and the largest if all are too large together. */
  override tick(): void {
    const nowMs = this.#deps.nowMs();
    let [bytes, largest]: [number, LockQueue?] = [0];
    for (const queue of this.#queues.values()) {
      if (queue.closeIfUnused(nowMs)) continue;
      bytes += queue.bytes;
      if (queue.bytes > (largest?.bytes ?? 0)) largest = queue;
    }
    if (bytes > LIMITS.queueBytes.value) largest?.ended(busyAtLimit("queueBytes"));
    super.tick();
  }
}
