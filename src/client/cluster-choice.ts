/** The facts about a member in its response to a handshake. */
export interface Greeting {
  /** Null if the member has no cluster yet, or has not responded. */
  readonly cluster: string | null;
  readonly isReady: boolean;
}

/** A client looks for its own cluster for this long before it moves. An ordinary election takes less. */
const PATIENCE_MS = 3_000;
/**
 * Attempts beyond one for each endpoint, because one endpoint, such as a load balancer, can lead to several members.
 */
const EXTRA_ATTEMPTS = 3;

/**
 * Decides which cluster a client uses: the first cluster that the client meets, for as long as that cluster serves. The
 * endpoints may lead to two clusters at once, for example after a restore, and a mere failover must not switch between
 * them.
 */
export class ClusterChoice {
  readonly #endpoints: number;
  #id: string | null = null;
  #attempts = 0;
  /**
   * An offer is an attempt to connect that met a ready member of another cluster. This has the numbers of the first and
   * the last offer since the client last chose a member, and the time of the first.
   */
  #offers: { readonly first: number; readonly last: number; readonly sinceMs: number } | null = null;

  constructor(endpoints: number) {
    this.#endpoints = endpoints;
  }

  /** Null until the client has met a cluster. */
  get id(): string | null {
    return this.#id;
  }

  /** Call this for each attempt to connect. */
  attempted(): void {
    this.#attempts += 1;
  }

  /**
   * Whether to use a member that has accepted the handshake. While another cluster serves, the member must be ready.
   * Otherwise the last member of a lost cluster would keep its clients forever.
   */
  takes({ cluster, isReady }: Greeting): boolean {
    // This also refuses a member that has no cluster yet, because an idle client would not hear which one it joins.
    if (this.#id !== null && cluster !== this.#id) return false;
    const hasOffer = this.#offers !== null && this.#attempts - this.#offers.last < this.#endpoints + EXTRA_ATTEMPTS;
    if (hasOffer && !isReady) return false;
    this.#settle(cluster);
    return true;
  }

  /** Whether to move to the cluster of a member that has refused the handshake. */
  movesTo({ cluster, isReady }: Greeting, nowMs: number): boolean {
    if (!isReady) return false;
    // The wait counts from the first offer, because until then the client itself may have been cut off.
    const { first, sinceMs } = this.#offers ?? { first: this.#attempts, sinceMs: nowMs };
    this.#offers = { first, last: this.#attempts, sinceMs };
    if (this.#attempts - first < this.#endpoints || nowMs - sinceMs < PATIENCE_MS) return false;
    this.#settle(cluster);
    return true;
  }

  #settle(id: string | null): void {
    [this.#id, this.#offers] = [id, null];
  }
}
