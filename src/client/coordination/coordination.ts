import { SynodError } from "../../base/errors/synod-error.ts";
import type { Clock } from "../../base/time/clock.ts";
import { acquire, type LockOptions } from "./acquire.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import { KeptLease, type LeaseContext, type LeaseOptions } from "./kept-lease.ts";
import { findLeader, watchLeader, type Leader, Leadership } from "./leadership.ts";
import { Lock } from "./lock.ts";
import { PauseDetector } from "./pause-detector.ts";
import { Registration, type RegistrationOptions } from "./registration.ts";
import { systemClock } from "../../base/system/system-clock.ts";

export interface ElectionOptions extends LockOptions {
  /** Shown to others while this process leads, for example its host name or address. Default: empty. */
  readonly value?: string;
}

/** Locks, elections, registrations and the leases behind them, for one client. */
export class Coordination {
  readonly #context: LeaseContext;
  readonly #closed = new AbortController();

  constructor(client: CoordinationClient, clock: Clock = systemClock) {
    this.#context = { client, clock, pauses: new PauseDetector(clock), closed: this.#closed.signal };
  }

  /** Stops all waits and renewals. Held locks are lost, and become free after their TTL. */
  close(): void {
    this.#closed.abort(new SynodError("SYNOD_ERR_UNREACHABLE", "The client is closed."));
  }

  keepLease(options?: LeaseOptions): Promise<KeptLease> {
    return KeptLease.grant(this.#context, options);
  }

  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return new Lock(this.#context, name, await acquire(this.#context, name, { ...options, value: "" }));
  }

  async elect(name: string, { value = "", ...options }: ElectionOptions = {}): Promise<Leadership> {
    return new Leadership(this.#context, name, await acquire(this.#context, name, { ...options, value }));
  }

  async leader(name: string): Promise<Leader | null> {
    return (await findLeader(this.#context.client, name)).leader;
  }

  watchLeader(name: string, signal: AbortSignal): AsyncIterable<Leader | null> {
    return watchLeader(this.#context, name, signal);
  }

  register(key: string, value: string, options?: RegistrationOptions): Promise<Registration> {
    return Registration.start(this.#context, key, value, options);
  }
}
