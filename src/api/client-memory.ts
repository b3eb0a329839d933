import type { Socket } from "node:net";

/**
 * Tracks the memory that clients use through their connections: partly received requests and unread responses. Each
 * connection has its own limits, but thousands of connections could still exhaust memory.
 *
 * Responses may use half of the limit. Beyond that, a connection gets no more than its fair share of that half. The
 * rest is for data that cannot be refused, such as the results of writes. When that is used up too, the connection that
 * holds the most is closed.
 */
export class ClientMemory {
  readonly #limitBytes: number;
  readonly #onLimit: () => void;
  readonly #holdings = new WeakMap<Socket, Holding>();
  /** The connections that currently hold memory. */
  readonly #holders = new Set<Holding>();
  /** How many connections hold each piece of shared memory. */
  readonly #shared = new Map<ArrayBufferLike, number>();
  #bytes = 0;

  /** `onLimit` is called for each refusal and each connection that is closed. */
  constructor(limitBytes: number, onLimit: () => void) {
    this.#limitBytes = limitBytes;
    this.#onLimit = onLimit;
  }

  /** The total across all connections, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The part of the limit available for responses. */
  get answerBytes(): number {
    return this.#limitBytes / 2;
  }

  /** Returns the memory account for this connection. All of its memory is released when the connection closes. */
  of(socket: Socket): Holding {
    let holding = this.#holdings.get(socket);
    if (holding === undefined) {
      holding = new Holding(this, socket);
      this.#holdings.set(socket, holding);
    }
    return holding;
  }

  /** Whether `holding` may queue a response of this size. Applies only to responses that can be refused. */
  admits(holding: Holding, bytes: number): boolean {
    if (this.#bytes + bytes <= this.answerBytes) return true;
    const others = this.#holders.size - (this.#holders.has(holding) ? 1 : 0);
    if (holding.bytes + bytes <= this.answerBytes / (others + 1)) return true;
    this.#onLimit();
    return false;
  }

  /** For `Holding` only. */
  changed(holding: Holding, bytes: number): void {
    this.#bytes += bytes;
    if (holding.bytes > 0) this.#holders.add(holding);
    else this.#holders.delete(holding);
    while (this.#bytes > this.#limitBytes && this.#holders.size > 0) {
      this.#onLimit();
      this.#largest().close();
    }
  }

  /**
   * For `Holding` only. Returns how many bytes the buffer adds to the total: 0 if another connection already holds it.
   */
  share(buffer: ArrayBufferLike): number {
    const holders = this.#shared.get(buffer) ?? 0;
    this.#shared.set(buffer, holders + 1);
    return holders === 0 ? buffer.byteLength : 0;
  }

  /** For `Holding` only. The opposite of `share`. */
  unshare(buffer: ArrayBufferLike): number {
    const holders = this.#shared.get(buffer) ?? 1;
    if (holders > 1) this.#shared.set(buffer, holders - 1);
    else this.#shared.delete(buffer);
    return holders === 1 ? -buffer.byteLength : 0;
  }

  #largest(): Holding {
    return [...this.#holders].reduce((largest, holding) => (holding.bytes > largest.bytes ? holding : largest));
  }
}

/** Tracks the memory that one connection holds. */
export class Holding {
  readonly #memory: ClientMemory;
  readonly #socket: Socket;
  readonly #shared: ArrayBufferLike[] = [];
  #bytes = 0;
  #closed = false;

  constructor(memory: ClientMemory, socket: Socket) {
    this.#memory = memory;
    this.#socket = socket;
    socket.once("close", () => this.#giveAll());
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the connection may queue a response of this size. If not, refuse it as busy. */
  admits(bytes: number): boolean {
    return this.#memory.admits(this, bytes);
  }

  /** Adds `bytes`, or releases them if negative. May close this connection or another one. */
  add(bytes: number): void {
    if (this.#closed || bytes === 0) return;
    this.#bytes += bytes;
    this.#memory.changed(this, bytes);
  }

  /**
   * Counts a response until the returned function is called. Other connections may send the same bytes, such as a
   * stored value or a change with many watchers. Shared bytes are counted only once.
   */
  hold(answer: string | Uint8Array): () => void {
    if (typeof answer === "string") {
      this.add(answer.length);
      return () => this.add(-answer.length);
    }
    const { buffer } = answer;
    if (!this.#closed) {
      this.#shared.push(buffer);
      this.#bytes += buffer.byteLength;
      this.#memory.changed(this, this.#memory.share(buffer));
    }
    return () => this.#unshare(buffer);
  }

  #unshare(buffer: ArrayBufferLike): void {
    const index = this.#shared.indexOf(buffer);
    if (index === -1) return;
    this.#shared.splice(index, 1);
    this.#bytes -= buffer.byteLength;
    this.#memory.changed(this, this.#memory.unshare(buffer));
  }

  /** Closes the connection, and releases its memory at once. */
  close(): void {
    this.#giveAll();
    this.#socket.destroy();
  }

  #giveAll(): void {
    if (this.#closed) return;
    this.#closed = true;
    let freed = this.#bytes;
    for (const buffer of this.#shared.splice(0)) freed -= buffer.byteLength + this.#memory.unshare(buffer);
    this.#bytes = 0;
    this.#memory.changed(this, -freed);
  }
}
