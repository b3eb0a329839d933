import { SynodError } from "../base/errors/synod-error.ts";
import { COMMANDS } from "../store/command-table.ts";
import { type Command, decodeCommand, encodeCommand, NO_RETRY, type RetryToken } from "../store/commands.ts";
import { hasPut } from "../store/commands-that-grow.ts";
import type { Result } from "../store/results.ts";
import { countOperations } from "../store/transactions/check.ts";
import type { ClientConnection } from "./connection.ts";
import type { LinkedQueue, Place } from "./linked-queue.ts";
import type { Session } from "./session.ts";
import type { Consistency, Query, QueryResult, Status, Write } from "../api/types.ts";

export type Answer = Result | QueryResult | Status;

export type Work =
  | {
      readonly op: "write";
      readonly write: Write;
      readonly idempotencyKey?: string | undefined;
      /** A second execution would do no harm, so the write needs no retry token. */
      readonly isIdempotent?: boolean;
    }
  | { readonly op: "read"; readonly query: Query; readonly consistency: Consistency }
  | { readonly op: "status" };

/** The outcome of a call that was ended before it had any effect. */
export class Aborted {
  readonly reason: unknown;

  constructor(reason: unknown) {
    this.reason = reason;
  }
}

type Outcome = Answer | SynodError | Aborted;

/** One client call, including all of its attempts. */
export class Operation {
  readonly work: Work;
  readonly #settle: (outcome: Outcome) => void;
  #command: Uint8Array | null = null;
  #session: Session | null = null;
  #sequence = 0;
  #place: Place | null = null;
  #sending = false;
  #possiblyExecuted = false;
  #settled = false;
  #lastError: SynodError | null = null;
  /** Number of failed attempts. */
  failures = 0;
  /** Whether this operation overtakes the ordinary ones in the client's queues. */
  goesAhead = false;
  /** Whether nobody waits for this operation, so that its timers must not keep the process alive. */
  inBackground = false;
  /** The monotonic time after which a retry is unlikely to be answered before the timeout. */
  tooLateMs = Infinity;
  /** These functions cancel the operation's timers. */
  cancelDeadline: () => void = () => {};
  cancelRetry: () => void = () => {};

  constructor(work: Work, settle: (outcome: Outcome) => void) {
    this.work = work;
    this.#settle = settle;
    if (work.op === "write" && work.idempotencyKey !== undefined)
      this.#encode({ kind: "key", key: work.idempotencyKey });
  }

  get settled(): boolean {
    return this.#settled;
  }

  get isUntried(): boolean {
    return !this.#sending && this.failures === 0;
  }

  get session(): Session | null {
    return this.#session;
  }

  /**
   * Whether the operation can safely be sent again when it may already have been executed. If it cannot, the client
   * gives it a sequence number before it sends it.
   */
  get isRepeatable(): boolean {
    const { work } = this;
    return (
      work.op !== "write" || work.isIdempotent === true || work.idempotencyKey !== undefined || this.#session !== null
    );
  }

  /** Whether a cluster without space refuses this operation. */
  get growsState(): boolean {
    if (this.work.op !== "write") return false;
    const { write } = this.work;
    return write.type === "transaction" ? hasPut(write.transaction) : COMMANDS[write.type].growsState;
  }

  /** Whether this is a write that may have been executed, or may still be. */
  get isInDoubt(): boolean {
    return this.work.op === "write" && (this.#possiblyExecuted || this.#sending);
  }

  /** Whether the operation only asks for the latest state, so that it means the same in any cluster. */
  get fitsAnyCluster(): boolean {
    const { work } = this;
    return work.op === "status" || (work.op === "read" && !("revision" in work.query && work.query.revision > 0));
  }

  /** An operation waits in at most one queue, and leaves it when it ends. */
  waitIn(queue: LinkedQueue<Operation>): void {
    this.#place?.leave();
    this.#place = queue.add(this, this.goesAhead);
  }

  /** Takes the session's next sequence number. All attempts use the same one. */
  joinSession(session: Session): void {
    const write = this.work.op === "write" ? this.work.write : null;
    const token = session.take(write?.type === "transaction" ? countOperations(write.transaction) : 0);
    this.#session = session;
    this.#sequence = token.sequence;
    this.#encode(token);
  }

  /** Gives up the sequence number of a write that was certainly not executed, so that it can take a new one. */
  leaveSession(): void {
    this.#session?.finish(this.#sequence);
    this.#session = null;
    this.#encode(NO_RETRY);
  }

  send(connection: ClientConnection, done: (outcome: Answer | SynodError) => void): void {
    this.#sending = true;
    this.goesAhead = true;
    const ended = (outcome: Answer | SynodError): void => {
      this.#sending = false;
      done(outcome);
    };
    const { work } = this;
    if (work.op === "status") return connection.status(ended);
    if (work.op === "read") return connection.read(work.query, work.consistency, ended);
    if (this.#command === null) this.#encode(NO_RETRY);
    // After `SYNOD_ERR_BUSY`, encode the write again with the session's latest acknowledgement. The cluster can then
    // drop results that it keeps to de-duplicate this client's retries, which makes room for the write.
    else if (this.#session !== null && this.#lastError?.code === "SYNOD_ERR_BUSY")
      this.#encode(this.#session.tokenOf(this.#sequence));
    connection.write(this.#command as Uint8Array, ended);
  }

  /** Records a failed attempt. */
  attemptFailed(error: SynodError): void {
    this.failures += 1;
    this.#lastError = error;
    if (error.kind.outcomeUnknown) this.#possiblyExecuted = true;
  }

  /** Ends the operation. Further calls have no effect. */
  settle(outcome: Outcome): void {
    if (this.#settled) return;
    this.#settled = true;
    this.#place?.leave();
    this.cancelDeadline();
    this.cancelRetry();
    this.#session?.finish(this.#sequence);
    this.#settle(outcome);
  }

  /**
   * The error for an operation that is abandoned because of `why`. It says whether the operation may have been
   * executed.
   */
  abandonError(why: string): SynodError {
    const last = this.#lastError === null ? "" : ` Last error: ${this.#lastError.message}`;
    if (this.work.op !== "write") return new SynodError("SYNOD_ERR_TIMEOUT", `${why}${last}`);
    if (this.isInDoubt) {
      return new SynodError(
        "SYNOD_ERR_OUTCOME_UNKNOWN",
        `${why} The write may or may not have been executed, or may still be.${last}`,
      );
    }
    return new SynodError(
      this.#lastError?.code ?? "SYNOD_ERR_UNREACHABLE",
      `${why} The write was not executed.${last}`,
    );
  }

  /** Ends the operation with `reason`, unless that would hide that a write may have been executed. */
  abort(reason: unknown, why: string): void {
    this.settle(this.isInDoubt ? Object.assign(this.abandonError(why), { cause: reason }) : new Aborted(reason));
  }

  /** Ends the operation because access was denied. An earlier attempt may still have been executed. */
  deny(error: SynodError): void {
    const isUnknown = this.work.op === "write" && this.#possiblyExecuted;
    this.#lastError = error;
    this.settle(isUnknown ? this.abandonError("A retry was denied access.") : error);
  }

  #encode(retry: RetryToken): void {
    if (this.work.op !== "write") return;
    // Build a retry from the command already encoded, because the caller may have changed its byte arrays since.
    const command = this.#command === null ? { retry, ...this.work.write } : { ...decodeCommand(this.#command), retry };
    this.#command = encodeCommand(command as Command);
  }
}
