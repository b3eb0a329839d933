import { randomUUID } from "node:crypto";
import { backOffMs } from "../../base/time/back-off.ts";
import { pause } from "../../base/time/clock.ts";
import type { LeaseId } from "../../store/records.ts";
import type { ElectionOptions } from "../options.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import { Group } from "./group.ts";
import { processName } from "./with-lock.ts";
import type { KeptLease } from "./lease-keep-alive.ts";
import { partName } from "../../store/locks/recipe-names.ts";
import type { Work } from "./locked-task.ts";
import { whileLeading } from "./while-leading.ts";

/** The pause before a function that has ended early runs again. A run that outlasts the longest pause resets it. */
const BACK_OFF = { firstMs: 200, mostMs: 30_000 };

interface Run {
  readonly stop: EitherSignal;
  readonly done: Promise<void>;
}

/**
 * One call of `sharePartitions`. The worker is in its group while it holds a lock of its own, whose lease also carries
 * the locks of its partitions. Only those locks keep two owners apart. The group just decides who asks for which.
 */
export class PartitionWorker<V> {
  readonly #scope: Scope<V>;
  readonly #name: string;
  readonly #workOn: (partition: string) => Work<V, unknown>;
  readonly #options: ElectionOptions & { readonly value: string };
  /** The latest run of each partition, until it has drained. */
  readonly #runs = new Map<string, Run>();

  constructor(
    scope: Scope<V>,
    name: string,
    workOn: (partition: string) => Work<V, unknown>,
    options: ElectionOptions,
  ) {
    this.#scope = scope;
    this.#name = name;
    this.#workOn = workOn;
    this.#options = { ...options, value: options.value ?? processName() };
  }

  /** Joins the group, and again after each loss. Settles when it has left and all its functions have returned. */
  async share(partitions: readonly string[]): Promise<void> {
    const offer = { value: this.#options.value, partitions: [...partitions] };
    // Run this worker's share of the partitions while it is in the group. On leaving, ask their functions to stop but
    // do not wait for them, so that a slow one cannot delay leaving or rejoining.
    const takePart: Work<V, void> = (worker, { raw, namespace, ended }) =>
      new Group(raw, namespace.prefix + this.#name, offer, ended)
        .follow(worker, (share) => this.#runOnly(new Set(share), worker.lease))
        .finally(() => this.#runOnly(new Set(), worker.lease));
    try {
      const name = partName(this.#name, "worker", randomUUID());
      await whileLeading(this.#scope, name, takePart, { ...this.#options, value: JSON.stringify(offer) });
    } finally {
      await Promise.all(Array.from(this.#runs.values(), ({ done }) => done));
    }
  }

  #runOnly(share: ReadonlySet<string>, lease: KeptLease): void {
    for (const [partition, { stop }] of this.#runs) if (!share.has(partition)) stop.abort();
    for (const partition of share) {
      const earlier = this.#runs.get(partition);
      if (earlier?.stop.signal.aborted === false) continue;
      const stop = new EitherSignal(this.#scope.ended, this.#options.signal, lease.closing);
      const run = async (): Promise<void> => {
        // Wait for this partition's previous run, whose function may still be running after losing its lock.
        await earlier?.done;
        await this.#keepRunning(partition, lease.id, stop.signal);
        if (this.#runs.get(partition)?.stop === stop) this.#runs.delete(partition);
      };
      this.#runs.set(partition, { stop, done: run() });
    }
  }

  /**
   * Runs a partition's function again whenever it ends early. Never rejects: if an error ended the worker, one bad
   * partition would move from worker to worker and end them all.
   */
  async #keepRunning(partition: string, lease: LeaseId, signal: AbortSignal): Promise<void> {
    const { clock } = this.#scope.raw.calls;
    const name = partName(this.#name, "partition", partition);
    let failures = 0;
    while (!signal.aborted) {
      const startMs = clock.nowMs();
      try {
        await whileLeading(this.#scope, name, this.#workOn(partition), { value: this.#options.value, lease, signal });
        if (!signal.aborted)
          this.#warn(partition, signal, "Its function must not return before its signal is aborted.");
      } catch (cause) {
        this.#warn(partition, signal, cause instanceof Error ? cause.message : "Its function has thrown.", { cause });
      }
      failures = clock.nowMs() - startMs > BACK_OFF.mostMs ? 1 : failures + 1;
      await pause(clock, backOffMs(BACK_OFF, failures, clock.random()), signal);
    }
  }

  #warn(partition: string, signal: AbortSignal, why: string, more: { readonly cause?: unknown } = {}): void {
    const name = this.#scope.namespace.prefix + this.#name;
    const event = signal.aborted ? "has failed while it drained" : "has stopped, and will start again";
    const message = `The partition ${JSON.stringify(partition)} of ${JSON.stringify(name)} ${event}. ${why}`;
    const key = partName(name, "partition", partition);
    this.#scope.coordination.lifeCycles.warn(key, "SYNOD_ERR_PARTITION_STOPPED", message, more);
  }
}
