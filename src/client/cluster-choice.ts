/** The facts about a member in its response to a handshake. */
export interface Greeting {
  /** Null if the member has no cluster yet, or has not responded. */
  readonly cluster: string | null;
  readonly isReady: boolean;
}

/**
 * How long a client keeps looking for its own cluster before it switches to another one that its endpoints lead to. An
 * ordinary election takes less.
 */
const PATIENCE_MS = 3_000;
/**
 * After meeting a ready member of another cluster, the client passes over unready members for one attempt per endpoint,
 * plus this many. The margin is for endpoints that lead to several members, such as a load balancer.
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
   * The attempts to connect that met a ready member of another cluster, since the client last chose a member: the
   * numbers of the first and the last such attempt, and the time of the first.
   */
  #offers: { readonly first: number; readonly last: number; readonly sinceMs: number } | null = null;

  constructor(endpoints: number) {
    this.#endpoints = endpoints;
  }

  /** The id of the cluster that the client uses. Null until it has met one. */
  get id(): string | null {
    return this.#id;
  }

  /** Whether the client has met a ready member of another cluster, and `takes` has accepted no member since. */
  get isUndecided(): boolean {
    return this.#offers !== null;
  }

  /** Call this for each attempt to connect. */
  attempted(): void {
    this.#attempts += 1;
  }

  /**
   * Whether the client should use a member that has accepted its handshake. If the client has recently met a ready
   * member of another cluster, this member must be ready too. Otherwise the last survivor of a lost cluster would keep
   * its clients from ever moving to the restored cluster.
   */
  takes({ cluster, isReady }: Greeting): boolean {
    // Refuse a member of another cluster. Also refuse one that has no cluster yet, because an idle client would not
    // learn which cluster that member joins later.
    if (this.#id !== null && cluster !== this.#id) return false;
    const hasOffer = this.#offers !== null && this.#attempts - this.#offers.last < this.#endpoints + EXTRA_ATTEMPTS;
    if (hasOffer && !isReady) return false;
    this.#settle(cluster);
    return true;
  }

  /** Whether to move to the cluster of a member that has refused the handshake. */
  movesTo({ cluster, isReady }: Greeting, nowMs: number): boolean {
    if (!isReady) return false;
    // Count the wait from the first contact with the other cluster. Before that, the client may have been offline.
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
