import type { Call } from "../grpc/call.ts";
import { etcdError } from "./errors.ts";

/** How often to look for a leader. It is only the resolution of `electionMs`. */
const CHECK_MS = 100;

/** Notices when a member has had no leader for longer than an election takes. */
export class LeaderMonitor {
  readonly #member: { readonly hasLeader: boolean };
  readonly #electionMs: () => number;
  readonly #streams = new Set<Call>();
  readonly #timer: NodeJS.Timeout;
  /** Counts checks instead of time, so that a pause of this process does not count. */
  #failedChecks = 0;

  constructor(member: { readonly hasLeader: boolean }, electionMs: () => number) {
    this.#electionMs = electionMs;
    this.#member = member;
    this.#timer = setInterval(() => this.#check(), CHECK_MS).unref();
  }

  get isCutOff(): boolean {
    return this.#failedChecks > 0 && this.#failedChecks * CHECK_MS > this.#electionMs() && !this.#member.hasLeader;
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
