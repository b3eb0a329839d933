import type { Bytes } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { atMost, type Clock } from "../../base/time/clock.ts";
import type { LeaseId } from "../../store/records.ts";
import type { CallOptions, LeaseOptions } from "../options.ts";
import { ConcurrencyLimiter } from "../concurrency-limiter.ts";
import { acquire, type AcquireOptions } from "./acquire-lock.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import { LifeCycleTracker } from "./life-cycle-tracker.ts";
import { KeptLease, type LeaseContext } from "./lease-keep-alive.ts";
import { findLeader, type Leader, watchLeader } from "./observe-leader.ts";
import { Lock } from "./held-lock.ts";
import { PauseDetector } from "./pause-detector.ts";
import { RegisteredKey, type RegisterOptions } from "./registration.ts";

/** How long a client that has drained waits for its leases to be revoked. After that, they expire. */
const RELEASE_MS = 2_000;
/**
 * How many writes that join a lock's queue may be in flight at once. Each overtakes the client's other calls, and its
 * lease's TTL is already running. Thousands at once would use up their TTLs, and delay the writes of lock holders.
 */
const CONCURRENT_JOINS = 128;

/** Locks, registrations and the leases behind them, for one client. */
export class Coordination {
  readonly lifeCycles: LifeCycleTracker;
  /** The listeners of open `oncePerTick` calls, by job. A new call sends them its time, so older ticks become stale. */
  readonly ticks = new Map<string, Set<(at: number) => void>>();
  readonly #context: LeaseContext;

  /** `onRetry` is called with each error that is retried instead of thrown. */
  constructor(client: CoordinationClient, clock: Clock, onRetry: (error: SynodError) => void = () => {}) {
    this.lifeCycles = new LifeCycleTracker(clock, onRetry);
    const { closed } = this.lifeCycles;
    this.#context = {
      client,
      clock,
      onRetry,
      closed,
      pauses: new PauseDetector(clock),
      leases: new Map(),
      joins: new ConcurrencyLimiter(CONCURRENT_JOINS),
      unrevoked: null,
    };
  }

  /** The leases that are being renewed. */
  get leases(): readonly KeptLease[] {
    return [...this.#context.leases.values()];
  }

  get unrevoked(): KeptLease | null {
    return this.#context.unrevoked;
  }

  keptLease(id: LeaseId): KeptLease {
    const lease = this.#context.leases.get(id);
    if (lease?.closing.aborted === false) return lease;
    throw new SynodError("SYNOD_ERR_NO_SUCH_LEASE", "This client does not renew that lease. Get one from keepLease.");
  }

  /** Ends all leases once the functions under locks have returned, because a lock must outlast the work it protects. */
  async close(): Promise<void> {
    const { clock, closed } = this.#context;
    await this.lifeCycles.drain();
    if (!closed.aborted) await atMost(clock, RELEASE_MS, this.#release());
    this.lifeCycles.close();
  }

  async #release(): Promise<void> {
    await this.lifeCycles.released();
    await Promise.all(this.leases.map((lease) => lease.close()));
  }

  keepLease(options?: LeaseOptions): Promise<KeptLease> {
    return KeptLease.grant(this.#context, options);
  }

  async lock(name: string, options: AcquireOptions = {}): Promise<Lock> {
    return new Lock(this.#context, name, await acquire(this.#context, name, options));
  }

  async leader(name: string, options: CallOptions = {}): Promise<Leader | null> {
    return (await findLeader(this.#context.client, name, options)).leader;
  }

  watchLeader(name: string, ...signals: (AbortSignal | undefined)[]): AsyncGenerator<Leader | null, void> {
    return watchLeader(this.#context, name, signals);
  }

  /** Resolves once the key is written. Waits out any outage. */
  async register(key: Bytes, value: Bytes, options: RegisterOptions = {}): Promise<RegisteredKey> {
    const registration = new RegisteredKey(this.#context, this.lifeCycles, { key, value }, options);
    await registration.written;
    return registration;
  }
}
