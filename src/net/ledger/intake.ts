import type { Socket } from "node:net";
import type { Server as TlsServer } from "node:tls";
import { limitReached } from "../../base/limit-reached.ts";
import { type Account, CHUNK_BYTES, type Ledger } from "./ledger.ts";
import { type Reads, type Records, takeReads, takeRecords } from "../node-internals.ts";
import { laneOf } from "../scheduler/lane.ts";
import { scheduler } from "../scheduler/scheduler.ts";

/** A connection is quiet if no more than this has arrived. It is enough for a probe or a few renewals. */
const QUIET_BYTES = 1024;
/**
 * Nothing can interrupt a parser, and a byte can cost it microseconds. So the first piece of a turn is small, above all
 * while others wait. The pieces double while time is left.
 */
const PIECE_BYTES = { queued: 256, direct: 4 * 1024, most: 16 * 1024 };
/** This many quiet pieces hold a TLS handshake and one whole record. All openings together may prolong a turn. */
const OPENING = { pieces: 24, overtimeMs: 50, fromShare: 1 / 8 };

/** A sender floods if its waiting bytes take this much time within one period. Both only decide about a report. */
const FLOOD_MS = 200;
const PERIOD_MS = 1_000;
/** A longer turn counts only this much, so that nobody gets the blame for a pause of the process. */
const LONGEST_TURN_MS = 20;

const intakes = new WeakMap<Socket, Intake>();
let period = { endMs: 0, msBySender: new Map<string, number>() };

/** The intake of an accepted connection. The first call must come before anything reads from the socket. */
export function intakeOf(socket: Socket, ledger: Ledger): Intake {
  return intakes.get(socket) ?? new Intake(socket, ledger.of(socket));
}

/**
 * Stands between the kernel and all parsers of one connection, TLS included. It passes bytes on in the turns of the
 * connection's lane, so the sender pays for whatever they cause. While bytes wait here, the rest stays in the kernel.
 */
class Intake {
  readonly #account: Account;
  readonly #accepted: Socket;
  /** The socket that the parsers read. TLS replaces it. */
  #socket: Socket;
  #reads: Reads;
  #records: Records | undefined;
  readonly #encrypted: Buffer[] = [];
  readonly #plain: Buffer[] = [];
  /** `due`: it has its turn, or waits for one. `blocked`: it waits for a parser that has paused. */
  #state: "empty" | "due" | "blocked" = "empty";
  #endWaits = false;
  #isExempt = false;
  #chargedBytes = 0;
  #openingPieces = OPENING.pieces;

  constructor(socket: Socket, account: Account) {
    this.#account = account;
    this.#accepted = this.#socket = socket;
    this.#reads = this.#takeReads();
  }

  /** From now on, the bytes do not wait. This is for a peer that has proven itself. */
  exempt(): void {
    this.#isExempt = true;
  }

  /** Gives the connection to `server`, with all its unread bytes. */
  beginTls(server: TlsServer): void {
    const buffered = this.#socket.read(this.#socket.readableLength) ?? Buffer.alloc(0);
    const unread = Buffer.concat([buffered, ...this.#plain.splice(0)]);
    const arrived = (chunk: Buffer): boolean => this.#arrived(this.#encrypted, chunk);
    this.#records = takeRecords(server, this.#socket, arrived);
    this.#socket = this.#records.secure;
    this.#reads = this.#takeReads();
    if (!arrived(unread)) this.#reads.stop();
  }

  #takeReads(): Reads {
    intakes.set(this.#socket, this);
    return takeReads(this.#socket, {
      arrived: (chunk) => this.#arrived(this.#plain, chunk),
      wantsMore: () => this.#state === "empty",
      consumed: () => {
        if (this.#state === "blocked" && this.#mayPass) this.#awaitTurn();
      },
    });
  }

  /** Null is the end. Returns whether the kernel may deliver more. */
  #arrived(queue: Buffer[], chunk: Buffer | null): boolean {
    const bytes = chunk?.length ?? 0;
    const isQuiet = !this.#isExempt && bytes <= QUIET_BYTES;
    const hasTurn = this.#state === "empty" && (isQuiet ? scheduler.admitsQuiet(bytes) : this.#hasTime());
    const isPlain = queue === this.#plain;
    // Most reads are one piece, which needs no queue.
    if (hasTurn && isPlain && (isQuiet || this.#isExempt) && this.#mayPass) {
      this.#reads.pass(chunk);
      return true;
    }
    if (chunk === null) this.#endWaits = true;
    else queue.push(chunk);
    // TLS delivers what it has just decrypted. That is no reason to stop reading.
    if (this.#state !== "empty") return isPlain && this.#socket !== this.#accepted;
    this.#state = "due";
    if (hasTurn) this.#passSome(PIECE_BYTES.direct);
    this.#passOpening();
    return this.#settle();
  }

  /**
   * Strangers share little memory, so the ledger would close a crowd whose credentials wait here in front of large
   * bodies. Once that memory begins to fill, the first bytes of each stranger overtake the queue.
   */
  #passOpening(): void {
    const { unauthenticated, unauthenticatedLimit } = this.#account.ledger;
    if (unauthenticated.used < unauthenticatedLimit * OPENING.fromShare) return;
    while (this.#hasBytes && this.#mayPass && this.#account.isUnauthenticated && this.#openingPieces > 0) {
      if (!scheduler.admitsQuiet(QUIET_BYTES, OPENING.overtimeMs)) return;
      this.#openingPieces -= 1;
      this.#passSome(QUIET_BYTES);
    }
  }

  get #hasBytes(): boolean {
    return this.#plain.length + this.#encrypted.length > 0;
  }

  /** A parser that resumes gets the socket's buffer at once, so that buffer must stay small. */
  get #mayPass(): boolean {
    return this.#socket.readableLength < PIECE_BYTES.queued && !this.#socket.destroyed && !this.#accepted.destroyed;
  }

  #hasTime(): boolean {
    return this.#isExempt || scheduler.hasTime(laneOf(this.#socket));
  }

  #passSome(firstBytes: number): void {
    for (let bytes = firstBytes; this.#mayPass; bytes = Math.min(2 * bytes, PIECE_BYTES.most)) {
      let left = this.#isExempt ? Infinity : bytes;
      if (this.#plain.length === 0 && this.#encrypted.length > 0)
        this.#records?.decrypt(takePiece(this.#encrypted, left));
      while (left > 0 && this.#plain.length > 0 && this.#mayPass) {
        const piece = takePiece(this.#plain, left);
        left -= piece.length;
        this.#reads.pass(piece);
      }
      if (!this.#hasBytes || !this.#hasTime()) return;
    }
  }

  /** Decides what happens to the bytes that are left. Returns true if there are none. */
  #settle(): boolean {
    if (!this.#hasBytes) {
      this.#state = "empty";
      this.#charge(0);
      // No record waits here, so none can be overtaken.
      if (this.#isExempt && !this.#socket.destroyed) this.#records?.giveBack();
      if (this.#endWaits) this.#reads.pass(null);
      return true;
    }
    const bytes = [...this.#plain, ...this.#encrypted].reduce((sum, { length }) => sum + length + CHUNK_BYTES, 0);
    // The rest of a chunk keeps all of its memory.
    this.#charge(Math.max(bytes, this.#chargedBytes));
    if (this.#mayPass) this.#awaitTurn();
    else this.#state = "blocked";
    return false;
  }

  #charge(bytes: number): void {
    if (bytes !== this.#chargedBytes) this.#account.charge(bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
  }

  #awaitTurn(): void {
    this.#state = "due";
    laneOf(this.#socket).defer(() => {
      const beganMs = performance.now();
      this.#passSome(PIECE_BYTES.queued);
      this.#reportFlood(beganMs, performance.now());
      if (this.#settle() && !this.#endWaits) this.#reads.start();
    });
  }

  #reportFlood(beganMs: number, nowMs: number): void {
    if (nowMs > period.endMs) period = { endMs: nowMs + PERIOD_MS, msBySender: new Map() };
    const sender = { address: this.#accepted.remoteAddress, party: laneOf(this.#socket).party };
    const name = `${sender.address} ${sender.party}`;
    const ms = (period.msBySender.get(name) ?? 0) + Math.min(nowMs - beganMs, LONGEST_TURN_MS);
    period.msBySender.set(name, ms % FLOOD_MS);
    // Members that share a thread tell their reports apart by the socket whose event is running.
    if (ms >= FLOOD_MS) this.#accepted.once("flood", () => limitReached("flood", sender)).emit("flood");
  }
}

/** Removes at most `bytes` from the front of a queue that is not empty. */
function takePiece(queue: Buffer[], bytes: number): Buffer {
  const first = queue[0] as Buffer;
  if (first.length <= bytes) return queue.shift() as Buffer;
  queue[0] = first.subarray(bytes);
  return first.subarray(0, bytes);
}
