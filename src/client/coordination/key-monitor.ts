import type { Bytes } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import { pause } from "../../base/time/clock.ts";
import { mayPass, untilSuccess } from "../until-success.ts";
import type { LeaseContext } from "./lease-keep-alive.ts";

/** How long a key may go unwatched before it is read again, as a fraction of the TTL. */
const READ_AFTER = 1 / 3;
/** The longest pause between failed reads, as a fraction of the TTL. */
const RETRY_AFTER = 1 / 20;
/** The pause after a watch has failed. */
const AGAIN_MS = 50;

/**
 * Keeps an eye on the key of a lock or a registration. Renewals of its lease say nothing about the key: somebody may
 * delete it, and a client may renew without the permission to read it.
 */
export class KeyMonitor {
  readonly #context: LeaseContext;
  readonly #key: Bytes;
  readonly #ttlMs: number;
  #warnedOf: string | null = null;

  constructor(context: LeaseContext, key: Bytes, ttlMs: number) {
    this.#context = context;
    this.#key = key;
    this.#ttlMs = ttlMs;
  }

  /** Retries `read` through outages and denials of access. Rejects with `SYNOD_ERR_LOCK_LOST` after one TTL. */
  async read<T>(stop: AbortSignal, read: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock } = this.#context;
    using over = new EitherSignal(stop);
    const { signal } = over;
    let why = "";
    const onRetry = ({ message }: SynodError): void => void (why = ` ${message}`);
    // The pause after a failed watch counts toward the TTL.
    const cancel = clock.schedule(this.#ttlMs - AGAIN_MS, () =>
      over.abort(new SynodError("SYNOD_ERR_LOCK_LOST", `Its key could not be read for a whole TTL.${why}`)),
    );
    using cleanUp = new DisposableStack();
    cleanUp.defer(cancel);
    const mostMs = RETRY_AFTER * this.#ttlMs;
    return await untilSuccess({ clock, signal, onRetry, mostMs, despiteDenials: true }, () => read(signal));
  }

  /**
   * Resolves when the key must be read again: it has changed since `revision`, or its watch does not work. At the quota
   * of watches, that is after `pollMs`. Also resolves when the signal is aborted.
   */
  async untilInDoubt(revision: number, signal: AbortSignal, pollMs = READ_AFTER * this.#ttlMs): Promise<void> {
    const { client, clock, onRetry } = this.#context;
    const maxGapMs = READ_AFTER * this.#ttlMs;
    await client.untilChanged({ key: this.#key }, revision, signal, maxGapMs).catch(async (error: SynodError) => {
      if (signal.aborted) return;
      const { code } = error;
      if (code !== this.#warnedOf && !mayPass(error)) onRetry(error);
      this.#warnedOf = code;
      await pause(clock, code === "SYNOD_ERR_QUOTA" ? pollMs : AGAIN_MS, signal);
    });
  }
}
