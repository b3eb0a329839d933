import { WARN_AFTER_MS } from "../base/defaults.ts";
import { ClusterChoice } from "./cluster-choice.ts";
import { ClientConnection, DEFAULT_HANDSHAKE_TIMEOUT_MS, PROBES_PER_PING } from "./connection.ts";
import type { Clock } from "../base/time/clock.ts";
import type { Events } from "./events.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Credentials } from "../security/credentials/credentials.ts";
import { backOffMs, nextLimitMs } from "../base/time/back-off.ts";
import { connectLimitMs } from "./connect-timeouts.ts";
import { ReadinessCheck } from "./readiness-check.ts";

/** The pause after a connection has failed. If all endpoints are slow, it grows with their connect timeouts. */
const BACK_OFF = { firstMs: 20, mostMs: 500 };
/** The same while the client still has a connection, and only looks for a better member. */
const SEARCH_BACK_OFF = { ...BACK_OFF, mostMs: 1_000 };
/** How long a member may stay silent after a ping. A slow handshake shows a slow link, and raises this timeout. */
const SILENCE = { firstMs: 1_000, mostMs: 4_000 };
export const PROBE_INTERVAL_MS = SILENCE.firstMs / PROBES_PER_PING;
/**
 * How long to wait for one endpoint before trying the next in parallel. A name may still resolve to an address that is
 * no longer in use.
 */
const HEDGE_AFTER_MS = 250;
/**
 * How many extra access denials to tolerate before reporting one: one member may have a wrong clock or stale rules, and
 * one endpoint can front several members.
 */
const EXTRA_DENIALS = 3;

/** The client that a connector serves. */
export interface ConnectorOwner {
  readonly events: Events;
  /** Called whenever a connection opens, and after each readiness check, whose request took a place on it. */
  readonly onCanSend: () => void;
  /** Whether a watch is open, or a call that somebody waits for. */
  readonly isNeeded: () => boolean;
  readonly credentials: Credentials | false | undefined;
  /** Called for each attempt to connect that fails with a `SynodError`. */
  readonly onRefused: (error: SynodError) => void;
  /** Called when members keep denying access. The connector still retries. */
  readonly onDenied: (error: SynodError) => void;
  /** Called when the client leaves its cluster for another, before it connects to that one. */
  readonly onMoved: (from: string, to: string) => void;
}

/** An attempt to connect. */
interface Attempt {
  /** The index of its endpoint. */
  readonly index: number;
  readonly startMs: number;
}

/** Why the client wants to leave a member that it is still connected to, from the mildest to the gravest. */
const CAUSES = ["isNotReady", "refuses", "stops"] as const;
type Cause = (typeof CAUSES)[number];

/**
 * Keeps a connection to one of several endpoints, and fails over to the next one when it breaks. If an endpoint is slow
 * to connect, tries the next ones in parallel, and uses the first connection that opens. It leaves a member that cannot
 * serve by the same attempts, and keeps using that member until one of them finds a better one.
 */
export class Connector {
  readonly #urls: readonly string[];
  readonly #clock: Clock;
  readonly #all = new Set<ClientConnection>();
  readonly #owner: ConnectorOwner;
  readonly #cluster: ClusterChoice;
  /** The id of the foreign cluster that the client last warned about meeting at its endpoints. */
  #otherCluster: string | null = null;
  /** The number of denials since the last connection opened. */
  #denials = 0;
  #wasAdmitted = false;
  #isDown = false;
  #waitedMs = 0;
  #next = 0;
  #attempts = 0;
  /** The connection in use. It may have just closed. */
  #chosen: ClientConnection | null = null;
  /** The check of the member behind `#chosen`. */
  #readiness: ReadinessCheck | null = null;
  /** Why the client wants to leave that member; null if it does not. */
  #cause: Cause | null = null;
  /** How many more endpoints to try before the client stays with that member for now. */
  #triesLeft = 0;
  /** The attempts in progress. */
  readonly #opening = new Map<ClientConnection, Attempt>();
  /** How long the next attempt at each endpoint may take. */
  readonly #limitsMs: number[];
  #silenceMs = SILENCE.firstMs;
  /** Cancels the timer for the next attempt to connect. */
  #cancelDelay: () => void = () => {};
  #cancelProbe: () => void;
  #closed = false;
  #onDrained: () => void = () => {};

  /** Starts to connect at once. `urls` has at least one entry. */
  constructor(urls: readonly string[], clock: Clock, owner: ConnectorOwner) {
    this.#owner = owner;
    this.#urls = urls;
    this.#limitsMs = urls.map(() => DEFAULT_HANDSHAKE_TIMEOUT_MS);
    this.#cluster = new ClusterChoice(urls.length);
    this.lastFailure = `${urls[0]}: still connecting`;
    this.#clock = clock;
    this.#cancelProbe = clock.schedule(PROBE_INTERVAL_MS, () => this.#probe());
    this.#connect();
  }

  /** The open connection, or null if there is none. */
  get current(): ClientConnection | null {
    return this.#chosen?.isOpen === true ? this.#chosen : null;
  }

  /** The last known reason for having no connection. */
  lastFailure: string;

  /** Call this after a successful request. It resets the back-off between attempts to connect. */
  succeeded(): void {
    this.#attempts = 0;
  }

  /**
   * Tries each other endpoint once, or the only one again, which may be a load balancer. Requests keep using
   * `connection` until another has opened. If none does, the next refusal or readiness check begins another search.
   */
  leave(connection: ClientConnection, cause: Cause): void {
    if (connection !== this.current || this.#closed) return;
    if (CAUSES.indexOf(cause) >= CAUSES.indexOf(this.#cause ?? cause)) this.#cause = cause;
    // Refusals can come by the thousand, so they wait for the last search and for the back-off.
    const isRefusal = cause === "refuses";
    if (isRefusal && this.#triesLeft > 0) return;
    this.#triesLeft = this.#cause === "stops" ? Infinity : Math.max(1, this.#urls.length - 1);
    if (this.#urls[this.#next % this.#urls.length] === connection.url) this.#next += 1;
    if (isRefusal) this.#connectLater();
    else this.#connect();
  }

  /** Closes each connection after its last response, or after `graceMs` at most. */
  async close(graceMs: number): Promise<void> {
    this.#closed = true;
    this.#cancelDelay();
    this.#cancelProbe();
    const drained = new Promise<void>((resolve) => (this.#onDrained = resolve));
    const cancelCut = this.#clock.schedule(graceMs, () => this.#cutAll());
    for (const connection of this.#all) connection.retire();
    if (this.#all.size === 0) this.#onDrained();
    await drained;
    cancelCut();
  }

  /** Whether the client needs a new connection, or still has endpoints to try for a better member. */
  get #isSearching(): boolean {
    return this.current === null || this.#triesLeft > 0;
  }

  #connect(): void {
    this.#cancelDelay();
    if (!this.#isSearching) return;
    // Postpone a parallel connection attempt while no call or watch is open. Attempts that always overlap would keep an
    // idle process from exiting.
    if (this.#opening.size === 0 || this.#owner.isNeeded()) this.#dial();
    if (this.#opening.size < this.#urls.length)
      this.#cancelDelay = this.#clock.schedule(HEDGE_AFTER_MS, () => this.#connect());
  }

  /** Starts one attempt to connect, at the next endpoint. */
  #dial(): void {
    // Each endpoint gets one attempt at a time, so that a silent one cannot crowd out the others.
    const busy = Array.from(this.#opening.values(), ({ index }) => index);
    if (busy.length === this.#urls.length) return;
    while (busy.includes(this.#next % this.#urls.length)) this.#next += 1;
    const index = this.#next++ % this.#urls.length;
    const handshakeTimeoutMs = this.#limitsMs[index] as number;
    this.#cluster.attempted();
    this.#triesLeft -= 1;
    const connection: ClientConnection = new ClientConnection(
      this.#urls[index] as string,
      {
        onOpen: () => this.#opened(connection),
        onLeaving: () => this.leave(connection, "stops"),
        onRefused: this.#owner.onRefused,
        onClose: (reason) => this.#lost(connection, reason),
      },
      { credentials: this.#owner.credentials, cluster: this.#cluster.id, handshakeTimeoutMs },
    );
    this.#opening.set(connection, { index, startMs: this.#clock.nowMs() });
    this.#all.add(connection);
  }

  /** Acts on the answer of the member behind `connection` to its `ReadinessCheck`. */
  #readinessAnswered(connection: ClientConnection, isReady: boolean): void {
    if (connection !== this.current || this.#closed) return;
    // The answer counts like a greeting, so that an election is not added to the next one as time without a cluster.
    this.#cluster.takes({ cluster: this.#cluster.id, isReady });
    if (isReady) {
      // Close the earlier connections that still hold up requests, so that the client repeats those requests here.
      for (const old of this.#all)
        if (old !== connection && old.isOverdue) old.cut("the client moved to another member");
    } else {
      // Search even if no call is open, because one with a short timeout has ended by now, and the next would fail too.
      this.leave(connection, "isNotReady");
    }
    this.#owner.onCanSend();
  }

  /**
   * Whether the member behind a new connection is better than the present one. One that is not ready may still serve,
   * as a learner does. So it beats one that refuses, unless it may be the same member.
   */
  #isBetter({ url, greeting }: ClientConnection): boolean {
    const { current } = this;
    if (current === null || this.#cause === "stops" || greeting.isReady) return true;
    return this.#cause === "refuses" && url !== current.url;
  }

  /** Returns how long the attempt took, or null if it had ended before. */
  #endAttempt(connection: ClientConnection): number | null {
    const attempt = this.#opening.get(connection);
    if (attempt === undefined) return null;
    this.#opening.delete(connection);
    const tookMs = this.#clock.nowMs() - attempt.startMs;
    this.#limitsMs[attempt.index] = connectLimitMs(DEFAULT_HANDSHAKE_TIMEOUT_MS, tookMs);
    return tookMs;
  }

  #opened(connection: ClientConnection): void {
    this.#denials = 0;
    if (!this.#isBetter(connection)) return connection.cut("the member is not ready");
    if (!this.#cluster.takes(connection.greeting))
      return connection.cut("the member does not serve this client's cluster");
    this.#silenceMs = nextLimitMs(SILENCE, this.#endAttempt(connection) ?? 0);
    if (this.#closed) return;
    this.#cancelDelay();
    [this.#cause, this.#triesLeft] = [null, 0];
    this.#wasAdmitted = true;
    const replaced = this.#chosen;
    this.#chosen = connection;
    this.#readiness = new ReadinessCheck(connection, (isReady) => this.#readinessAnswered(connection, isReady));
    replaced?.retire();
    connection.unref();
    const slower = [...this.#opening.keys()];
    this.#opening.clear();
    for (const other of slower) other.cut("another member answered first");
    this.#isDown = false;
    this.#waitedMs = 0;
    this.#owner.events.emit("connected", { endpoint: new URL(connection.url.replace("ws", "http")).origin });
    this.#owner.onCanSend();
  }

  #connectLater(): void {
    if (this.#closed || !this.#isSearching) return;
    if (!this.#isDown && this.#chosen === null)
      this.#owner.events.emit("disconnected", new SynodError("SYNOD_ERR_UNREACHABLE", `${this.lastFailure}.`));
    this.#isDown = this.#chosen === null;
    const delayMs = this.#delayMs();
    this.#attempts += 1;
    this.#cancelDelay();
    this.#cancelDelay = this.#clock.schedule(delayMs, () => this.#connect());
  }

  /** Fails over without delay when a working connection breaks. Backs off only while no member is serving requests. */
  #delayMs(): number {
    if (this.#attempts === 0 && this.#urls.length > 1) return 0;
    const slowness = Math.min(...this.#limitsMs) / DEFAULT_HANDSHAKE_TIMEOUT_MS;
    const bounds = this.current === null ? BACK_OFF : SEARCH_BACK_OFF;
    return slowness * backOffMs(bounds, this.#attempts + 1, this.#clock.random());
  }

  #lost(connection: ClientConnection, reason: string): void {
    this.#all.delete(connection);
    const wasOpening = this.#endAttempt(connection) !== null;
    const wasChosen = connection === this.#chosen;
    if (wasOpening || wasChosen) {
      this.lastFailure = `${connection.url}: ${reason}`;
      if (wasChosen) this.#chosen = null;
      else if (!this.#closed) this.#compareClusters(connection);
      this.#connectLater();
      if (connection.denial !== null) this.#denied(connection.denial);
    }
    if (this.#all.size === 0) this.#onDrained();
  }

  #compareClusters({ url, greeting }: ClientConnection): void {
    const [own, other] = [this.#cluster.id, greeting.cluster];
    if (own === null || other === null || other === own) return;
    if (this.#cluster.movesTo(greeting, this.#clock.nowMs())) {
      [this.#next, this.#attempts] = [this.#urls.indexOf(url), 0];
      this.#opening.clear();
      for (const connection of this.#all) connection.cut("the client has moved to another cluster");
      this.#owner.onMoved(own, other);
    } else if (other !== this.#otherCluster) {
      this.#otherCluster = other;
      const message = `${url} leads to cluster ${other}. This client keeps looking for its own cluster, ${own}.`;
      this.#owner.events.warn(new SynodError("SYNOD_ERR_UNREACHABLE", message, { cluster: other }));
    }
  }

  /**
   * Counts a denial of access, and reports repeated ones. Once the client has been admitted, a refused token or upgrade
   * counts as an outage instead, which watches and locks survive: the token's renewal may just be late, and a proxy may
   * soon be fixed. A client that is kept from leaving its member then only warns.
   */
  #denied(error: SynodError): void {
    const surplus = ++this.#denials - this.#urls.length - EXTRA_DENIALS;
    if (this.#wasAdmitted && ["SYNOD_ERR_UNAUTHENTICATED", "SYNOD_ERR_NO_UPGRADE"].includes(error.code)) {
      if (surplus === 0 && this.current !== null) this.#owner.events.warn(error);
    } else if (surplus >= 0 && this.current === null) {
      this.#owner.onDenied(error);
    } else if (surplus >= 0) {
      // The present member cannot serve, and may have stale rules. Connect afresh, so that its requests learn the cause.
      this.#denials = 0;
      this.current?.cut("the other members deny access");
    }
  }

  #probe(): void {
    for (const connection of this.#all) connection.probe(this.#silenceMs / PROBE_INTERVAL_MS);
    // Count the requests on earlier connections too. They wait until the current member is known to be ready.
    const isOverdue = [...this.#all].some((connection) => connection.isOverdue);
    if (this.current !== null) this.#readiness?.probe(isOverdue || this.#cluster.isUndecided);
    if (this.current === null && this.#owner.isNeeded() && (this.#waitedMs += PROBE_INTERVAL_MS) === WARN_AFTER_MS) {
      const message = `No member of the synod cluster answers. The client keeps trying. ${this.lastFailure}.`;
      this.#owner.events.warn(new SynodError("SYNOD_ERR_UNREACHABLE", message));
    }
    this.#cancelProbe = this.#clock.schedule(PROBE_INTERVAL_MS, () => this.#probe());
  }

  #cutAll(): void {
    for (const connection of this.#all) connection.cut("the client was closed");
  }
}
