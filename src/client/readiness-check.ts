import { SynodError } from "../base/errors/synod-error.ts";
import { type ClientConnection, PROBES_PER_PING } from "./connection.ts";

/**
 * Asks the member of one connection whether it is ready, at most once a second and only while that is in doubt. Pings
 * cannot tell: a member that is cut off from its peers still answers them. Slow responses cannot tell either, because
 * an overloaded member is slow too, and another member would be no faster.
 */
export class ReadinessCheck {
  readonly #connection: ClientConnection;
  readonly #onAnswer: (isReady: boolean) => void;
  #probesSinceQuestion = PROBES_PER_PING;
  #isAsking = false;

  constructor(connection: ClientConnection, onAnswer: (isReady: boolean) => void) {
    this.#connection = connection;
    this.#onAnswer = onAnswer;
  }

  /** Call this with each `ClientConnection.probe`. `isInDoubt` says whether there is a reason to ask. */
  probe(isInDoubt: boolean): void {
    this.#probesSinceQuestion += 1;
    if (this.#isAsking || this.#probesSinceQuestion < PROBES_PER_PING || !isInDoubt) return;
    this.#probesSinceQuestion = 0;
    this.#isAsking = true;
    this.#connection.status((status) => {
      this.#isAsking = false;
      if (!(status instanceof SynodError)) this.#onAnswer(status.health.ready);
    });
  }
}
