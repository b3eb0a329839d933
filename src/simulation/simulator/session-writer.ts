import { SynodError } from "../../base/errors/synod-error.ts";
import { encodeCommand, type RetryToken } from "../../store/commands.ts";
import type { ClientDeps } from "./client-deps.ts";

export interface SessionWriterDeps extends Pick<ClientDeps, "random" | "stopped" | "after" | "send"> {
  /** Mean pause between two writes. */
  readonly meanPauseMs: number;
  /** Starts a write through some member. It is retried with the same token until its outcome is known. */
  write(retry: RetryToken, done: () => void): void;
}

const REOPEN_MS = 200;
/** The maximum number of concurrent writes. They go to different members, so sequence numbers arrive in any order. */
const MAX_OPEN = 4;
/** Maximum number of writes per session. */
const MAX_WRITES = 40;

/**
 * A client that writes under a session. It has several writes outstanding, each with its own sequence number, and
 * reports the sequence number up to which it has received all results. It closes each session eventually, mostly while
 * writes are still being retried (rule 22, exactly once).
 */
export class SessionWriter {
  readonly #deps: SessionWriterDeps;
  #session = 0;
  #sequence = 0;
  #writesLeft = 0;
  /** Sequence numbers without a result, ascending. */
  #open = new Set<number>();

  constructor(deps: SessionWriterDeps) {
    this.#deps = deps;
    this.#openSession();
  }

  #openSession(): void {
    const { random, stopped, send, after } = this.#deps;
    if (stopped()) return;
    send(encodeCommand({ type: "openSession" }), (outcome) => {
      if (outcome === null || outcome instanceof SynodError || outcome.type !== "sessionOpened") {
        return after(REOPEN_MS * random.next(), () => this.#openSession());
      }
      this.#session = outcome.session;
      this.#sequence = 0;
      this.#open = new Set();
      this.#writesLeft = random.integer(1, MAX_WRITES);
      this.#pause();
    });
  }

  #pause(): void {
    const { random, meanPauseMs, after } = this.#deps;
    after(random.exponential(meanPauseMs), () => this.#continue());
  }

  #continue(): void {
    if (this.#deps.stopped()) return;
    if (this.#writesLeft === 0) return this.#close();
    if (this.#open.size < MAX_OPEN) this.#write();
    this.#pause();
  }

  #write(): void {
    const open = this.#open;
    const sequence = ++this.#sequence;
    const [firstOpen = sequence] = open;
    open.add(sequence);
    this.#writesLeft -= 1;
    this.#deps.write({ kind: "session", session: this.#session, sequence, acknowledged: firstOpen - 1 }, () =>
      open.delete(sequence),
    );
  }

  #close(): void {
    this.#deps.send(encodeCommand({ type: "closeSession", session: this.#session }), () => {});
    this.#openSession();
  }
}
