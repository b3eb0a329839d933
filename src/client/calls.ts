import { SynodError } from "../base/errors/synod-error.ts";
import { badRequest } from "../base/input/checks.ts";
import { encodeCommand } from "../state/commands.ts";
import type { ClientConnection } from "./connection.ts";
import { Connector } from "./connector.ts";
import { type Credentials, defaultCredentials, endpointsIn } from "../security/credentials/credentials.ts";
import { endpointUrl, splitEndpoints } from "./endpoint.ts";
import { isDenial } from "./open-socket.ts";
import { type Answer, Operation, type Work } from "./operation.ts";
import { refusalError } from "../api/refusal.ts";
import { Session } from "./session.ts";
import type { Subscription, WatchHost } from "./subscription.ts";
import type { Clock } from "../base/time/clock.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { backOffMs } from "../base/time/back-off.ts";

/** The deadline of a whole call. Attempts have none, so a slow attempt is never repeated. */
const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_OUTSTANDING = 1024;
/** Lower than the per-connection limit, because a connection may still hold requests from calls that timed out. */
export const MAX_CALLS = 4000;
/** The pause after an attempt has failed. */
const BACK_OFF = { firstMs: 10, mostMs: 250 };
/** How long a client that closes waits for responses. Its sent requests can still take effect. */
const CLOSE_GRACE_MS = 1000;

/** Errors that mean this member is not serving requests right now, although another member might. */
const MEMBER_ERRORS: ReadonlySet<string> = new Set([
  "SYNOD_ERR_NO_LEADER",
  "SYNOD_ERR_STOPPING",
  "SYNOD_ERR_LEFT",
  "SYNOD_ERR_FENCED",
  "SYNOD_ERR_DIVERGED",
  "SYNOD_ERR_NOT_BOOTSTRAPPED",
  "SYNOD_ERR_STARTING",
  "SYNOD_ERR_DISK_STALLED",
]);

export interface ClientOptions {
  /**
   * `host:port` or URL of one or more members; a host alone has port 7400. Any member serves any request. Default: the
   * endpoints in the environment variable SYNOD_ENDPOINT, separated by commas, or else in the `url` file of the
   * credentials folder.
   */
  readonly endpoints?: readonly string[];
  /** The CA and the token for a secure cluster. Default: the folder in the environment variable SYNOD_CREDENTIALS. */
  readonly credentials?: Credentials | undefined;
  /** Open a session, in which every write is executed exactly once even if it has to be sent again. Default: false. */
  readonly session?: boolean;
  /** Timeout for a call, including retries. Default: 10 s. */
  readonly timeoutMs?: number;
  /** Limit on concurrent calls. Further calls fail with `SYNOD_ERR_BUSY`. Default: 1,024, at most 4,000. */
  readonly maxOutstanding?: number;
  readonly clock?: Clock;
}

export interface CallOptions {
  readonly timeoutMs?: number;
}

/**
 * Manages a client's calls. Each call is sent to one member, and resent to the next member if the connection breaks or
 * the member is not serving. This continues until the call gets a response or times out.
 */
export class Calls {
  readonly #connector: Connector;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #maxOutstanding: number;
  readonly #usesSession: boolean;
  readonly #operations = new Set<Operation>();
  /** Operations to send as soon as there is a connection. */
  readonly #waiting = new Set<Operation>();
  /** Writes that are waiting for a sequence number, which requires a session with room in its window. */
  readonly #unnumbered = new Set<Operation>();
  /** Watches that are waiting for a connection. */
  readonly #unconnected = new Set<Subscription>();
  #session: Session | null = null;
  #openingSession = false;
  #cancelOpening: () => void = () => {};
  #closed: Promise<void> | null = null;

  constructor(options: ClientOptions) {
    const { credentials, endpoints: given = [defaultEndpoints(credentials)] } = options;
    const endpoints = given.flatMap(splitEndpoints);
    if (endpoints.length === 0) throw badRequest("Give the client at least one endpoint, or set SYNOD_ENDPOINT.");
    this.#clock = options.clock ?? systemClock;
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    this.#maxOutstanding = options.maxOutstanding ?? DEFAULT_OUTSTANDING;
    this.#usesSession = options.session ?? false;
    this.#connector = new Connector(endpoints.map(endpointUrl), this.#clock, () => this.#pump(), {
      credentials,
      onDenied: (error) => this.#denied(error),
    });
  }

  /** Fails everything that waits for a connection, because a timeout would hide the cause. */
  #denied(error: SynodError): void {
    for (const operation of [...this.#waiting, ...this.#unnumbered]) operation.deny(error);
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
    for (const operation of [...this.#operations]) operation.settle(operation.abandonError("The client was closed."));
    const session = this.#session;
    if (session !== null)
      this.#connector.current?.write(encodeCommand({ type: "closeSession", session: session.id }), () => {});
    await this.#connector.close(CLOSE_GRACE_MS);
  }

  /** Resolves with the response, or rejects with a `SynodError`. */
  run(work: Work, { timeoutMs }: CallOptions): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (this.#closed !== null) return reject(new SynodError("SYNOD_ERR_UNREACHABLE", "The client is closed."));
      if (this.#operations.size >= this.#maxOutstanding) {
        return reject(
          new SynodError("SYNOD_ERR_BUSY", `This client already has ${this.#maxOutstanding} calls in progress.`),
        );
      }
      const operation = new Operation(work, (outcome) => {
        this.#operations.delete(operation);
        this.#waiting.delete(operation);
        this.#unnumbered.delete(operation);
        if (outcome instanceof SynodError) reject(outcome);
        else resolve(outcome);
      });
      this.#add(operation, timeoutMs ?? this.#timeoutMs);
    });
  }

  /** Lets watches use the same connection as the calls. */
  watchHost(): WatchHost {
    return {
      clock: this.#clock,
      connect: (subscription) => {
        this.#unconnected.add(subscription);
        this.#pump();
      },
      endedBy: (connection, { code }) => {
        if (MEMBER_ERRORS.has(code)) this.#connector.abandon(connection);
      },
    };
  }

  get isClosed(): boolean {
    return this.#closed !== null;
  }

  #add(operation: Operation, timeoutMs: number): void {
    operation.cancelDeadline = this.#clock.schedule(timeoutMs, () => {
      const failure = this.#connector.current === null ? ` Not connected: ${this.#connector.lastFailure}.` : "";
      operation.settle(operation.abandonError(`No response within ${timeoutMs} ms.${failure}`));
      this.#pump();
    });
    this.#operations.add(operation);
    if (this.#usesSession && operation.wantsSequence) this.#unnumbered.add(operation);
    else this.#waiting.add(operation);
    this.#pump();
  }

  /** Sends everything that can be sent now. */
  #pump(): void {
    const connection = this.#connector.current;
    if (connection === null || this.#closed !== null) return;
    if (this.#unnumbered.size > 0) this.#number(connection);
    for (const subscription of this.#unconnected) {
      this.#unconnected.delete(subscription);
      subscription.attach(connection);
    }
    for (const operation of this.#waiting) {
      this.#waiting.delete(operation);
      operation.send(connection, (outcome) => this.#ended(operation, connection, outcome));
    }
  }

  /** Assigns sequence numbers to as many writes as the session has room for. Opens a session if there is none. */
  #number(connection: ClientConnection): void {
    if (this.#session === null) return this.#openSession(connection);
    for (const operation of this.#unnumbered) {
      if (!this.#session.hasRoom) return;
      operation.joinSession(this.#session);
      this.#unnumbered.delete(operation);
      this.#waiting.add(operation);
    }
  }

  /** If the response is lost, the session was opened without this client knowing its id. It then expires on its own. */
  #openSession(connection: ClientConnection): void {
    if (this.#openingSession) return;
    this.#openingSession = true;
    connection.write(encodeCommand({ type: "openSession" }), (outcome) => {
      this.#openingSession = false;
      if (!(outcome instanceof SynodError) && outcome.type === "sessionOpened") {
        this.#session = new Session(outcome.session);
        return this.#pump();
      }
      if (isDenial(outcome)) for (const operation of [...this.#unnumbered]) operation.deny(outcome);
      if (outcome instanceof SynodError && MEMBER_ERRORS.has(outcome.code)) this.#connector.abandon(connection);
      if (this.#closed === null) this.#cancelOpening = this.#clock.schedule(BACK_OFF.mostMs, () => this.#pump());
    });
  }

  #ended(operation: Operation, connection: ClientConnection, outcome: Answer | SynodError): void {
    const error = isSessionTaken(operation, outcome) ? new SynodError("SYNOD_ERR_SESSION_EXPIRED") : errorOf(outcome);
    if (error === null) {
      this.#connector.succeeded();
      operation.settle(outcome);
    } else {
      this.#attemptFailed(operation, connection, error);
    }
    if (this.#unnumbered.size > 0) this.#pump();
  }

  #attemptFailed(operation: Operation, connection: ClientConnection, error: SynodError): void {
    operation.attemptFailed(error);
    if (MEMBER_ERRORS.has(error.code)) this.#connector.abandon(connection);
    if (error.code === "SYNOD_ERR_SESSION_EXPIRED" && operation.session === this.#session) this.#session = null;
    if (operation.settled) return;
    if (error.code === "SYNOD_ERR_FORBIDDEN") return operation.deny(error);
    if (!mayRepeat(operation, error)) return operation.settle(error);
    const delayMs = backOffMs(BACK_OFF, operation.failures, this.#clock.random());
    operation.cancelRetry = this.#clock.schedule(delayMs, () => {
      this.#waiting.add(operation);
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

function defaultEndpoints(credentials: Credentials | undefined): string {
  return process.env["SYNOD_ENDPOINT"] || (endpointsIn(credentials ?? defaultCredentials()) ?? "");
}
