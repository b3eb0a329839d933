import { AsyncResource } from "node:async_hooks";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Account } from "../memory-accounting/accounting.ts";
import { type TaskQueue, taskQueueOf } from "../scheduler/task-queue.ts";
import { setTcpSocket, tcpSocketOf } from "../tcp-socket.ts";

/**
 * How many bytes the parser gets at once. It cannot be interrupted, and needs about a millisecond for this many bytes
 * of TLS key updates or tiny requests.
 */
const PIECE_BYTES = 4 * 1024;
/** The most that Node.js reads from a socket at once. */
const READ_BYTES = 64 * 1024;
const NO_BYTES = Buffer.alloc(0);

type Done = (error?: Error | null) => void;

const pacedSockets = new WeakMap<Socket, PacedSocket>();

/** The `PacedSocket` that is, or carries, `stream`. Every connection of a `Listener` has one. */
export function pacedSocketOf(stream: Duplex): PacedSocket | undefined {
  return pacedSockets.get(tcpSocketOf(stream));
}

/**
 * A stream that stands for an accepted socket in a TLS, HTTP/1.1 or HTTP/2 server, and passes its bytes on in small
 * pieces, as the scheduler gives the connection time. On a bare socket, Node.js parses up to 2 MiB for each connection
 * in one turn of the event loop. For example, 200 connections that each pipeline 64 KiB of requests then take 900 MiB
 * of memory.
 */
export class PacedSocket extends Duplex {
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #taskQueue: TaskQueue;
  /** The async context of the listener, which tells handshakes and members apart. The socket's own events lack it. */
  readonly #context = new AsyncResource("PacedSocket");
  /** Whether the parser takes more bytes. */
  #isWanted = false;
  /** Whether `#passPiece` is running, or waits in the scheduler. */
  #isPassing = false;
  #isPaced = true;
  /** The bytes that the parser has got while earlier requests waited in `forResponses`. */
  #readAheadBytes = 0;
  #chargedBytes = 0;

  constructor(socket: Socket, account: Account) {
    // Track the "close" event, at which the memory account closes. `socket.closed` turns true earlier.
    let hasClosed = false;
    socket.once("close", () => (hasClosed = true));
    super({
      readableHighWaterMark: PIECE_BYTES,
      decodeStrings: false,
      read: () => {
        this.#isWanted = true;
        if (socket.readableLength > 0) this.#pass();
      },
      write: (chunk, encoding, done) => {
        socket.write(chunk, encoding);
        whenSent(socket, done);
      },
      writev: (chunks, done) => {
        socket.cork();
        for (const { chunk, encoding } of chunks) socket.write(chunk, encoding);
        socket.uncork();
        whenSent(socket, done);
      },
      final: (done) => void socket.end(done),
      destroy: (error, done) => {
        socket.destroy();
        if (hasClosed) done(error);
        else socket.once("close", () => done(error));
      },
    });
    this.#socket = socket;
    this.#account = account;
    this.#taskQueue = taskQueueOf(socket);
    setTcpSocket(this, socket);
    pacedSockets.set(socket, this);
    socket.on("readable", () => this.#pass());
    socket.on("end", () => this.push(null));
    socket.on("close", () => this.#context.runInAsyncScope(() => this.destroy(socket.errored ?? undefined)));
    this.on("error", () => {});
  }

  /** The bytes received so far, as in `net.Socket`. Members watch this count to tell whether a peer is alive. */
  get bytesRead(): number {
    return this.#socket.bytesRead;
  }

  /** As in `net.Socket`. An HTTP server calls it after a response with `Connection: close`. */
  destroySoon(): void {
    this.end(() => this.destroy());
  }

  /** Passes received bytes on at once from now on, bypassing the scheduler. This is for an authenticated peer. */
  stopPacing(): void {
    this.#isPaced = false;
  }

  #pass(): void {
    if (!this.#isPassing) {
      this.#isPassing = true;
      if (!this.#isPaced) while (this.#passPiece(Infinity));
      else this.#taskQueue.repeat(() => this.#passOrWait());
    }
    this.#chargeWaitingBytes();
  }

  /**
   * Passes a piece, but reads at most `READ_BYTES` ahead of the queued work on responses. A cancelled request stays in
   * that queue without being charged, so a client could otherwise fill the memory with them.
   */
  #passOrWait(): boolean {
    const { forResponses } = this.#taskQueue;
    if (forResponses.tasks.length === 0) this.#readAheadBytes = 0;
    if (this.#readAheadBytes < READ_BYTES) return this.#passPiece(PIECE_BYTES);
    forResponses.defer(() => {
      this.#readAheadBytes = 0;
      this.#isPassing = false;
      this.#pass();
    });
    return false;
  }

  /** Passes up to `maxBytes` from the socket to the parser. Returns whether another piece can follow. */
  #passPiece(maxBytes: number): boolean {
    const socket = this.#socket;
    // Call `read` on an empty socket even if the parser wants no data, because Node emits "end" only after a `read`.
    if ((this.#isWanted || socket.readableLength === 0) && !socket.destroyed) {
      const piece = socket.read(socket.readableLength > maxBytes ? maxBytes : undefined) as Buffer | null;
      this.#readAheadBytes += piece?.length ?? 0;
      if (piece !== null) this.#isWanted = this.#context.runInAsyncScope(this.push, this, piece);
    }
    this.#isPassing = this.#isWanted && socket.readableLength > 0 && !socket.destroyed;
    if (!this.#isPassing) this.#chargeWaitingBytes();
    return this.#isPassing;
  }

  /**
   * Charges the socket's unparsed bytes to its memory account. The first `READ_BYTES` of an unauthenticated connection
   * are free, because all such connections share a small budget. Otherwise a burst of new clients would be closed
   * before their credentials were parsed.
   */
  #chargeWaitingBytes(): void {
    const bytes = Math.max(0, this.#socket.readableLength - (this.#account.isUnauthenticated ? READ_BYTES : 0));
    const more = bytes - this.#chargedBytes;
    this.#chargedBytes = bytes;
    if (more !== 0) this.#account.charge(more);
  }
}

/** Calls `done` when the operating system has taken all that was written. Usually it has taken it at once. */
function whenSent(socket: Socket, done: Done): void {
  if (socket.writableLength === 0) done();
  else socket.write(NO_BYTES, done);
}
