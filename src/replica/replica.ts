import { fromErrorBody, toErrorBody } from "../base/errors/error-body.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { aFunction, oneOf } from "../base/input/checks.ts";
import { requireMemberPlatform } from "../base/system/platform.ts";
import { soon, systemClock } from "../base/system/system-clock.ts";
import { type MemberOptions, readOptions } from "./embedded/options.ts";
import type { Member } from "../engine/member/member.ts";
import { keepRunning, type Reopening } from "../server/process/restart-loop.ts";
import { type RunningMember, startMember } from "../server/process/start.ts";
import { MemberService } from "../server/service/member-service.ts";
import { adapt, type UserState } from "./adapter.ts";
import { Calls } from "./calls.ts";
import { checkMachine, type Machine, type QueryCalls } from "./machine.ts";
import type { ExecuteOptions, QueryOptions, WaitOptions } from "./options.ts";
import { failureOf } from "./snapshots.ts";

/** The events of a replica, and what their listeners get. */
export interface ReplicaEvents {
  /** This member's state may have changed. One event can stand for many commands, or for a snapshot. */
  change: void;
  /** The new value of `leader`. */
  leader: string | null;
  /** Trouble that fails no call, such as a listener that throws. Without a listener, it is a process warning. */
  warning: SynodError;
}

/**
 * Runs a member for `machine` in this thread. Resolves once it listens, which can be before its peers have started.
 *
 * @example
 *   const { NAME = "", PEERS = "", KEY = "" } = process.env;
 *   const replica = await startReplica(counter, { name: NAME, data: "data", peers: PEERS, key: KEY });
 *   await replica.ready();
 *
 * @throws `SYNOD_ERR_BAD_REQUEST` if an option is wrong, the port is taken, or this platform cannot run a member.
 * @throws `SYNOD_ERR_DIRECTORY_LOCKED` if another member uses the data directory.
 */
export async function startReplica<State, Command, Result, Q>(
  machine: Machine<State, Command, Result, Q>,
  options: MemberOptions,
): Promise<Replica<Command, Result, Q>> {
  requireMemberPlatform("startReplica");
  checkMachine(machine, "machine");
  return new Replica(machine, options).start();
}

/** A member that replicates your machine. It keeps the process alive until it is closed. */
export class Replica<Command = unknown, Result = unknown, Q = unknown> implements AsyncDisposable {
  /**
   * The machine's queries. Each is linearizable, and returns a copy. It throws what the query throws.
   *
   * @throws `SYNOD_ERR_TIMEOUT` or another `retryable` error, if the cluster does not serve within `timeoutMs`.
   * @throws `SYNOD_ERR_CLOSED` if the replica is closed.
   */
  readonly query: QueryCalls<Q>;
  readonly #machine: Machine;
  readonly #options: ReturnType<typeof readOptions>;
  readonly #calls: Calls<Command, Result, Q>;
  readonly #listeners = { change: new Set<Function>(), leader: new Set<Function>(), warning: new Set<Function>() };
  readonly #failed = Promise.withResolvers<SynodError>();
  readonly #closing = new AbortController();
  #running!: RunningMember<MemberService<Member<UserState>>>;
  #stopped!: Promise<void>;
  #hasChanged = false;
  #leader: string | null = null;

  /** @internal */
  constructor(machine: Machine<unknown, Command, Result, Q>, options: MemberOptions) {
    this.#machine = machine;
    this.#options = readOptions(options);
    this.#calls = new Calls(machine, () => this.#running.service, systemClock, options.tracer);
    this.query = this.#calls.query;
    void this.failed.then((error) => this.#warn(error));
  }

  /**
   * Resolves if the member serves no more: it is fenced, its state stays wrong, or it was removed. It never rejects.
   */
  get failed(): Promise<SynodError> {
    return this.#failed.promise;
  }

  /**
   * The name of the leader, as far as this member knows. It is no lock: two members can both believe that they lead.
   */
  get leader(): string | null {
    return this.#leader;
  }

  /** The cluster's version, as far as this member knows. */
  get version(): number {
    return this.#running.service.status().stateVersion;
  }

  /**
   * Resolves once the cluster serves, and this member has caught up and votes. By default it waits without a limit.
   *
   * @throws `SYNOD_ERR_FENCED` if the member has stopped serving, for example because a changed `apply` replays its WAL
   *   to another state.
   * @throws `SYNOD_ERR_TIMEOUT` or another `retryable` error, if the cluster does not serve within `timeoutMs`.
   * @throws `SYNOD_ERR_CLOSED` if the replica is closed.
   */
  ready(options?: WaitOptions): Promise<void> {
    return this.#calls.ready(options, () => this.#running.service.status().role !== "learner");
  }

  /**
   * Applies a command exactly once, also if the leader changes. Resolves with its result, once a quorum has the command
   * on disk. After any error but an unknown outcome, the command never applies.
   *
   * @example
   *   const count = await replica.execute(1, { timeoutMs: 5_000 });
   *
   * @throws `SYNOD_ERR_REJECTED` if `apply` throws, or leaves a state that is not a tree of plain data. The old state
   *   stays.
   * @throws `SYNOD_ERR_OUTCOME_UNKNOWN` if the timeout, the signal or `close` ends the wait. The command applies once
   *   or never.
   * @throws `SYNOD_ERR_BAD_DATA` if the command is not plain data, or is too large.
   * @throws `SYNOD_ERR_NO_SPACE` if memory or disks are full. A command with `shrinks` still passes.
   */
  execute(command: Command, options?: ExecuteOptions): Promise<Result> {
    return this.#calls.execute(command, options);
  }

  /** Like `query`, with options and with the same errors. A `local` query can miss recent commands. */
  queryWith(options: QueryOptions): QueryCalls<Q> {
    return this.#calls.queryWith(options);
  }

  /** Adds a listener. Returns a function that removes it. */
  on<Name extends keyof ReplicaEvents>(name: Name, listener: (event: ReplicaEvents[Name]) => unknown): () => void {
    const listeners = this.#listeners[oneOf("change", "leader", "warning")(name, "name")];
    listeners.add(aFunction(listener, "listener"));
    return () => void listeners.delete(listener);
  }

  /**
   * Refuses new calls, hands leadership over, waits briefly for open calls, saves the state, and stops. A failed
   * snapshot never rejects the call: the next start then replays the WAL.
   */
  close(): Promise<void> {
    this.#calls.refuse(closed());
    this.#closing.abort();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  async start(): Promise<this> {
    this.#stopped = keepRunning(await this.#startMember({}), {
      closing: this.#closing.signal,
      start: (again) => this.#startMember(again),
      stopped: (cause) => {
        this.#setLeader(null);
        // Drop the session after a reset. The member may join another cluster, where that id belongs to somebody else.
        if (cause === "reset") this.#calls.forgetSession();
      },
      warn: (error) => this.#warn(fromErrorBody(toErrorBody(error))),
    }).then(() => this.#calls.close(closed()));
    return this;
  }

  async #startMember(again: Reopening): Promise<RunningMember<MemberService>> {
    const options = {
      ...this.#options,
      ...again,
      sharesThread: true,
      logOutput: { fd: 2 },
      onVoteLost: this.#failed.resolve,
      onDiverged: (error: SynodError, staysOut: boolean) => (staysOut ? this.#stayOut(error) : this.#warn(error)),
    };
    const machine = adapt(this.#machine, { changed: () => this.#changed(), warning: (error) => this.#warn(error) });
    this.#running = await startMember(options, machine, (parts) => new MemberService<Member<UserState>>(parts));
    const { service } = this.#running;
    const follow = (): void => this.#setLeader(service.leaderNews().leader);
    service.events(follow);
    follow();
    return this.#running;
  }

  #stayOut(error: SynodError): void {
    this.#listeners.change.clear();
    this.#calls.close(error);
    this.#failed.resolve(error);
  }

  #setLeader(leader: string | null): void {
    if (leader !== this.#leader) this.#emit("leader", (this.#leader = leader));
  }

  #changed(): void {
    if (this.#hasChanged) return;
    this.#hasChanged = true;
    soon(() => {
      this.#hasChanged = false;
      if (!this.#closing.signal.aborted) this.#emit("change");
    });
  }

  #warn(error: SynodError): void {
    if (this.#listeners.warning.size > 0) this.#emit("warning", error);
    else process.emitWarning(error);
  }

  /**
   * Calls the listeners and turns their errors into warnings. All members see the same change, so a listener that
   * throws would otherwise end all their processes.
   */
  #emit(name: keyof ReplicaEvents, event?: unknown): void {
    const report = (cause: unknown): void => {
      if (this.#closing.signal.aborted && cause instanceof SynodError && cause.code === "SYNOD_ERR_CLOSED") return;
      const error = failureOf(`A listener for "${name}"`, cause, "The replica goes on.");
      if (name === "warning") process.emitWarning(error);
      else this.#warn(error);
    };
    for (const listener of this.#listeners[name])
      Promise.resolve()
        .then(() => listener(event))
        .catch(report);
  }
}

function closed(): SynodError {
  return new SynodError("SYNOD_ERR_CLOSED", "The replica is closed. Nothing was changed.");
}
