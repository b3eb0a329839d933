import type { Socket } from "node:net";
import { Shares } from "../../base/shares.ts";
import type { Ledger } from "../ledger/ledger.ts";

/**
 * Slots that clients cannot use: they are for probes, peers, and connections that have not identified themselves yet.
 */
const RESERVED = 128;
/** What TLS adds to a connection, and what it needs on top of that during the handshake. */
const TLS_BYTES = 40 * 1024;
const HANDSHAKE_BYTES = 16 * 1024;

type Phase = "silent" | "idle" | "busy";

interface Entry {
  /** `silent`: no complete request yet. `idle`: between two requests. */
  phase: Phase;
  /** Unanswered requests. */
  requests: number;
  /** The client in whose share it counts while it is busy. */
  client: string | null;
  /** When the connection was made. */
  readonly sinceMs: number;
}

/**
 * All connections to a listener, from clients, probes and peers. A new connection is always accepted: at the limit, it
 * evicts the one that has been silent the longest, or else the one that has been idle the longest. Clients with a
 * request or a WebSocket share all slots except a reserve. So idle or hostile clients cannot lock out probes or peers.
 */
export class Connections {
  readonly #ledger: Ledger;
  readonly #limit: number;
  readonly #onLimit: () => void;
  readonly #entries = new Map<Socket, Entry>();
  readonly #shares = new Shares();
  /** Both sets are ordered by when the connections started waiting, oldest first. */
  readonly #waiting = { silent: new Set<Socket>(), idle: new Set<Socket>() };
  /** The underlying connection of each decrypted socket. */
  readonly #below = new WeakMap<Socket, Socket>();

  /** `onLimit` is called for each connection that is closed or refused because of the limit. */
  constructor(ledger: Ledger, limit: number, onLimit: () => void) {
    this.#ledger = ledger;
    this.#limit = limit;
    this.#onLimit = onLimit;
  }

  /** Accepts a new connection, and closes another one if there are too many. */
  add(socket: Socket): void {
    this.#entries.set(socket, { phase: "silent", requests: 0, client: null, sinceMs: performance.now() });
    this.#waiting.silent.add(socket);
    socket.once("close", () => this.#forget(socket));
    this.#ledger.of(socket);
    this.#makeRoomInLedger();
    if (this.#entries.size <= this.#limit) return;
    this.#onLimit();
    const [longest = socket] = this.#waiting.silent.size > 1 ? this.#waiting.silent : this.#waiting.idle;
    this.#forget(longest);
    longest.destroy();
  }

  /** Called when a connection starts TLS. */
  beginsTls(socket: Socket): void {
    this.#ledger.of(socket).keep(TLS_BYTES + HANDSHAKE_BYTES);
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
    this.#ledger.secured(socket, secure);
    this.#ledger.of(socket).keep(-HANDSHAKE_BYTES);
  }

  /** Closes the connections from which no complete request has arrived for this long. */
  closeSilent(afterMs: number): void {
    const beforeMs = performance.now() - afterMs;
    for (const socket of this.#waiting.silent) {
      if ((this.#entries.get(socket)?.sinceMs ?? 0) > beforeMs) break;
      socket.destroy();
    }
  }

  /** A request has arrived. */
  began(requestSocket: Socket): void {
    const socket = this.#connection(requestSocket);
    const entry = this.#entries.get(socket);
    if (entry === undefined) return;
    entry.requests += 1;
    this.#enter(socket, entry, "busy");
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

  /** Counts a busy connection in a client's share. Returns false if its request must be refused. */
  admit(requestSocket: Socket, client: string): boolean {
    const entry = this.#entries.get(this.#connection(requestSocket));
    if (entry === undefined || entry.client !== null) return true;
    if (!this.#shares.admits(client, this.#limit - Math.min(RESERVED, Math.ceil(this.#limit / 2)))) {
      this.#onLimit();
      return false;
    }
    entry.client = client;
    this.#shares.add(client, 1);
    return true;
  }

  closeAll(): void {
    for (const socket of this.#entries.keys()) socket.destroy();
  }

  #makeRoomInLedger(): void {
    for (const socket of this.#waiting.idle) {
      if (!this.#ledger.crowded) return;
      const account = this.#ledger.of(socket);
      if (account.isUnauthenticated) continue;
      this.#onLimit();
      this.#forget(socket);
      account.evict();
    }
  }

  #connection(requestSocket: Socket): Socket {
    return this.#below.get(requestSocket) ?? requestSocket;
  }

  #enter(socket: Socket, entry: Entry, phase: "busy" | "idle"): void {
    if (entry.phase === phase) return;
    if (entry.phase !== "busy") this.#waiting[entry.phase].delete(socket);
    if (phase === "idle") this.#waiting.idle.add(socket);
    entry.phase = phase;
    this.#leaveShare(entry);
  }

  #leaveShare(entry: Entry | undefined): void {
    if (entry === undefined || entry.client === null) return;
    this.#shares.add(entry.client, -1);
    entry.client = null;
  }

  #forget(socket: Socket): void {
    this.#leaveShare(this.#entries.get(socket));
    this.#entries.delete(socket);
    this.#waiting.silent.delete(socket);
    this.#waiting.idle.delete(socket);
  }
}
