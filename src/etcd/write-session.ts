import type { Service, WriteOutcome } from "../api/service.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { ErrorCode } from "../base/errors/table.ts";
import { MAX_SESSION_WINDOW } from "../engine/state/deduplication/session-limits.ts";
import { type Command, encodeCommand, NO_RETRY, type RetryToken } from "../store/commands.ts";
import { DEFAULT_STATE_LIMITS } from "../store/limits.ts";
import { countOperations } from "../store/transactions/check.ts";

const WINDOW = DEFAULT_STATE_LIMITS.sessionWindow;
/**
 * The most steps that a session's unacknowledged transactions may have in total. It stays below `MAX_SESSION_WINDOW`,
 * at which the cluster would refuse the writes of all clients that share the session.
 */
const MAX_STEPS = MAX_SESSION_WINDOW - WINDOW;
/** The age at which the member replaces its session, long before the cluster could end it for being idle. */
const MAX_AGE_MS = DEFAULT_STATE_LIMITS.sessionIdleMs / 2;
/** These errors mean that the session has ended, or that someone else has used it. */
const BROKEN: ReadonlySet<ErrorCode> = new Set([
  "SYNOD_ERR_SESSION_EXPIRED",
  "SYNOD_ERR_OUTCOME_UNKNOWN",
  "SYNOD_ERR_IDEMPOTENCY_MISMATCH",
]);

/**
 * A session that the member keeps for etcd's clients, which have none. With it, the member can resend a write to the
 * next leader (rule 22, exactly once). etcd would report a timeout, and the client would not know the outcome.
 */
export class WriteSession {
  /** Marks the completed writes above `#acknowledged`, by sequence number modulo the window. */
  readonly #completed = new Uint8Array(WINDOW);
  /** The step count of each unacknowledged write, by sequence number modulo `WINDOW`. `#allSteps` is their sum. */
  readonly #steps = new Uint32Array(WINDOW);
  #allSteps = 0;
  readonly #timer = setTimeout(() => this.#retire(), MAX_AGE_MS).unref();
  #id: number | null = null;
  #sequence = 0;
  #acknowledged = 0;
  #retired = false;

  constructor(service: Service) {
    service.write(encodeCommand({ type: "openSession" }), (outcome) => {
      if (outcome instanceof SynodError || outcome.type !== "sessionOpened") this.#retire();
      else this.#id = outcome.session;
    });
  }

  /** Whether new writes need another session. */
  get retired(): boolean {
    return this.#retired;
  }

  /**
   * Returns the retry token that deduplicates one write. While the session is opening, or has too many unacknowledged
   * writes, it returns `NO_RETRY`, and the write gets only one attempt.
   */
  begin(command: Command): RetryToken {
    if (this.#id === null || this.#sequence - this.#acknowledged >= WINDOW) return NO_RETRY;
    const steps = command.type === "transaction" ? countOperations(command.transaction) : 0;
    if (this.#allSteps + steps > MAX_STEPS) return NO_RETRY;
    this.#sequence += 1;
    this.#steps[this.#sequence % WINDOW] = steps;
    this.#allSteps += steps;
    return { kind: "session", session: this.#id, sequence: this.#sequence, acknowledged: this.#acknowledged };
  }

  /** Marks a write as completed, so that later writes acknowledge its result. Call it once for each `begin`. */
  end(token: RetryToken, outcome: WriteOutcome): void {
    if (token.kind !== "session") return;
    if ("type" in outcome && outcome.type === "refused" && BROKEN.has(outcome.code)) this.#retire();
    this.#completed[token.sequence % WINDOW] = 1;
    while (this.#completed[(this.#acknowledged + 1) % WINDOW] === 1) {
      this.#acknowledged += 1;
      this.#completed[this.#acknowledged % WINDOW] = 0;
      this.#allSteps -= this.#steps[this.#acknowledged % WINDOW] as number;
    }
  }

  #retire(): void {
    clearTimeout(this.#timer);
    this.#retired = true;
  }
}
