import type { Call } from "../grpc/call.ts";
import { etcdError } from "./errors.ts";

/** An ordinary election is over within this many election timeouts. */
const PATIENCE_TIMEOUTS = 2;
const CHECKS_PER_TIMEOUT = 4;

/** Notices when a member has had no leader for longer than an election takes. */
export class LeaderMonitor {
  readonly #member: { readonly hasLeader: boolean };
  readonly #streams = new Set<Call>();
  readonly #timer: NodeJS.Timeout;
  /** Counts checks instead of time, so that a pause of this process does not count. */
  #failedChecks = 0;

  constructor(member: { readonly hasLeader: boolean }, electionTimeoutMs: number) {
    this.#member = member;
    this.#timer = setInterval(() => this.#check(), electionTimeoutMs / CHECKS_PER_TIMEOUT).unref();
  }

  get isCutOff(): boolean {
    return this.#failedChecks > PATIENCE_TIMEOUTS * CHECKS_PER_TIMEOUT && !this.#member.hasLeader;
  }

  /** Ends a stream with "no leader" once the member is cut off. `over` must abort when the stream ends. */
  guard(stream: Call, over: AbortSignal): void {
    this.#streams.add(stream);
    over.addEventListener("abort", () => this.#streams.delete(stream));
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #check(): void {
    this.#failedChecks = this.#member.hasLeader ? 0 : this.#failedChecks + 1;
    if (!this.isCutOff) return;
    const { code, message } = etcdError("no leader");
    for (const stream of this.#streams) stream.end(code, message);
    this.#streams.clear();
  }
}
