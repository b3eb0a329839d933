import { SynodError } from "../base/errors/synod-error.ts";
import { type Call, Code } from "../net/grpc/call.ts";
import { EtcdError, etcdError } from "./errors.ts";

/** How often to check whether the member has a leader. The timeout itself is `electionMs`. */
const CHECK_MS = 100;

interface Monitored {
  readonly hasLeader: boolean;
  readonly host: { replaying(): boolean };
  health(): { readonly ready: boolean };
}

/** Notices when a member has had no leader for longer than an election takes. */
export class LeaderMonitor {
  readonly #member: Monitored;
  readonly #electionMs: () => number;
  readonly #streams = new Set<Call>();
  readonly #timer: NodeJS.Timeout;
  readonly #firstElection = Promise.withResolvers<void>();
  /**
   * Consecutive checks that found no leader. Unlike elapsed time, the count does not grow while the process is paused.
   */
  #failedChecks = 0;
  #hadLeader = false;
  #wasReady = false;

  constructor(member: Monitored, electionMs: () => number) {
    this.#electionMs = electionMs;
    this.#member = member;
    this.#timer = setInterval(() => this.#check(), CHECK_MS).unref();
  }

  get isCutOff(): boolean {
    return this.#failedChecks > 0 && this.#failedChecks * CHECK_MS > this.#electionMs() && !this.#member.hasLeader;
  }

  /** Whether the member has never been ready since it started, but does not count as cut off from the leader yet. */
  get isStarting(): boolean {
    return !this.#wasReady && !this.isCutOff;
  }

  /** Resolves once the member has had a leader, has been cut off, or stops. */
  get firstElection(): Promise<void> {
    return this.#firstElection.promise;
  }

  /**
   * The error for a watch stream, or a call that requires a leader, when there is no leader. etcd's "no leader" makes
   * the Go client abandon its watches. So a call gets it only if it asked for it (`WithRequireLeader`), and only once
   * this member has had a leader, because etcd would not serve before that. Otherwise it gets a plain `UNAVAILABLE`.
   */
  errorFor(call: Call): EtcdError {
    if (this.#hadLeader && requiresLeader(call)) return etcdError("no leader");
    return new EtcdError(Code.unavailable, new SynodError("SYNOD_ERR_NO_LEADER").message);
  }

  /** Ends a stream with "no leader" once the member is cut off. `over` must abort when the stream ends. */
  guard(stream: Call, over: AbortSignal): void {
    this.#hadLeader ||= this.#member.hasLeader;
    this.#streams.add(stream);
    over.addEventListener("abort", () => this.#streams.delete(stream));
  }

  close(): void {
    clearInterval(this.#timer);
    this.#firstElection.resolve();
  }

  #check(): void {
    this.#wasReady ||= this.#member.health().ready;
    this.#hadLeader ||= this.#member.hasLeader;
    // Time spent replaying the WAL does not count, because a member looks for a leader only afterwards.
    this.#failedChecks = this.#member.hasLeader || this.#member.host.replaying() ? 0 : this.#failedChecks + 1;
    if (this.#hadLeader || this.isCutOff) this.#firstElection.resolve();
    if (!this.isCutOff) return;
    for (const stream of this.#streams) stream.end(Code.unavailable, this.errorFor(stream).message);
    this.#streams.clear();
  }
}

export function requiresLeader(call: Call): boolean {
  return call.metadata("hasleader") === "true";
}
