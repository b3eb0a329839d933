import { type KubernetesObject, V1MicroTime } from "@kubernetes/client-node";
import type { KubeClient } from "./client.ts";
import { type Clock, pause } from "../../base/time/clock.ts";
import { isOutcome } from "./kube-error.ts";
import { apiVersionOf } from "./resources.ts";

export interface LeaseTimes {
  /**
   * Other candidates may take the Lease once it has not been renewed for this many milliseconds. Must be a whole number
   * of seconds.
   */
  readonly leaseMs: number;
  /** The holder stops acting if it has failed to renew the Lease for this long. Must be shorter than `leaseMs`. */
  readonly giveUpMs: number;
  /** How often the holder renews the Lease. */
  readonly renewMs: number;
  /** How often the other candidates check the Lease. */
  readonly pollMs: number;
}

/** After a holder dies, another candidate has the Lease within 4.5 s plus two requests. */
export const LEASE_TIMES: LeaseTimes = { leaseMs: 4_000, giveUpMs: 3_000, renewMs: 1_000, pollMs: 500 };

export interface LeaseElectionOptions {
  readonly client: Pick<KubeClient, "get" | "create" | "patch">;
  readonly clock: Clock;
  readonly namespace: string;
  readonly name: string;
  /** Unique to this process, even across restarts. */
  readonly identity: string;
  /** Written to the Lease by its holder, for others to read. */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly times?: LeaseTimes;
  readonly onHeld: () => void;
  /** Called when this process must stop acting, because another candidate may soon hold the Lease. */
  readonly onLost: () => void;
  readonly onError: (error: unknown) => void;
}

export interface Lease extends KubernetesObject {
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly leaseDurationSeconds?: number | null;
    readonly leaseTransitions?: number | null;
    readonly acquireTime?: string | null;
    readonly renewTime?: string | null;
  };
}

/**
 * Elects one of several processes with a Kubernetes Lease. It never compares the clocks of different machines: a Lease
 * has expired once this process has seen it unchanged for its full duration.
 *
 * A Lease has no fencing. A process that was frozen can wake up and still believe that it holds the Lease. So callers
 * check `held` before each write, and critical writes name the state that they were planned for.
 */
export class LeaseElection {
  readonly #options: LeaseElectionOptions;
  readonly #times: LeaseTimes;
  readonly #stop = new AbortController();
  #running: Promise<void> | null = null;
  /** When this process's Lease term expires, on the monotonic clock; null if this process does not hold the Lease. */
  #heldUntil: number | null = null;
  #seenVersion = "";
  #seenAt = 0;
  #watchdog: (() => void) | null = null;

  constructor(options: LeaseElectionOptions) {
    this.#options = options;
    this.#times = options.times ?? LEASE_TIMES;
  }

  /** Whether this process holds the Lease and may act. */
  get held(): boolean {
    return this.#heldUntil !== null && this.#options.clock.nowMs() < this.#heldUntil;
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /**
   * Stops competing and releases the Lease, so that another candidate can take it at once. Call this after all work has
   * stopped.
   */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    const held = this.held;
    this.#lose();
    if (held) await this.#release();
  }

  async #run(): Promise<void> {
    const { clock, onError } = this.#options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#check().catch((error: unknown) => {
        if (!isOutcome(error, "conflict", "alreadyExists")) onError(error);
      });
      await pause(clock, this.#nextMs(), signal);
    }
  }

  /** Candidates check again exactly when the Lease expires. */
  #nextMs(): number {
    const { clock } = this.#options;
    if (this.held) return this.#times.renewMs;
    const leftMs = this.#seenAt + this.#times.leaseMs - clock.nowMs();
    return this.#seenVersion !== "" && leftMs > 0 ? Math.min(leftMs, this.#times.pollMs) : this.#times.pollMs;
  }

  async #check(): Promise<void> {
    const { client, clock, namespace, name, identity } = this.#options;
    const askedAt = clock.nowMs();
    const lease = await client.get<Lease>({ kind: "Lease", namespace, name });
    if (this.#stop.signal.aborted) return;
    if (lease === null) return this.#take(askedAt, null);
    const holder = lease.spec?.holderIdentity ?? "";
    if (holder === identity) {
      // The Lease may name this process even though it is not the holder: either its term has expired, or an earlier
      // process had the same identity.
      return this.held || this.#hasExpired(lease) ? this.#take(askedAt, lease) : undefined;
    }
    if (this.#heldUntil !== null) this.#lose();
    if (holder === "" || this.#hasExpired(lease)) await this.#take(askedAt, lease);
  }

  #hasExpired(lease: Lease): boolean {
    const { clock } = this.#options;
    const version = lease.metadata?.resourceVersion ?? "";
    if (version !== this.#seenVersion) {
      this.#seenVersion = version;
      this.#seenAt = clock.nowMs();
      return false;
    }
    const durationMs = Math.max(this.#times.leaseMs, (lease.spec?.leaseDurationSeconds ?? 0) * 1_000);
    return clock.nowMs() - this.#seenAt >= durationMs;
  }

  /**
   * Takes or renews the Lease, unless somebody changed it since it was read. The term starts at `askedAt`, which was
   * recorded before that read.
   */
  async #take(askedAt: number, lease: Lease | null): Promise<void> {
    const { client, clock, namespace, name, identity, annotations = {} } = this.#options;
    const now = new V1MicroTime(clock.wallMs()).toISOString();
    const renewing = lease?.spec?.holderIdentity === identity;
    const spec = {
      holderIdentity: identity,
      leaseDurationSeconds: Math.round(this.#times.leaseMs / 1_000),
      renewTime: now,
      ...(renewing ? {} : { acquireTime: now, leaseTransitions: (lease?.spec?.leaseTransitions ?? -1) + 1 }),
    };
    const written =
      lease === null
        ? await client.create<Lease>({
            apiVersion: apiVersionOf("Lease"),
            kind: "Lease",
            metadata: { namespace, name, annotations },
            spec,
          } as Lease)
        : await client.patch<Lease>(
            { kind: "Lease", namespace, name },
            { metadata: { resourceVersion: lease.metadata?.resourceVersion, annotations }, spec },
          );
    this.#seenVersion = written.metadata?.resourceVersion ?? "";
    this.#seenAt = clock.nowMs();
    this.#hold(askedAt + this.#times.giveUpMs);
  }

  #hold(until: number): void {
    const { clock, onHeld } = this.#options;
    if (clock.nowMs() >= until) return;
    const before = this.#heldUntil;
    this.#heldUntil = until;
    this.#watchdog?.();
    this.#watchdog = clock.schedule(until - clock.nowMs(), () => this.#lose());
    if (before === null) onHeld();
  }

  #lose(): void {
    this.#watchdog?.();
    this.#watchdog = null;
    if (this.#heldUntil === null) return;
    this.#heldUntil = null;
    this.#options.onLost();
  }

  async #release(): Promise<void> {
    const { client, namespace, name, identity, onError } = this.#options;
    try {
      const lease = await client.get<Lease>({ kind: "Lease", namespace, name });
      if (lease?.spec?.holderIdentity !== identity) return;
      const { resourceVersion } = lease.metadata ?? {};
      await client.patch(
        { kind: "Lease", namespace, name },
        { metadata: { resourceVersion }, spec: { holderIdentity: null } },
      );
    } catch (error) {
      onError(error);
    }
  }
}
