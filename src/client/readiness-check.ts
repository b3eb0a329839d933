import { SynodError } from "../base/errors/synod-error.ts";
import { type ClientConnection, PROBES_PER_PING } from "./connection.ts";

/**
 * Asks the member of one connection whether it is ready, at most once a second and only while requests go unserved.
 * Pings cannot tell: a member that is cut off from its peers still answers them. Slow responses cannot tell either,
 * because an overloaded member is slow too, and another member would be no faster.
 */
export class ReadinessCheck {
  readonly #connection: ClientConnection;
  readonly #onAnswer: (isReady: boolean) => void;
  #probesSinceQuestion = PROBES_PER_PING;
  #isAsking = false;
  #wasRefused = false;

  constructor(connection: ClientConnection, onAnswer: (isReady: boolean) => void) {
    this.#connection = connection;
    this.#onAnswer = onAnswer;
  }

  /** Call this when the member has refused a request because it is not serving. */
  refused(): void {
    this.#wasRefused = true;
  }

  /** Call this with each `ClientConnection.probe`. `isOverdue` says whether any request of the client is overdue. */
  probe(isOverdue: boolean): void {
    this.#probesSinceQuestion += 1;
    if (this.#isAsking || this.#probesSinceQuestion < PROBES_PER_PING || !(isOverdue || this.#wasRefused)) return;
    this.#probesSinceQuestion = 0;
    this.#wasRefused = false;
    this.#isAsking = true;
    this.#connection.status((status) => {
      this.#isAsking = false;
      if (!(status instanceof SynodError)) this.#onAnswer(status.health.ready);
    });
  }
}
