import type { Socket } from "node:net";
import { Shares } from "../../base/fair-shares.ts";
import type { MemoryAccounting } from "../memory-accounting/accounting.ts";
import { tcpSocketOf } from "../tcp-socket.ts";

/** How many connections of the limit are reserved for probes, peers, and clients that have not authenticated yet. */
const RESERVED = 128;
/** The memory that TLS adds to a connection, and the extra memory during its handshake. */
const TLS_BYTES = 40 * 1024;
const HANDSHAKE_BYTES = 16 * 1024;

type Phase = "silent" | "idle" | "busy";

interface Entry {
  /** `silent`: no complete request yet. `idle`: between two requests. */
  phase: Phase;
  /** Unanswered requests. */
  requests: number;
  /** The client (a principal or an IP address) whose share of connections this one counts toward while it is busy. */
  flow: string | null;
  /** The newest unanswered request. */
  newest: { readonly complete: boolean } | null;
  /** When the connection was made, its newest request began, or it became idle. */
  sinceMs: number;
}

/** After how many milliseconds a connection is closed. */
export interface ConnectionTimeouts {
  /** For the TLS handshake and the headers of the first request. */
  readonly silentMs: number;
  /** For the body of a request. */
  readonly requestMs: number;
  /** From the last response to the end of the next request's headers. */
  readonly idleMs: number;
}

/**
 * All connections to a listener, from clients, probes and peers. A new connection is always accepted: at the limit, it
 * evicts the one that has been silent the longest, or else the one that has been idle the longest. Clients with a
 * request or a WebSocket share the limit except for a reserve. So idle or hostile clients cannot lock out probes or
 * peers.
 */
export class Connections {
  readonly #accounting: MemoryAccounting;
  readonly #limit: number;
  readonly #onLimit: () => void;
  readonly #entries = new Map<Socket, Entry>();
  readonly #shares = new Shares();
  /** Both sets are ordered by when the connections started waiting, oldest first. */
  readonly #waiting = { silent: new Set<Socket>(), idle: new Set<Socket>() };
  #isClosing = false;

  /**
   * `onLimit` is called for each connection that is closed or refused because of the limit. Idle ones do not count,
   * because an HTTP client just opens another for its next request.
   */
  constructor(accounting: MemoryAccounting, limit: number, onLimit: () => void) {
    this.#accounting = accounting;
    this.#limit = limit;
    this.#onLimit = onLimit;
  }

  /** Accepts a new connection, and closes another one if there are too many. */
  add(socket: Socket): void {
    this.#entries.set(socket, { phase: "silent", requests: 0, flow: null, newest: null, sinceMs: performance.now() });
    this.#waiting.silent.add(socket);
    socket.once("close", () => this.#forget(socket));
    this.#accounting.of(socket);
    this.#freeMemory();
    if (this.#entries.size <= this.#limit) return;
    const [longest = socket] = this.#waiting.silent.size > 1 ? this.#waiting.silent : this.#waiting.idle;
    if (!this.#waiting.idle.has(longest)) this.#onLimit();
    this.#forget(longest);
    longest.destroy();
  }

  /** Called when a connection starts TLS. */
  beginsTls(socket: Socket): void {
    this.#accounting.of(socket).keep(TLS_BYTES + HANDSHAKE_BYTES);
  }

  /**
   * Counts the connection as idle while it serves a public route, such as `/healthz`, so that it does not count toward
   * its client's share of connections.
   */
  servesPublic(requestSocket: Socket): void {
    const socket = tcpSocketOf(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry !== undefined) this.#enter(socket, entry, "idle");
  }

  /** Called when a connection has finished its TLS handshake. */
  secured(socket: Socket): void {
    this.#accounting.of(socket).keep(-HANDSHAKE_BYTES);
    this.#freeMemory();
  }

  /** Closes the connections that have exceeded a timeout. Node's HTTP server does that only if it listens itself. */
  closeOverdue({ silentMs, requestMs, idleMs }: ConnectionTimeouts): void {
    const nowMs = performance.now();
    for (const [socket, { phase, requests, newest, sinceMs }] of this.#entries) {
      const openMs = newest?.complete === false ? requestMs : Infinity;
      if (nowMs - sinceMs >= (phase === "silent" ? silentMs : requests === 0 ? idleMs : openMs)) socket.destroy();
    }
  }

  /** Closes the connections that wait for their next request, and from now on each one whose last response ends. */
  closeIdle(): void {
    this.#isClosing = true;
    this.closeOverdue({ silentMs: Infinity, requestMs: Infinity, idleMs: 0 });
  }

  /**
   * Marks a connection as busy when a request's headers arrive. Omit `request` if the connection switches from HTTP/1.1
   * to another protocol, such as WebSocket. It then stays busy.
   */
  began(requestSocket: Socket, request: Entry["newest"] = null): void {
    const socket = tcpSocketOf(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry === undefined) return;
    entry.requests += 1;
    entry.newest = request;
    entry.sinceMs = performance.now();
    this.#enter(socket, entry, "busy");
  }

  /** A request was answered. */
  ended(requestSocket: Socket): void {
    const socket = tcpSocketOf(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry === undefined) return;
    entry.requests -= 1;
    if (entry.requests > 0) return;
    entry.newest = null;
    entry.sinceMs = performance.now();
    this.#enter(socket, entry, "idle");
    if (this.#isClosing) requestSocket.destroySoon();
  }

  /** Whether no complete request has arrived on this connection yet. */
  isSilent(socket: Socket): boolean {
    return this.#entries.get(tcpSocketOf(socket))?.phase === "silent";
  }

  /** Counts a busy connection in a flow's share. Returns false if its request must be refused. */
  admit(requestSocket: Socket, flow: string): boolean {
    const entry = this.#entries.get(tcpSocketOf(requestSocket));
    if (entry === undefined || entry.flow !== null) return true;
    if (!this.#shares.admits(flow, this.#limit - Math.min(RESERVED, Math.ceil(this.#limit / 2)))) {
      this.#onLimit();
      return false;
    }
    entry.flow = flow;
    this.#shares.add(flow, 1);
    this.#freeMemory();
    return true;
  }

  closeAll(): void {
    for (const socket of this.#entries.keys()) socket.destroy();
  }

  /**
   * Closes idle connections until there is memory for a new one. It runs at the accept, after the handshake and at the
   * first request, because when many clients connect at once, others take the freed memory in between.
   */
  #freeMemory(): void {
    for (const socket of this.#waiting.idle) {
      if (!this.#accounting.crowded) return;
      const account = this.#accounting.of(socket);
      if (account.isUnauthenticated) continue;
      this.#forget(socket);
      account.evict();
    }
  }

  #enter(socket: Socket, entry: Entry, phase: "busy" | "idle"): void {
    if (entry.phase === phase) return;
    if (entry.phase !== "busy") this.#waiting[entry.phase].delete(socket);
    if (phase === "idle") this.#waiting.idle.add(socket);
    entry.phase = phase;
    this.#leaveShare(entry);
  }

  #leaveShare(entry: Entry | undefined): void {
    if (entry === undefined || entry.flow === null) return;
    this.#shares.add(entry.flow, -1);
    entry.flow = null;
  }

  #forget(socket: Socket): void {
    this.#leaveShare(this.#entries.get(socket));
    this.#entries.delete(socket);
    this.#waiting.silent.delete(socket);
    this.#waiting.idle.delete(socket);
  }
}
