import { randomUUID } from "node:crypto";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { refuseSurplus, text } from "../../base/input/checks.ts";
import { valueOf } from "../../api/bytes.ts";
import { pause } from "../../base/time/clock.ts";
import { grantLease } from "./acquire.ts";
import type { KeptLease, LeaseContext, LeaseOptions } from "./kept-lease.ts";
import { untilSuccess, untilAborted } from "./until-success.ts";

/** Pause before a lost registration is written again, in milliseconds. */
const AGAIN_MS = 1_000;

export interface RegistrationOptions extends LeaseOptions {
  /** Ends the attempt to register. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Called with each error that is retried. */
  readonly onRetry?: (error: SynodError) => void;
}

/**
 * A key that exists as long as this process is alive. It vanishes after its TTL when the process dies or is cut off. It
 * is recreated when the cluster can be reached again, and when somebody else has deleted it.
 */
export class Registration implements AsyncDisposable {
  readonly key: string;
  readonly #context: LeaseContext;
  readonly #options: LeaseOptions;
  readonly #closing = new AbortController();
  #value: string;
  #lease: KeptLease;
  #writing: Promise<void> | null = null;
  #running: Promise<void> = Promise.resolve();

  /** Writes the key under a lease of its own. Waits out any cluster outage. */
  static async start(
    context: LeaseContext,
    key: string,
    value: string,
    options: RegistrationOptions = {},
  ): Promise<Registration> {
    const signals = [context.closed, ...(options.signal === undefined ? [] : [options.signal])];
    const retries = { clock: context.clock, signal: AbortSignal.any(signals), onRetry: options.onRetry };
    const lease = await grantLease(context, options, retries);
    const registration = new Registration(context, lease, { key, value, options });
    try {
      await untilSuccess(retries, () => registration.update(value));
    } catch (error) {
      await lease.end();
      throw error;
    }
    registration.#lookAfterRenewals();
    registration.#running = registration.#keep();
    return registration;
  }

  private constructor(
    context: LeaseContext,
    lease: KeptLease,
    { key, value, options }: { readonly key: string; readonly value: string; readonly options: LeaseOptions },
  ) {
    this.key = key;
    this.#context = context;
    this.#lease = lease;
    this.#value = value;
    this.#options = options;
  }

  /**
   * Whether the key certainly exists, unless somebody else deleted it. A deleted key is recreated at the next renewal.
   */
  get registered(): boolean {
    return this.#lease.held;
  }

  /** Changes the value. If the registration is currently lost, it will be recreated with the new value. */
  async update(value: string): Promise<void> {
    refuseSurplus(arguments, 1);
    // A value that cannot be written must not replace the one that recreates the key.
    valueOf(text(value, "value"));
    this.#value = value;
    this.#writing ??= this.#write().finally(() => (this.#writing = null));
    await this.#writing;
  }

  /** Deletes the key. Never rejects: if the cluster does not respond, the key vanishes after its TTL. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    await this.#lease.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** One write at a time, so that an old value never replaces a newer one. */
  async #write(): Promise<void> {
    let written: string;
    do {
      written = this.#value;
      if (!this.#lease.lost.aborted)
        await this.#context.client.put(this.key, written, { lease: this.#lease.id, idempotencyKey: randomUUID() });
    } while (written !== this.#value);
  }

  #lookAfterRenewals(): void {
    this.#lease.listen(() => void this.#restore().catch(() => {}));
  }

  /** Writes the key again if somebody deleted it, such as another process that had registered it, too. */
  async #restore(): Promise<void> {
    const { client } = this.#context;
    if (!this.#lease.held || this.#writing !== null || (await client.get(this.key)) !== null) return;
    if (this.#closing.signal.aborted) return;
    await client.transaction(
      { if: [{ key: this.key, exists: false }], then: [{ put: this.key, value: this.#value, lease: this.#lease.id }] },
      { idempotencyKey: randomUUID() },
    );
  }

  async #keep(): Promise<void> {
    const { clock, closed } = this.#context;
    const retries = { clock, signal: AbortSignal.any([this.#closing.signal, closed]) };
    for (;;) {
      await untilAborted(AbortSignal.any([retries.signal, this.#lease.lost]));
      if (retries.signal.aborted) return;
      try {
        this.#lease = await grantLease(this.#context, this.#options, retries);
        await untilSuccess(retries, () => this.update(this.#value));
        this.#lookAfterRenewals();
      } catch {
        this.#lease.lose("The registration could not be written.");
        await pause(clock, AGAIN_MS, retries.signal);
      }
    }
  }
}
