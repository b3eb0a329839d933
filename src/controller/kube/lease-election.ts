import { type KubernetesObject, V1MicroTime } from "@kubernetes/client-node";
import type { KubeClient } from "./client.ts";
import { type Clock, pause } from "../../base/time/clock.ts";
import { Informer } from "./informer.ts";
import { isOutcome } from "./kube-error.ts";
import { apiVersionOf } from "./resources.ts";

/** Other candidates may take the Lease once it has not changed for this long. Kubernetes' own controllers use 15 s too. */
const LEASE_MS = 15_000;
/**
 * The Lease's holder may act for this long after sending a renewal: enough for that renewal and the next, at 5 s each.
 */
const TERM_MS = 13_000;
/** The interval between the starts of two renewals, so that a slow response shortens the pause. */
const RENEW_MS = 5_000;
/** The interval until the next attempt after a failure. */
const RETRY_MS = 1_000;

export interface LeaseElectionOptions {
  readonly client: Pick<KubeClient, "get" | "list" | "watch" | "create" | "patch">;
  readonly clock: Clock;
  readonly namespace: string;
  readonly name: string;
  /** Unique to this process, even across restarts. */
  readonly identity: string;
  /** Written to the Lease by its holder, for others to read. */
  readonly annotations?: Readonly<Record<string, string>>;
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
 * has expired once this process has seen it unchanged for its full duration. Candidates watch the Lease, so they take a
 * released one at once.
 *
 * A Lease has no fencing. A process that was frozen can wake up and still believe that it holds the Lease. So callers
 * check `held` before each write, and critical writes name the state that they were planned for.
 */
export class LeaseElection {
  readonly #options: LeaseElectionOptions;
  readonly #informer: Informer<Lease>;
  #stopped = false;
  /** Aborted to check the Lease at once, for example when its holder has released it. */
  #wake = new AbortController();
  /** The Lease as this process last wrote it. With its version, a renewal takes only one request. */
  #written: Lease | null = null;
  #running: Promise<void> | null = null;
  /** When this process's Lease term expires, on the monotonic clock; null if this process does not hold the Lease. */
  #heldUntil: number | null = null;
  #seenVersion = "";
  /** When the Lease, as last seen, expires unless its holder renews it. On the monotonic clock. */
  #expiresAt = 0;
  #watchdog: (() => void) | null = null;

  constructor(options: LeaseElectionOptions) {
    this.#options = options;
    const { client, clock, namespace, name, onError } = options;
    this.#informer = new Informer<Lease>({
      client,
      clock,
      place: { kind: "Lease", namespace },
      query: { fieldSelector: `metadata.name=${name}` },
      keep: (lease) => lease,
      onChange: (lease) => {
        this.#see(lease);
        if (holderOf(lease) === "") this.#wake.abort();
      },
      onError,
    });
  }

  /** Whether this process holds the Lease and may act. */
  get held(): boolean {
    return this.#heldUntil !== null && this.#options.clock.nowMs() < this.#heldUntil;
  }

  start(): void {
    this.#informer.start();
    this.#running ??= this.#run();
  }

  /**
   * Stops competing and releases the Lease, so that another candidate can take it at once. Call this after all work has
   * stopped.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#wake.abort();
    await Promise.all([this.#running, this.#informer.stop()]);
    this.#lose();
    await this.#release().catch((error: unknown) => this.#failed(error));
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    while (!this.#stopped) {
      this.#wake = new AbortController();
      let nextAt = clock.nowMs() + RETRY_MS;
      try {
        nextAt = await this.#check();
      } catch (error) {
        this.#failed(error);
      }
      await pause(clock, Math.min(Math.max(0, nextAt - clock.nowMs()), LEASE_MS), this.#wake.signal);
    }
  }

  #failed(error: unknown): void {
    if (!isOutcome(error, "conflict", "alreadyExists")) this.#options.onError(error);
  }

  /** Renews or takes the Lease if it can. Resolves with the time of the next check. */
  async #check(): Promise<number> {
    const { client, clock, namespace, name, identity } = this.#options;
    try {
      if (this.#written !== null) return await this.#take(this.#written);
    } catch (error) {
      if (!isOutcome(error, "conflict", "notFound")) throw error;
    }
    const lease = await client.get<Lease>({ kind: "Lease", namespace, name });
    if (lease === null) return this.#take(null);
    // Renew a Lease that still has our identity, as after a lost response or somebody's edit. But do so only if this
    // process has written it, because an earlier process may have had the same identity.
    if (holderOf(lease) === identity && this.#written !== null) return this.#take(lease);
    this.#written = null;
    this.#lose();
    this.#see(lease);
    return holderOf(lease) === "" || clock.nowMs() >= this.#expiresAt ? this.#take(lease) : this.#expiresAt;
  }

  #see({ metadata, spec }: Lease): void {
    const version = metadata?.resourceVersion ?? "";
    if (version === this.#seenVersion) return;
    this.#seenVersion = version;
    this.#expiresAt = this.#options.clock.nowMs() + Math.max(LEASE_MS, (spec?.leaseDurationSeconds ?? 0) * 1_000);
  }

  /**
   * Takes or renews the Lease, unless somebody has changed it, and resolves with the time of the next renewal. The term
   * starts before the request, so it ends before anybody else sees the new version expire.
   */
  async #take(lease: Lease | null): Promise<number> {
    const { client, clock, namespace, name, identity, annotations = {} } = this.#options;
    const askedAt = clock.nowMs();
    if (this.#stopped) return askedAt;
    const now = new V1MicroTime(clock.wallMs()).toISOString();
    const renewing = lease?.spec?.holderIdentity === identity;
    const spec = {
      holderIdentity: identity,
      leaseDurationSeconds: LEASE_MS / 1_000,
      renewTime: now,
      ...(renewing ? {} : { acquireTime: now, leaseTransitions: (lease?.spec?.leaseTransitions ?? -1) + 1 }),
    };
    this.#written =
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
    this.#hold(askedAt + TERM_MS);
    return askedAt + RENEW_MS;
  }

  #hold(until: number): void {
    const { clock, onHeld } = this.#options;
    if (this.#stopped || clock.nowMs() >= until) return;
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
    const { client, namespace, name } = this.#options;
    if (this.#written === null) return;
    const metadata = { resourceVersion: this.#written.metadata?.resourceVersion };
    this.#written = null;
    await client.patch({ kind: "Lease", namespace, name }, { metadata, spec: { holderIdentity: null } });
  }
}

function holderOf({ spec }: Lease): string {
  return spec?.holderIdentity ?? "";
}
