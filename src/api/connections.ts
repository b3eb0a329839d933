import type { Socket } from "node:net";

/**
 * Slots that clients cannot use: they are for probes, peers, and connections that have not identified themselves yet.
 */
const RESERVED = 128;
/** The maximum number of pipelined requests on one connection. */
const MAX_PIPELINED = 64;
/** A TLS connection uses 50 KB of memory during its handshake. */
const MAX_TLS_STRANGERS = 256;

type Phase = "silent" | "idle" | "busy";

interface Entry {
  /** `silent`: no complete request yet. `idle`: between two requests. */
  phase: Phase;
  /** Unanswered requests. */
  requests: number;
  /** When the connection was made. */
  readonly sinceMs: number;
}

/**
 * All connections to a member's port, from clients, probes and peers. A new connection is always accepted: at the
 * limit, it evicts the one that has been silent the longest, or else the one that has been idle the longest. Clients
 * with a request or a WebSocket may use all slots except a reserve. So idle or hostile clients cannot lock out probes
 * or peers.
 */
export class Connections {
  readonly #limit: number;
  readonly #onLimit: () => void;
  readonly #entries = new Map<Socket, Entry>();
  /** Both sets are ordered by when the connections started waiting, oldest first. */
  readonly #waiting = { silent: new Set<Socket>(), idle: new Set<Socket>() };
  /** The TLS connections without an admitted request, oldest first, with their IP addresses. */
  readonly #strangers = new Map<Socket, string | undefined>();
  /** The underlying connection of each decrypted socket. */
  readonly #below = new WeakMap<Socket, Socket>();

  /** `onLimit` is called for each connection that is closed or refused because of the limit. */
  constructor(limit: number, onLimit: () => void) {
    this.#limit = limit;
    this.#onLimit = onLimit;
  }

  /** Accepts a new connection, and closes another one if there are too many. */
  add(socket: Socket): void {
    this.#entries.set(socket, { phase: "silent", requests: 0, sinceMs: performance.now() });
    this.#waiting.silent.add(socket);
    socket.once("close", () => this.#forget(socket));
    if (this.#entries.size <= this.#limit) return;
    this.#onLimit();
    const [longest = socket] = this.#waiting.silent.size > 1 ? this.#waiting.silent : this.#waiting.idle;
    this.#forget(longest);
    longest.destroy();
  }

  /**
   * Called when a connection starts TLS. If too many TLS connections are not yet admitted, closes the oldest one from
   * the address that has the most. This way, a flood from a few addresses cannot abort other clients' handshakes.
   */
  beginsTls(socket: Socket): void {
    if (!this.isSilent(socket)) return;
    this.#strangers.set(socket, socket.remoteAddress);
    if (this.#strangers.size <= MAX_TLS_STRANGERS) return;
    this.#onLimit();
    const byAddress = Map.groupBy(this.#strangers.keys(), (stranger) => this.#strangers.get(stranger));
    const [oldest = socket] = [...byAddress.values()].reduce((most, next) => (next.length > most.length ? next : most));
    this.#forget(oldest);
    oldest.destroy();
  }

  /** The connection belongs to an admitted client, or the transport has taken it over. */
  admitted(requestSocket: Socket): void {
    this.#strangers.delete(this.#connection(requestSocket));
  }

  /** Counts the connection as idle while it serves a public request, so that it does not use up a client slot. */
  servesPublic(requestSocket: Socket): void {
    const socket = this.#connection(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry !== undefined) this.#enter(socket, entry, "idle");
  }

  /** From now on, requests on this connection arrive on the `secure` socket. */
  secured(socket: Socket, secure: Socket): void {
    this.#below.set(secure, socket);
  }

  /** Closes the connections from which no complete request has arrived for this long. */
  closeSilent(afterMs: number): void {
    const beforeMs = performance.now() - afterMs;
    for (const socket of this.#waiting.silent) {
      if ((this.#entries.get(socket)?.sinceMs ?? 0) > beforeMs) break;
      socket.destroy();
    }
  }

  /** A request has arrived. Returns false if the connection has too many unanswered ones, and must be closed. */
  began(requestSocket: Socket): boolean {
    const socket = this.#connection(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry === undefined) return false;
    entry.requests += 1;
    this.#enter(socket, entry, "busy");
    return entry.requests <= MAX_PIPELINED;
  }

  /** A request was answered. */
  ended(requestSocket: Socket): void {
    const socket = this.#connection(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry === undefined) return;
    entry.requests -= 1;
    if (entry.requests === 0) this.#enter(socket, entry, "idle");
  }

  /** Whether no complete request has arrived on this connection yet. */
  isSilent(socket: Socket): boolean {
    return this.#entries.get(this.#connection(socket))?.phase === "silent";
  }

  /** Whether a client's new request must be refused, because clients have reached their connection limit. */
  refusesClients(): boolean {
    const busy = this.#entries.size - this.#waiting.silent.size - this.#waiting.idle.size;
    const full = busy > this.#limit - Math.min(RESERVED, Math.ceil(this.#limit / 2));
    if (full) this.#onLimit();
    return full;
  }

  closeAll(): void {
    for (const socket of this.#entries.keys()) socket.destroy();
  }

  #connection(requestSocket: Socket): Socket {
    return this.#below.get(requestSocket) ?? requestSocket;
  }

  #enter(socket: Socket, entry: Entry, phase: "busy" | "idle"): void {
    if (entry.phase === phase) return;
    if (entry.phase !== "busy") this.#waiting[entry.phase].delete(socket);
    if (phase === "idle") this.#waiting.idle.add(socket);
    entry.phase = phase;
  }

  #forget(socket: Socket): void {
    this.#entries.delete(socket);
    this.#waiting.silent.delete(socket);
    this.#waiting.idle.delete(socket);
    this.#strangers.delete(socket);
  }
}
