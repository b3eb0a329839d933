import { randomLeaseId } from "../../api/random-ids.ts";
import { DEFAULT_TTL_MS } from "../../base/defaults.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { LeaseId } from "../../store/records.ts";
import type { Clock } from "../../base/time/clock.ts";
import type { LeaseOptions } from "../options.ts";
import type { ConcurrencyLimiter } from "../concurrency-limiter.ts";
import type { StepOptions } from "../send-and-retry.ts";
import { mayPass } from "../until-success.ts";
import { EitherSignal, onAbort, orAborted } from "../../base/time/abort-signals.ts";
import { ContenderKeys } from "./contender-keys.ts";
import type { CoordinationClient } from "./coordination-client.ts";
import type { PauseDetector } from "./pause-detector.ts";

/**
 * When to renew a lease, and when to treat it as lost. Both are fractions of the TTL, counted from when the last
 * acknowledged renewal was sent. The cluster does not end the lease before the whole TTL is over, and its holder must
 * learn of the loss a tenth of the TTL earlier. The rest of the margin is for late timers and for clocks that run at
 * different speeds.
 */
const RENEW_AFTER = 1 / 3;
const LOST_AFTER = 0.85;
/** When to retry a renewal after an error, and when to resend one with no response. A late response still counts. */
const RETRY_AFTER = 1 / 20;
const REPEAT_AFTER = 1 / 6;
/** After a pause, a renewal must confirm the lease within this fraction of the TTL. */
const CONFIRM_WITHIN = 1 / 5;

/** The abort reason of a released lock. All locks share it, because capturing a stack costs more than taking a lock. */
export const RELEASED = new SynodError(
  "SYNOD_ERR_LOCK_LOST",
  "The lock was released, because its function has returned.",
);
const NOT_RENEWED = "No renewal of the lease was acknowledged in time.";

/** How long a caller waits for the end of a lease or the release of a lock, in milliseconds. */
export const END_TIMEOUT_MS = 3_000;

/** The parts of a client that its leases share. */
export interface LeaseContext {
  readonly client: CoordinationClient;
  readonly clock: Clock;
  readonly pauses: PauseDetector;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Called with each error that is retried instead of thrown. */
  readonly onRetry: (error: SynodError) => void;
  /** The leases that are being renewed. */
  readonly leases: Map<LeaseId, KeptLease>;
  /** Limits how many contenders join the queues of their locks at once. */
  readonly joins: ConcurrencyLimiter;
  /** The last lease that was ended before it was lost, until the cluster confirms that it is gone. */
  unrevoked: KeptLease | null;
}

/** When a request was sent: the monotonic time, and the number of pauses before it. */
interface Sending {
  readonly ms: number;
  readonly pauses: number;
}

const NEVER_SENT: Sending = { ms: Number.NEGATIVE_INFINITY, pauses: 0 };

/**
 * A lease that this process keeps alive (rule 25, leases). Keys written with its `id` vanish when the process dies, or
 * when it calls `end`.
 *
 * Time counts from when the last acknowledged renewal was first sent, on the monotonic clock. After a pause of the
 * process or its machine, the lease is in doubt until a renewal that was sent afterward is acknowledged.
 */
export class KeptLease {
  readonly id: LeaseId = randomLeaseId();
  readonly ttlMs: number;
  /** The keys of the contenders on this lease. */
  readonly keys = new ContenderKeys();
  readonly #context: LeaseContext;
  readonly #clusterLeft: AbortSignal;
  readonly #renewWhile: () => boolean | Promise<boolean>;
  readonly #lost = new EitherSignal();
  readonly #closing = new AbortController();
  /** Called after each acknowledged renewal, and when the lease is over. */
  readonly #listeners = new Set<() => void>();
  /** Aborts the renewals in flight, which would keep the process alive. */
  #renewals: AbortController | null = null;
  readonly #cleanUp: (() => void)[] = [];
  #revoked: Promise<unknown> | null = null;
  #cancelRenewal: () => void = () => {};
  #cancelLoss: () => void = () => {};
  /** When the last acknowledged grant or renewal was sent. Until there is one, when the pending request was sent. */
  #sent = NEVER_SENT;
  #isAcknowledged = false;
  #over = false;

  /** Grants a lease and starts to renew it. */
  static async grant(context: LeaseContext, options: LeaseOptions = {}): Promise<KeptLease> {
    const lease = new KeptLease(context, options);
    lease.requesting();
    try {
      await context.client.grantLease(lease, { signal: options.signal });
      lease.granted();
      if (!lease.#isAcknowledged)
        await orAborted(
          lease.confirm().catch(() => {}),
          options.signal,
        );
    } catch (error) {
      lease.#stop();
      throw error;
    }
    return lease;
  }

  /** A lease that the cluster does not have yet. A lock grants it in the write that creates its key. */
  constructor(context: LeaseContext, { ttlMs = DEFAULT_TTL_MS, renewWhile }: LeaseOptions) {
    this.ttlMs = ttlMs;
    this.#context = context;
    this.#renewWhile = renewWhile ?? (() => true);
    this.#cleanUp.push(context.pauses.listen(() => this.#paused()));
    const clusterLeft = (this.#clusterLeft = context.client.clusterLeft);
    this.#cleanUp.push(onAbort(clusterLeft, () => this.#ended((clusterLeft.reason as SynodError).message)));
    this.#cleanUp.push(onAbort(context.closed, () => this.lose("The client was closed.")));
  }

  /** Call this before the write that grants the lease. The TTL counts from now, however often that write is resent. */
  requesting(): void {
    this.#sent = sendingNow(this.#context.pauses);
  }

  /**
   * Starts the renewals, once the grant is known to be executed. An earlier renewal could overtake the grant. If the
   * response was so slow that a renewal is due, the lease is held only after that renewal. Otherwise work would begin
   * on a nearly spent lease.
   */
  granted(): void {
    if (this.#over || this.#context.leases.has(this.id)) return;
    this.#context.leases.set(this.id, this);
    if (this.#msUntil(RENEW_AFTER) > 0) return this.#renewed(this.#sent);
    this.requesting();
    this.#planLoss();
    this.#planRenewal(0);
  }

  /** Whether the lease certainly exists. False while it is in doubt after a pause. */
  get held(): boolean {
    return this.remainingMs > 0;
  }

  /** How long `held` stays true without another renewal, in milliseconds. */
  get remainingMs(): number {
    const leftMs = this.#msUntil(LOST_AFTER);
    return this.#over || !this.#isAcknowledged || this.#inDoubt ? 0 : Math.max(0, leftMs);
  }

  /**
   * Aborted when the lease is lost: at least a tenth of its TTL before the cluster can end it, unless somebody else
   * ended it. The reason is a `SYNOD_ERR_LOCK_LOST`. `end` does not abort it.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Aborted when the lease is lost, and by `close`. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /**
   * The time until the cluster can end the lease, in milliseconds. It is 0 if the lease has ended, or may have ended
   * during a pause.
   */
  get graceMs(): number {
    const leftMs = this.#msUntil(1);
    return this.#inDoubt ? 0 : Math.max(0, leftMs);
  }

  /** Resolves once `held` is true. Rejects with `SYNOD_ERR_LOCK_LOST` if the lease is over. */
  async confirm(): Promise<void> {
    while (!this.held) {
      if (this.#over) throw this.#lost.signal.reason ?? new SynodError("SYNOD_ERR_LOCK_LOST", "The lease was ended.");
      await new Promise<void>((resolve) => {
        const stop = this.listen(() => {
          stop();
          resolve();
        });
      });
    }
  }

  /** Calls `listener` after each renewal and when the lease is over, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Stops the renewals, and revokes the lease once. That deletes its keys. */
  async end(): Promise<void> {
    if (!this.#over) this.#context.unrevoked = this;
    this.#stop();
    await (this.#revoked ??= this.revoke());
  }

  /**
   * Never rejects. If the cluster does not respond within 3 s, this resolves, and the revocation goes on in the
   * background until one TTL has passed, or until the client closes or leaves the cluster. Without that, a short outage
   * would leave a lock taken for its whole TTL.
   */
  async revoke(): Promise<void> {
    const { client, clock } = this.#context;
    const endMs = clock.nowMs() + this.ttlMs;
    // A revocation is safe to repeat, because lease ids are random, so no later lease will have this one.
    const send = async (options: StepOptions): Promise<void> => {
      await client.revokeLease(this.id, { ...options, isIdempotent: true }).catch((error: SynodError) => {
        if (error.code !== "SYNOD_ERR_NO_SUCH_LEASE") throw error;
      });
      if (this.#context.unrevoked === this) this.#context.unrevoked = null;
    };
    await send({ timeoutMs: END_TIMEOUT_MS }).catch((error: unknown) => {
      const timeoutMs = Math.ceil(endMs - clock.nowMs());
      if (mayPass(error) && timeoutMs > 0)
        send({ timeoutMs, signal: this.#clusterLeft, inBackground: true }).catch(() => {});
    });
  }

  /** Ends the lease. If locks share it, they drain: it is renewed until the last of them is released. */
  async close(): Promise<void> {
    this.#closing.abort(new SynodError("SYNOD_ERR_CLOSED", "The lease was closed."));
    if (this.keys.isEmpty) await this.end();
  }

  /** Stops renewing the lease, which is then lost. */
  lose(why: string): void {
    if (this.#over) return;
    this.#stop();
    this.#lost.abort(new SynodError("SYNOD_ERR_LOCK_LOST", why));
    this.#closing.abort(this.lost.reason);
  }

  /** Loses the lease if its time is over, without waiting for the timer, which a blocked event loop delays. */
  checkTime(): void {
    if (this.#msUntil(LOST_AFTER) <= 0) this.lose(NOT_RENEWED);
  }

  get #inDoubt(): boolean {
    return this.#sent.pauses < this.#context.pauses.count;
  }

  /** The time until this fraction of the TTL has elapsed. Negative afterward. */
  #msUntil(fraction: number): number {
    return this.#sent.ms + fraction * this.ttlMs - this.#context.pauses.nowMs();
  }

  #paused(): void {
    if (!this.#isAcknowledged) return;
    this.#planLoss();
    this.#planRenewal(0);
  }

  #planLoss(): void {
    const { clock, pauses } = this.#context;
    const nowMs = pauses.nowMs();
    const certainMs = this.#sent.ms + LOST_AFTER * this.ttlMs;
    const lossMs = this.#inDoubt ? Math.min(certainMs, pauses.endMs + CONFIRM_WITHIN * this.ttlMs) : certainMs;
    this.#cancelLoss();
    this.#cancelLoss = clock.schedule(Math.max(0, lossMs - nowMs), () => this.lose(NOT_RENEWED));
  }

  #planRenewal(delayMs: number): void {
    this.#cancelRenewal();
    this.#cancelRenewal = this.#context.clock.schedule(Math.max(0, delayMs), () => void this.#renew());
  }

  async #renew(): Promise<void> {
    this.#planRenewal(this.ttlMs * REPEAT_AFTER);
    const { signal } = (this.#renewals ??= new AbortController());
    try {
      if (await this.#renewWhile()) {
        const sent = sendingNow(this.#context.pauses);
        await this.#context.client.renewLease(this.id, { timeoutMs: this.ttlMs, signal });
        return this.#renewed(sent);
      }
    } catch (error) {
      if (error instanceof SynodError && error.code === "SYNOD_ERR_NO_SUCH_LEASE")
        return this.#ended("The lease has ended.");
    }
    if (!this.#over) this.#planRenewal(this.ttlMs * RETRY_AFTER);
  }

  #renewed(sent: Sending): void {
    if (this.#over) return;
    this.#isAcknowledged = true;
    if (sent.ms >= this.#sent.ms) this.#sent = sent;
    this.#planLoss();
    this.#planRenewal(this.#inDoubt ? 0 : this.#msUntil(RENEW_AFTER));
    for (const listener of [...this.#listeners]) listener();
  }

  #ended(why: string): void {
    this.#sent = NEVER_SENT;
    this.lose(why);
  }

  #stop(): void {
    this.#over = true;
    this.#context.leases.delete(this.id);
    this.#renewals?.abort(RELEASED);
    for (const step of this.#cleanUp.splice(0)) step();
    this.#cancelLoss();
    this.#cancelRenewal();
    for (const listener of [...this.#listeners]) listener();
    this.#listeners.clear();
  }
}

function sendingNow(pauses: PauseDetector): Sending {
  const ms = pauses.nowMs();
  return { ms, pauses: pauses.count };
}
