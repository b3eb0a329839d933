import type { Socket } from "node:net";
import { addressFlow } from "../../base/fair-shares.ts";
import { CHUNK_BYTES, type MemoryAccounting } from "../memory-accounting/accounting.ts";

/**
 * The share of the memory for unauthenticated clients that connections outside the queue may fill. The rest is for the
 * connections that wait in the queue.
 */
const RUNNING_SHARE = 1 / 2;
/** How many handshakes begin in one turn of the event loop. Between turns, Node frees the memory of closed ones. */
const PER_TURN = 32;
/** How often the queue checks whether there is memory for another handshake. */
const CHECK_MS = 10;
/**
 * After this many checks without free memory, handshakes begin anyway. That takes longer than the slowest bcrypt login.
 * It counts checks instead of time, so that a pause of this process does not count.
 */
const MAX_FAILED_CHECKS = 200;

interface AddressQueue {
  /** Each function begins a handshake and removes itself. */
  readonly starts: Set<() => void>;
  /** When the address began to wait for its next handshake. */
  sinceMs: number;
}

/**
 * Begins TLS handshakes a few at a time, round-robin by address.
 *
 * Unauthenticated connections share little memory, and a handshake makes a connection several times as large. So when
 * many clients connect at once, they wait here until earlier ones have authenticated, and none has to be closed. If no
 * memory becomes free, handshakes begin anyway, and the memory accounting closes the oldest unauthenticated
 * connections. So stalled handshakes cannot keep clients out.
 */
export class HandshakeQueue {
  /** When a client last had to wait for others. */
  blockedAtMs = -Infinity;
  readonly #accounting: MemoryAccounting;
  readonly #maxWaitMs: number;
  /** By address, longest wait first. */
  readonly #waiting = new Map<string, AddressQueue>();
  #waitingBytes = 0;
  #failedChecks = 0;
  #isScheduled = false;

  /** A client address that has waited for `maxWaitMs` may begin one TLS handshake, even if memory is short. */
  constructor(accounting: MemoryAccounting, maxWaitMs: number) {
    this.#accounting = accounting;
    this.#maxWaitMs = maxWaitMs;
  }

  /** Calls `begin` when the socket's handshake may start, with all its bytes unread, unless the client has gone. */
  add(socket: Socket, begin: () => void): void {
    const address = addressFlow(socket.remoteAddress);
    const queue = this.#waiting.get(address) ?? { starts: new Set(), sinceMs: performance.now() };
    const putBack = this.#readAhead(socket);
    const close = (): void => void socket.destroy();
    const leave = (): void => {
      socket.off("close", leave).off("end", close);
      putBack();
      queue.starts.delete(start);
      if (queue.starts.size === 0) this.#waiting.delete(address);
    };
    const start = (): void => {
      leave();
      if (!socket.destroyed) begin();
    };
    socket.on("close", leave).on("end", close);
    queue.starts.add(start);
    this.#waiting.set(address, queue);
    if (!this.#isScheduled) setImmediate(() => this.#beginSome());
    this.#isScheduled = true;
  }

  /**
   * Reads and charges what a waiting client sends, because even a paused socket would buffer bytes that no account
   * counts. Returns a function that puts the bytes back.
   */
  #readAhead(socket: Socket): () => void {
    const account = this.#accounting.of(socket);
    const ownBytes = account.used;
    const chunks: Buffer[] = [];
    let readBytes = 0;
    const read = (chunk: Buffer): void => {
      const bytes = chunk.length + CHUNK_BYTES;
      chunks.push(chunk);
      readBytes += bytes;
      this.#waitingBytes += bytes;
      account.charge(bytes);
    };
    this.#waitingBytes += ownBytes;
    socket.on("data", read).resume();
    return () => {
      socket.pause().off("data", read);
      this.#waitingBytes -= ownBytes + readBytes;
      account.charge(-readBytes);
      if (!socket.destroyed) socket.unshift(Buffer.concat(chunks.splice(0)));
    };
  }

  #beginSome(): void {
    let begun = 0;
    for (const [address, queue] of this.#waiting) {
      const nowMs = performance.now();
      if (begun++ === PER_TURN || (this.#mustWait() && nowMs - queue.sinceMs < this.#maxWaitMs)) {
        this.blockedAtMs = nowMs;
        return void setTimeout(() => this.#beginSome(), CHECK_MS).unref();
      }
      this.#waiting.delete(address);
      this.#waiting.set(address, queue);
      queue.sinceMs = nowMs;
      const [start] = queue.starts;
      start?.();
    }
    this.#isScheduled = false;
  }

  #mustWait(): boolean {
    const { unauthenticated, unauthenticatedLimit } = this.#accounting;
    const hasRoom = unauthenticated.used - this.#waitingBytes < unauthenticatedLimit * RUNNING_SHARE;
    this.#failedChecks = hasRoom ? 0 : this.#failedChecks + 1;
    return !hasRoom && this.#failedChecks <= MAX_FAILED_CHECKS;
  }
}
