import type { Socket } from "node:net";
import type { WebSocket } from "ws";
import { SynodError } from "../../base/errors/synod-error.ts";
import { lacksTls } from "../../net/dialer.ts";
import { peerUrl } from "./address.ts";
import type { Cancel, Timers } from "../../base/time/clock.ts";
import type { TransportLimits } from "./limits.ts";
import { backOffMs, nextLimitMs } from "../../base/time/back-off.ts";

const MAX_TIMEOUT_FACTOR = 4;
/** This many failed dials are not reported, because members never start at the same moment. */
const QUIET_FAILURES = 5;

export interface DialerOptions {
  /** Whether the connection must use TLS. */
  readonly encrypts: boolean;
  readonly limits: TransportLimits;
  readonly clock: Timers;
  random(): number;
  /** Returns the peer's current address as host:port. */
  resolve(): string | null | Promise<string | null>;
  /** Opens a WebSocket. The caller must track when it closes. */
  connect(url: URL): WebSocket;
  /** The other side does not speak our TLS, or its certificate has this `problem`. The dialer tries again later. */
  refusedTls?(problem?: string): void;
  /** Dials keep failing, or one has timed out. Called for each further failure. */
  unreachable?(cause: string): void;
  /** The WebSocket is open. The dialer does nothing until it is told to dial again. */
  opened(ws: WebSocket, socket: Socket): void;
}

/** Dials one peer until a WebSocket is open or the dialer is stopped. Retries with exponential backoff and jitter. */
export class Dialer {
  readonly #options: DialerOptions;
  #cancelTimer: Cancel | null = null;
  /** The number of the current attempt. Events from earlier attempts are ignored. */
  #attempt = 0;
  #failures = 0;
  /** The timeout of the last dial that timed out. 0 if a dial has succeeded since. */
  #ranOutMs = 0;
  #connecting: WebSocket | null = null;
  #dialling = false;
  #address: string | null = null;

  constructor(options: DialerOptions) {
    this.#options = options;
  }

  /** Whether an attempt is in progress. */
  get dialling(): boolean {
    return this.#dialling;
  }

  /** The last address dialed. */
  get address(): string | null {
    return this.#address;
  }

  /** The peer has a new address, so the last one is stale. */
  forgetAddress(): void {
    this.#address = null;
  }

  /** Dials immediately. */
  dialNow(): void {
    this.stop();
    this.#dialling = true;
    const attempt = this.#attempt;
    const { clock, limits } = this.#options;
    const bounds = { firstMs: limits.dialTimeoutMs, mostMs: MAX_TIMEOUT_FACTOR * limits.dialTimeoutMs };
    const limitMs = nextLimitMs(bounds, this.#ranOutMs);
    this.#cancelTimer = clock.schedule(limitMs, () => {
      this.#ranOutMs = limitMs;
      this.failed("the peer or the name server does not answer");
    });
    this.#resolve().then(
      (address) => this.#connect(attempt, address),
      (error: unknown) => this.#failed(attempt, causeOf(error)),
    );
  }

  /** The dial or its handshake has failed. Dials again later. */
  failed(cause: string): void {
    this.dialLater();
    if (this.#failures > QUIET_FAILURES || this.#ranOutMs > 0) this.#options.unreachable?.(cause);
  }

  /** Dials after a delay that doubles with every call. */
  dialLater(): void {
    this.stop();
    const { limits, clock } = this.#options;
    const bounds = { firstMs: limits.backoffMinMs, mostMs: limits.backoffMaxMs };
    this.#failures += 1;
    this.#cancelTimer = clock.schedule(backOffMs(bounds, this.#failures, this.#options.random()), () => this.dialNow());
  }

  /** Cancels the current attempt or delay. */
  stop(): void {
    this.#attempt += 1;
    this.#dialling = false;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#connecting?.terminate();
    this.#connecting = null;
  }

  /** Resets the backoff to the minimum delay. */
  resetBackoff(): void {
    this.#failures = 0;
  }

  async #resolve(): Promise<string | null> {
    return this.#options.resolve();
  }

  #connect(attempt: number, address: string | null): void {
    if (attempt !== this.#attempt) return;
    this.#address = address ?? this.#address;
    const url = address === null ? null : peerUrl(address, this.#options.encrypts);
    if (url === null) return this.#failed(attempt, "the peer has no valid address");
    const ws = this.#options.connect(url);
    this.#connecting = ws;
    let socket: Socket | null = null;
    ws.once("upgrade", (response) => (socket = response.socket));
    ws.once("error", (error: NodeJS.ErrnoException) => {
      if (attempt !== this.#attempt) return;
      if (error instanceof SynodError) this.#options.refusedTls?.(error.message);
      // EPROTO also means that the peer does not speak TLS. Node reports that code if the failure comes during a write.
      else if (lacksTls(error) || error.code === "EPROTO") this.#options.refusedTls?.();
      else this.failed(causeOf(error));
    });
    ws.once("close", () => {
      if (attempt === this.#attempt) this.dialLater();
    });
    ws.once("open", () => this.#opened(attempt, ws, socket));
  }

  #opened(attempt: number, ws: WebSocket, socket: Socket | null): void {
    if (attempt !== this.#attempt || socket === null) return ws.terminate();
    this.#connecting = null;
    this.#ranOutMs = 0;
    this.stop();
    this.#options.opened(ws, socket);
  }

  #failed(attempt: number, cause: string): void {
    if (attempt === this.#attempt) this.failed(cause);
  }
}

/**
 * The message for a failed dial. A host with several addresses gives one error for each. They are sorted, because DNS
 * rotates their order.
 */
function causeOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(causeOf).sort().join(", ");
  return error instanceof Error ? error.message : String(error);
}
