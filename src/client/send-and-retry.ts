import { DEFAULT_OUTSTANDING, DEFAULT_CALL_TIMEOUT_MS } from "../base/defaults.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { badRequest } from "../base/input/checks.ts";
import { LIMITS } from "../base/limits.ts";
import { encodeCommand } from "../store/commands.ts";
import { EMPTY_TRANSACTION } from "../store/transactions/transaction.ts";
import type { ClientConnection } from "./connection.ts";
import { Connector } from "./connector.ts";
import { chooseCredentials, type Credentials, endpointsIn } from "../security/credentials/credentials.ts";
import { splitEndpoints } from "./endpoint.ts";
import { endpointUrl, isDenial } from "./open-socket.ts";
import { Aborted, type Answer, Operation, type Work } from "./operation.ts";
import { refusalError } from "../api/refusal.ts";
import { MAX_OUTSTANDING, MAX_WATCHES } from "../api/client-protocol.ts";
import { Events } from "./events.ts";
import { LinkedQueue } from "./linked-queue.ts";
import type { CallOptions, ClientOptions } from "./options.ts";
import { onAbort } from "../base/time/abort-signals.ts";
import { Session } from "./session.ts";
import type { Subscription, WatchHost } from "./watches/subscription.ts";
import type { Clock } from "../base/time/clock.ts";
import { backgroundClock, keepProcessAlive, systemClock } from "../base/system/system-clock.ts";
import { backOffMs } from "../base/time/back-off.ts";

/** The highest `maxOutstanding`. It is below a member's limit for one connection, to leave room for lease renewals. */
export const MOST_OUTSTANDING = 4000;
/**
 * Limits the bytes of unanswered writes, which one write may exceed, because a lease renewal waits behind them on the
 * connection. Sending this much takes 3.4 s at 20 Mbit/s.
 */
const OUTSTANDING_BYTES = 8 * 1024 * 1024;
/** The limit on open calls, including those that wait their turn. */
export const MAX_CALLS = 100_000;
/** The pause after an attempt has failed. */
const BACK_OFF = { firstMs: 10, mostMs: 250 };
/** A retry needs this long for its answer, or a tenth of the call's timeout if that is less. */
const LAST_ANSWER_MS = 1_000;
/** How long a client that closes waits for responses. Its sent requests can still take effect. */
const CLOSE_GRACE_MS = 1000;
/** A session that was idle for this long is replaced, because the cluster may end it and then not recognize a retry. */
const SESSION_REST_MS = 60_000;
/**
 * The idle time after which the client acknowledges the results of a burst of writes, so that the cluster can drop
 * them. It is short, because its timer keeps a finished script alive.
 */
const BURST_PAUSE_MS = 50;
/**
 * The longest timeout of a write with an idempotency key, because a retry would execute again once the cluster has
 * forgotten the key. Half of that window is left for a slow last attempt.
 */
const KEYED_TIMEOUT_MS = LIMITS.idempotencyWindowMs.value / 2;

/**
 * Whether this is a lease renewal or revocation that skips the client's queue and has a limit of its own. Otherwise a
 * burst of other calls could delay a renewal until a lock is lost.
 */
function isReserved(work: Work): boolean {
  return work.op === "write" && work.isIdempotent === true;
}

/** Errors that mean this member is not serving requests right now, although another member might. */
const MEMBER_ERRORS: ReadonlySet<string> = new Set([
  "SYNOD_ERR_NO_LEADER",
  "SYNOD_ERR_STOPPING",
  "SYNOD_ERR_LEFT",
  "SYNOD_ERR_FENCED",
  "SYNOD_ERR_FORKED",
  "SYNOD_ERR_NOT_BOOTSTRAPPED",
  "SYNOD_ERR_STARTING",
  "SYNOD_ERR_DISK_STALLED",
]);

/** An attempt that fails with one of these shows trouble with the connection or the cluster. */
const TROUBLE: ReadonlySet<string> = new Set([
  ...MEMBER_ERRORS,
  "SYNOD_ERR_UNREACHABLE",
  "SYNOD_ERR_TIMEOUT",
  "SYNOD_ERR_OUTCOME_UNKNOWN",
  "SYNOD_ERR_SESSION_EXPIRED",
]);
/** A call that is aborted or times out counts as trouble with the cluster only if it has waited this long. */
const UNANSWERED_MS = 100;
/**
 * A timeout's message names a limit that refused this client within this time. Refused calls retry sooner than that.
 */
const RECENT_REFUSAL_MS = 10_000;
const QUEUED = "The call waited behind other calls of this client. Start fewer at once, or raise timeoutMs.";

/** The options of a call that is one step of a method. */
export interface StepOptions extends CallOptions {
  /** The call overtakes this client's queued calls. A new lease needs that, because its TTL counts from the call. */
  readonly goesAhead?: boolean;
  /** Nobody waits for the call, so it does not keep the process alive. Only for writes that need no session. */
  readonly inBackground?: boolean;
}

/**
 * Manages a client's calls. Each call is sent to one member, and resent to the next member if the connection breaks or
 * the member is not serving. This continues until the call gets a response or times out.
 */
export class Calls {
  readonly clock: Clock;
  readonly events = new Events();
  /** Lets watches use the same connection as the calls. */
  readonly watchHost: WatchHost;
  /** The monotonic time of the last disconnect, `TROUBLE` error, or call that went unanswered for long. */
  troubleMs = Number.NEGATIVE_INFINITY;
  readonly #connector: Connector;
  readonly #timeoutMs: number;
  readonly #maxOutstanding: number;
  readonly #room = { limit: MAX_CALLS, used: 0 };
  /**
   * The separate limit for renewals and releases of leases. It is `MAX_WATCHES`, because a client can hold that many
   * locks, and `close` releases them all at once.
   */
  readonly #leaseRoom = { limit: MAX_WATCHES, used: 0 };
  /** The separate limit for calls in the background, so that those of a long outage cannot crowd out renewals. */
  readonly #backgroundRoom = { limit: MAX_WATCHES, used: 0 };
  readonly #backgroundClock: Clock;
  readonly #operations = new LinkedQueue<Operation>();
  /** Operations to send as soon as there is a connection. */
  readonly #urgent = new LinkedQueue<Operation>();
  /**
   * Operations that back off before a retry. They count toward `maxOutstanding`, because otherwise queued calls would
   * take their places and the load would not drop.
   */
  readonly #pausing = new Set<Operation>();
  /** Operations that wait for room on the connection. */
  readonly #waiting = new LinkedQueue<Operation>();
  /** Writes that are waiting for a sequence number, which requires a session with room in its window. */
  readonly #unnumbered = new LinkedQueue<Operation>();
  readonly #watches = new Set<Subscription>();
  /** Watches that are waiting for a connection. */
  readonly #unconnected = new Set<Subscription>();
  #session: Session | null = null;
  #sessionUsedMs = 0;
  #lastBusy = { message: "", atMs: -Infinity };
  #left = new AbortController();
  /**
   * Whether any cluster has answered a call. If not, switching to another cluster invalidates nothing that was read.
   */
  #wasServed = false;
  #openingSession = false;
  #cancelOpening: () => void = () => {};
  #cancelAcknowledgement: () => void = () => {};
  #closed: Promise<void> | null = null;

  constructor(options: ClientOptions) {
    const { credentials, endpoints: given = [defaultEndpoints(credentials)] } = options;
    const endpoints = given.flatMap(splitEndpoints);
    if (endpoints.length === 0) throw badRequest("Give the client at least one endpoint, or set SYNOD_ENDPOINT.");
    this.clock = options.clock ?? systemClock;
    this.#backgroundClock = options.clock ?? backgroundClock;
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS;
    this.#maxOutstanding = options.maxOutstanding ?? DEFAULT_OUTSTANDING;
    this.events.on("disconnected", () => this.noteTrouble());
    this.watchHost = this.#watchHost();
    this.#connector = new Connector(endpoints.map(endpointUrl), this.#backgroundClock, {
      events: this.events,
      onCanSend: () => this.#pump(),
      isNeeded: () => this.#room.used + this.#leaseRoom.used + this.#watches.size > 0,
      credentials,
      onRefused: (error) => this.#rememberIfBusy(error),
      onDenied: (error) => this.#denied(error),
      onMoved: (from, to) => this.#moved(from, to),
    });
  }

  /** Aborted when the client leaves the cluster that it uses now. The reason is a `SYNOD_ERR_OTHER_CLUSTER`. */
  get clusterLeft(): AbortSignal {
    return this.#left.signal;
  }

  /**
   * Ends the calls and watches that belong to the old cluster. That includes unsent writes, because they can depend on
   * a read from the old cluster.
   */
  #moved(from: string, to: string): void {
    const message = `Cluster ${to} has taken the place of cluster ${from}. Locks, watches and open writes do not carry over.`;
    const error = new SynodError("SYNOD_ERR_OTHER_CLUSTER", message, { cluster: to });
    const [left, operations, watches] = [this.#left, this.#operations.toArray(), [...this.#watches]];
    this.events.emit("clusterChanged", { from, to });
    this.events.warn(error);
    this.#wasServed ||= this.#session !== null || watches.some(({ hasPosition }) => hasPosition);
    if (!this.#wasServed && !operations.some(({ isInDoubt }) => isInDoubt)) return;
    this.#session = null;
    this.#left = new AbortController();
    left.abort(error);
    for (const operation of operations) if (!operation.fitsAnyCluster) operation.abort(error, message);
    for (const watch of watches) if (watch.hasPosition) watch.fail(error);
  }

  /** Fails everything that waits for a connection, because a timeout would hide the cause. */
  #denied(error: SynodError): void {
    for (const queue of [this.#urgent, this.#waiting, this.#unnumbered])
      for (const operation of queue.toArray()) operation.deny(error);
    const subscriptions = [...this.#unconnected];
    this.#unconnected.clear();
    for (const subscription of subscriptions) subscription.deny(error);
  }

  /** Fails the calls in progress, closes the session and all connections. Takes at most about a second. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#cancelOpening();
    const closed = new SynodError("SYNOD_ERR_CLOSED");
    for (const operation of this.#operations.toArray()) operation.abort(closed, "The client was closed.");
    this.#cancelAcknowledgement();
    this.#closeSession();
    await this.#connector.close(CLOSE_GRACE_MS).then(keepProcessAlive());
  }

  #closeSession(): void {
    if (this.#session === null) return;
    const command = encodeCommand({ type: "closeSession", session: this.#session.id });
    this.#connector.current?.write(command, () => this.#pumpLater());
    this.#session = null;
  }

  /**
   * For a method that makes several calls. The returned function gives each call the time that is left. It throws once
   * the client has moved to another cluster.
   */
  deadline({ signal, timeoutMs = this.#timeoutMs }: CallOptions): () => Required<CallOptions> {
    const endMs = this.clock.nowMs() + timeoutMs;
    const { clusterLeft } = this;
    return () => {
      clusterLeft.throwIfAborted();
      return { signal, timeoutMs: Math.max(0, Math.ceil(endMs - this.clock.nowMs())) };
    };
  }

  /**
   * Resolves once all writes that were sent in the session have ended. The next write acknowledges them, and from then
   * on the cluster refuses their delayed duplicates.
   */
  async sentWritesEnded(): Promise<void> {
    await this.#session?.allFinished();
  }

  /** Resolves with the response. Rejects with a `SynodError`, or with the signal's reason. */
  run(work: Work, options: StepOptions): Promise<Answer> {
    const { timeoutMs = this.#timeoutMs, signal, goesAhead = false, inBackground = false } = options;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#closed !== null) return reject(new SynodError("SYNOD_ERR_CLOSED"));
      const room = inBackground ? this.#backgroundRoom : isReserved(work) ? this.#leaseRoom : this.#room;
      if (room.used >= room.limit)
        return reject(
          new SynodError(
            "SYNOD_ERR_BUSY",
            `This client already has ${room.limit} calls in progress. Await some first.`,
          ),
        );
      const operation = new Operation(work, (outcome) => {
        room.used -= 1;
        place.leave();
        if (operation.failures > 0) this.#pausing.delete(operation);
        stopListening?.();
        if (operation.session?.hasEndedBurst === true) this.#planAcknowledgement();
        if (outcome instanceof SynodError) reject(outcome);
        else if (outcome instanceof Aborted) reject(outcome.reason);
        else resolve(outcome);
      });
      operation.goesAhead = goesAhead;
      operation.inBackground = inBackground;
      room.used += 1;
      const place = this.#operations.add(operation);
      const startMs = this.clock.nowMs();
      const stopListening =
        signal &&
        onAbort(signal, () => {
          // An abort with a `SynodError` is no sign of trouble: it comes from the client, as when it releases a lock.
          if (!(signal.reason instanceof SynodError) && this.clock.nowMs() - startMs >= UNANSWERED_MS)
            this.noteTrouble();
          operation.abort(signal.reason, "The call was aborted.");
          this.#pumpLater();
        });
      const isKeyed = work.op === "write" && work.idempotencyKey !== undefined;
      const limitMs = isKeyed ? Math.min(timeoutMs, KEYED_TIMEOUT_MS) : timeoutMs;
      operation.tooLateMs = startMs + limitMs - Math.min(LAST_ANSWER_MS, limitMs / 10);
      operation.cancelDeadline = this.#clockOf(operation).schedule(limitMs, () => this.#timedOut(operation, limitMs));
      this.#enqueue(operation);
      this.#pump();
    });
  }

  #clockOf({ inBackground }: Operation): Clock {
    return inBackground ? this.#backgroundClock : this.clock;
  }

  #enqueue(operation: Operation): void {
    if (isReserved(operation.work) && !operation.inBackground) operation.waitIn(this.#urgent);
    else operation.waitIn(operation.isRepeatable ? this.#waiting : this.#unnumbered);
  }

  noteTrouble(): void {
    this.troubleMs = this.clock.nowMs();
  }

  #watchHost(): WatchHost {
    return {
      clock: this.clock,
      warn: this.events.warn,
      checkRoom: () => {
        // Enforce the member's limit on watches here, because a watch that the member refuses would keep retrying.
        if (this.#watches.size < MAX_WATCHES) return;
        const message = `This client already has ${MAX_WATCHES} watches. Watch a prefix that their keys have in common.`;
        throw new SynodError("SYNOD_ERR_BUSY", message);
      },
      add: (subscription) => {
        const letGo = keepProcessAlive();
        this.#watches.add(subscription);
        return () => {
          this.#watches.delete(subscription);
          this.#unconnected.delete(subscription);
          this.#wasServed ||= subscription.hasPosition;
          letGo();
        };
      },
      connect: (subscription) => {
        this.#unconnected.add(subscription);
        this.#pump();
      },
      endedBy: (connection, error) => this.#memberFailed(connection, error),
    };
  }

  /**
   * The cause of this client's recent delays, as text to append to a timeout's message. It is empty if the client is
   * connected and no limit has refused it.
   */
  explainDelay(): string {
    const failure = this.#connector.current === null ? ` Not connected: ${this.#connector.lastFailure}.` : "";
    const { message, atMs } = this.#lastBusy;
    const isRelevant = this.clock.nowMs() - atMs <= RECENT_REFUSAL_MS && !failure.includes(message);
    return isRelevant ? `${failure} Last refusal: ${message}` : failure;
  }

  #rememberIfBusy({ code, message }: SynodError): void {
    if (code === "SYNOD_ERR_BUSY") this.#lastBusy = { message, atMs: this.clock.nowMs() };
  }

  /** Reacts to an error from a member, whether it ended a call, a watch or the opening of a session. */
  #memberFailed(connection: ClientConnection, error: SynodError): void {
    this.#rememberIfBusy(error);
    if (MEMBER_ERRORS.has(error.code)) this.#connector.leave(connection, "refuses");
  }

  #timedOut(operation: Operation, timeoutMs: number): void {
    if (timeoutMs >= UNANSWERED_MS) this.noteTrouble();
    const connection = this.#connector.current;
    const failure = connection === null || operation.failures === 0 ? this.explainDelay() : "";
    if (connection !== null && operation.isUntried && !this.#openingSession)
      operation.attemptFailed(new SynodError("SYNOD_ERR_BUSY", QUEUED));
    operation.settle(operation.abandonError(`No response within ${timeoutMs} ms.${failure}`));
    this.#pumpLater();
  }

  /**
   * Sends the queued calls a moment later. The calls of a burst often time out or are aborted together, and a write
   * that is sent just before its own end would get an unknown outcome.
   */
  #pumpLater(): void {
    systemClock.defer(() => this.#pump());
  }

  /** Sends everything that can be sent now. */
  #pump(): void {
    const connection = this.#connector.current;
    if (connection === null || this.#closed !== null) return;
    if (this.#unnumbered.first !== null) this.#number(connection);
    for (const subscription of this.#unconnected) {
      this.#unconnected.delete(subscription);
      subscription.attach(connection);
    }
    // Leave room for one request, so that the connector can always ask whether the member is ready.
    while (connection.outstanding < MAX_OUTSTANDING - 1) {
      const operation = this.#urgent.shift() ?? (this.#hasRoom(connection) ? this.#waiting.shift() : null);
      if (operation === null) return;
      operation.send(connection, (outcome) => this.#ended(operation, connection, outcome));
    }
  }

  #hasRoom({ outstanding, outstandingBytes }: ClientConnection): boolean {
    return outstanding + this.#pausing.size < this.#maxOutstanding && outstandingBytes < OUTSTANDING_BYTES;
  }

  /** Assigns sequence numbers to as many writes as the session has room for. Opens a session if there is none. */
  #number(connection: ClientConnection): void {
    // Use the wall clock, because the monotonic clock stands still while the machine sleeps.
    const nowMs = this.clock.wallMs();
    if (nowMs - this.#sessionUsedMs > SESSION_REST_MS && this.#session?.isIdle === true) this.#closeSession();
    this.#sessionUsedMs = nowMs;
    if (this.#session === null) return this.#openSession(connection);
    while (this.#unnumbered.first !== null && this.#session.hasRoom) {
      const operation = this.#unnumbered.first;
      operation.joinSession(this.#session);
      operation.waitIn(this.#waiting);
    }
  }

  /** Opens a session, which de-duplicates retried writes. If the response is lost, that session expires unused. */
  #openSession(connection: ClientConnection): void {
    if (this.#openingSession) return;
    this.#openingSession = true;
    connection.write(encodeCommand({ type: "openSession" }), (outcome) => {
      this.#openingSession = false;
      if (!(outcome instanceof SynodError) && outcome.type === "sessionOpened") {
        this.#session = new Session(outcome.session);
        return this.#pump();
      }
      const error = errorOf(outcome) as SynodError;
      // No session was opened. If access was denied, send the writes without one, so that each gets an error that names
      // its key. If the cluster is full, send only the deletes that way, so that they can free space.
      const writes = this.#unnumbered.toArray();
      if (isDenial(outcome)) return this.#sendUnnumbered(writes);
      const deletes = error.code === "SYNOD_ERR_NO_SPACE" ? writes.filter(({ growsState }) => !growsState) : [];
      if (deletes.length > 0) this.#sendUnnumbered(deletes);
      if (!error.outcomeUnknown) for (const operation of this.#unnumbered.toArray()) operation.attemptFailed(error);
      this.#memberFailed(connection, error);
      this.#cancelOpening();
      if (this.#closed === null) this.#cancelOpening = this.clock.schedule(BACK_OFF.mostMs, () => this.#pump());
    });
  }

  #planAcknowledgement(): void {
    this.#cancelAcknowledgement();
    this.#cancelAcknowledgement = this.clock.schedule(BURST_PAUSE_MS, () => this.#acknowledgeBurst());
  }

  /**
   * Sends an empty write that acknowledges the results of a burst of writes, so that the cluster can drop them. It is
   * not retried, because any later write acknowledges them too.
   */
  #acknowledgeBurst(): void {
    const [session, connection] = [this.#session, this.#connector.current];
    if (session?.hasEndedBurst !== true || connection === null) return;
    const retry = session.take();
    session.finish(retry.sequence);
    connection.write(encodeCommand({ type: "transaction", transaction: EMPTY_TRANSACTION, retry }), () => this.#pump());
  }

  /** Sends writes without a session. They cannot be de-duplicated, so they are not retried after an unknown outcome. */
  #sendUnnumbered(writes: readonly Operation[]): void {
    for (const operation of writes) operation.waitIn(this.#waiting);
    this.#pump();
  }

  #ended(operation: Operation, connection: ClientConnection, outcome: Answer | SynodError): void {
    this.#wasServed ||= !(outcome instanceof SynodError);
    const error = isSessionTaken(operation, outcome) ? new SynodError("SYNOD_ERR_SESSION_EXPIRED") : errorOf(outcome);
    if (error === null) {
      this.#connector.succeeded();
      operation.settle(outcome);
    } else if (needsNewSession(operation, outcome)) {
      if (operation.session === this.#session) this.#session = null;
      operation.leaveSession();
      operation.waitIn(this.#unnumbered);
    } else {
      this.#attemptFailed(operation, connection, error);
    }
    if ((this.#unnumbered.first ?? this.#waiting.first ?? this.#urgent.first) !== null) this.#pump();
  }

  #attemptFailed(operation: Operation, connection: ClientConnection, error: SynodError): void {
    operation.attemptFailed(error);
    if (TROUBLE.has(error.code)) this.noteTrouble();
    this.#memberFailed(connection, error);
    if (error.code === "SYNOD_ERR_SESSION_EXPIRED" && operation.session === this.#session) this.#session = null;
    if (operation.settled) return;
    if (error.code === "SYNOD_ERR_FORBIDDEN") return operation.deny(error);
    if (!mayRepeat(operation, error)) return operation.settle(error);
    const isFull = error.code === "SYNOD_ERR_NO_SPACE";
    if (isFull) {
      // The cluster is full. Give up this write's priority and sequence number, so that it does not block deletes.
      operation.goesAhead = false;
      if (operation.session !== null && !operation.isInDoubt) operation.leaveSession();
    }
    const delayMs = backOffMs(BACK_OFF, operation.failures, this.clock.random());
    this.#pausing.add(operation);
    operation.cancelRetry = this.#clockOf(operation).schedule(delayMs, () => {
      this.#pausing.delete(operation);
      // Let the timeout report the full cluster. With an unanswered retry, it could only report an unknown outcome.
      const givesUp = isFull && !operation.isInDoubt && this.clock.nowMs() > operation.tooLateMs;
      if (!givesUp) this.#enqueue(operation);
      this.#pump();
    });
  }
}

/**
 * An operation that may have been executed is repeated only if it cannot be executed twice, whatever its error code
 * allows. `SYNOD_ERR_FENCED` is final for one member, but another member may serve the request.
 */
function mayRepeat({ isRepeatable }: Operation, { code, kind }: SynodError): boolean {
  if (kind.outcomeUnknown && !isRepeatable) return false;
  return kind.retryable || code === "SYNOD_ERR_OUTCOME_UNKNOWN" || code === "SYNOD_ERR_FENCED";
}

/**
 * Whether the session ended before any copy of a write was executed, as after an eviction. A member that has itself
 * sent the write twice answers `SYNOD_ERR_OUTCOME_UNKNOWN` instead (rule 22, exactly once).
 */
function needsNewSession({ isInDoubt, settled }: Operation, outcome: Answer | SynodError): boolean {
  if (isInDoubt || settled || !("type" in outcome)) return false;
  return outcome.type === "refused" && outcome.code === "SYNOD_ERR_SESSION_EXPIRED";
}

/**
 * Whether the cluster treats a write as acknowledged while its caller is still waiting. That means another client has
 * used the session, and later writes in it could fail forever.
 */
function isSessionTaken({ session, settled }: Operation, outcome: Answer | SynodError): boolean {
  if (session === null || settled || !("type" in outcome)) return false;
  return outcome.type === "refused" && outcome.code === "SYNOD_ERR_OUTCOME_UNKNOWN";
}

/** The error from an attempt, including a refusal by the state machine; null if it succeeded. */
function errorOf(outcome: Answer | SynodError): SynodError | null {
  if (outcome instanceof SynodError) return outcome;
  return "type" in outcome && outcome.type === "refused" ? refusalError(outcome) : null;
}

function defaultEndpoints(credentials: Credentials | false | undefined): string {
  return process.env["SYNOD_ENDPOINT"] || (endpointsIn(chooseCredentials(credentials)) ?? "");
}
