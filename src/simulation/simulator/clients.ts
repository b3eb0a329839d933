import { utf8 } from "../../base/codec/utf8.ts";
import { ERRORS } from "../../base/errors/table.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import { LastSeen } from "../linearizability/last-seen.ts";
import type { Operation, Outcome, Request } from "../linearizability/operation.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import { Violation } from "../scenario/violation.ts";
import { encodeCommand, NO_RETRY, type RetryToken } from "../../store/commands.ts";
import { keyFromText } from "../../store/key.ts";
import type { Result } from "../../store/results.ts";
import type { QueryResult } from "../../store/queries.ts";
import { startContender } from "./coordination/contender.ts";
import { Coordinator } from "./coordination/coordinator.ts";
import { Journal } from "./coordination/journal.ts";
import { startLockHolder } from "./coordination/lock-holder.ts";
import { Tenant } from "./coordination/tenant.ts";
import { Watcher, type WatcherDeps } from "./coordination/watcher.ts";
import type { Plan } from "./plan.ts";
import { SessionWriter } from "./session-writer.ts";
import type { World } from "./world.ts";
import type { StoreComputer } from "./store-program.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";

export interface ClientOptions {
  readonly world: World;
  /** Computers that clients currently know. */
  readonly computers: () => readonly StoreComputer[];
  /** A prefix for keys and idempotency keys, so that they differ from those that a restored cluster already has. */
  readonly prefix?: string;
  readonly plan: Pick<Plan, "clients" | "keys" | "pauseMs" | "sessionPauseMs" | "timeoutMs"> &
    Partial<Pick<Plan, "longValueBytes">>;
}

const NS_PER_MS = 1_000_000;
const RETRY_MS = 50;
const NOTICE_MS = 50;
const PROBE_MS = 500;
const MAX_BURST = 30;
/** The suffix of a value that is padded with zeros when it is sent. The recorded history omits the padding. */
const LONG = "~";
const NO_RESULT = { unreachable: null, noAnswer: null } as const;
const decoder = new TextDecoder();

/**
 * Clients that read, write, delete, and compare-and-set a few shared keys through any member, and record every
 * response. Some writes carry an idempotency key: the client retries those through other members until it knows the
 * outcome.
 */
export class Clients {
  readonly operations: Operation[] = [];
  readonly journal = new Journal();
  readonly #options: ClientOptions;
  readonly #world: World;
  readonly #random: SeededRandom;
  /**
   * The revisions that each client saw last, so that its conditional writes and deletes have a chance of succeeding.
   */
  readonly #lastSeen: readonly LastSeen[];
  #stopped = false;
  /** No client starts an operation before this time. */
  #pausedUntilMs = 0;
  #open = 0;
  readonly #unanswered = new Set<{ readonly computer: StoreComputer; readonly boot: number }>();
  #acknowledged = 0;
  #newestAcknowledgedMs = -1;
  #values = 0;
  #tokens = 0;
  /** Number of clients created for a single write each. */
  #oneTimeClients = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#world = options.world;
    this.#random = options.world.random.fork();
    this.#lastSeen = Array.from({ length: options.plan.clients }, () => new LastSeen());
  }

  /** Operations without an outcome so far. */
  get open(): number {
    return this.#open + this.journal.openTurns;
  }

  /**
   * Requests that running members accepted and have not answered. Clients may give up on a request, members may not
   * (rule 22, exactly once).
   */
  get unanswered(): number {
    for (const asked of this.#unanswered) if (asked.computer.boot !== asked.boot) this.#unanswered.delete(asked);
    return this.#unanswered.size;
  }

  /** Number of successful writes. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /**
   * Start time of the newest acknowledged write that makes the state grow. Deletes do not count: they succeed even when
   * the disk is full.
   */
  get newestAcknowledgedMs(): number {
    return this.#newestAcknowledgedMs;
  }

  start(): void {
    for (let client = 1; client <= this.#options.plan.clients; client++) this.#scheduleOperation(client);
  }

  /** Starts this many additional clients that write under sessions. */
  startSessions(count: number, random: SeededRandom): void {
    const deps = {
      ...this.#depsFor(random),
      meanPauseMs: this.#options.plan.sessionPauseMs,
      write: (retry: RetryToken, done: () => void) =>
        this.#writeOnce(random.pick(this.#options.computers()), retry, done),
    };
    for (; count > 0; count--) new SessionWriter(deps);
  }

  /** Starts this many additional clients that have a principal, and change etcd's users. */
  startTenants(count: number, random: SeededRandom): void {
    for (; count > 0; count--) new Tenant(this.#depsFor(random), count);
  }

  /** Starts this many additional clients that use transactions, leases and a lock. */
  startCoordinators(count: number, random: SeededRandom): void {
    const deps = this.#depsFor(random);
    for (; count > 0; count--) {
      new Coordinator(deps, count);
      startLockHolder(deps, count);
      new Watcher(deps, this.journal.watched);
    }
  }

  /** Starts this many additional clients that wait on members for locks. Their lease ids lie above all others. */
  startContenders(count: number, random: SeededRandom): void {
    for (; count > 0; count--) startContender(this.#depsFor(random), BigInt(count) * (2n ** 32n + 1n));
  }

  #depsFor(random: SeededRandom): WatcherDeps {
    const someComputer = (): StoreComputer => random.pick(this.#options.computers());
    return {
      random,
      journal: this.journal,
      nowMs: () => this.#world.nowMs,
      stopped: () => this.#stopped,
      after: (ms, task) => this.#whenActive(ms, task),
      send: (command, done) =>
        this.#ask<Result | SynodError | null>(someComputer(), NO_RESULT, done, (member, answer) =>
          member.writes.submit(command, answer),
        ),
      read: (query, done) =>
        this.#ask<QueryResult | null>(someComputer(), NO_RESULT, done, (member, answer) =>
          member.read((error) => answer(error === null ? member.state.answer(query) : null)),
        ),
      watch: (...args) => this.#watch(someComputer(), ...args),
      fail: (violation) => this.#world.fail(violation),
    };
  }

  #watch(
    computer: StoreComputer,
    request: WatchRequest,
    reader: WatchReader,
    begun: (watch: Watch) => void,
    lost: () => void,
  ): void {
    const { member, boot } = computer;
    if (member === null) return this.#world.after(NOTICE_MS, lost);
    computer.whenEnded(lost);
    computer.whenAwake(boot, () => {
      try {
        const watch = member.watch(request, reader);
        // Defer the watch's `resume` while the member's process is paused, and drop it if the process has ended.
        begun({ ...watch, resume: () => computer.whenAwake(boot, () => watch.resume()) });
      } catch (error) {
        if (!(error instanceof SynodError)) throw error;
        reader.ended(error);
      }
    });
  }

  /** No client starts another operation. */
  stop(): void {
    this.#stopped = true;
  }

  /** No client starts an operation for this long. Outstanding ones continue. */
  pauseFor(ms: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#world.nowMs + ms);
  }

  get paused(): boolean {
    return this.#world.nowMs < this.#pausedUntilMs;
  }

  /** Runs `task` after `ms`, or at the end of the client pause if one is in effect at that point. */
  #whenActive(ms: number, task: () => void): void {
    this.#world.after(ms, () => {
      if (this.paused) this.#whenActive(this.#pausedUntilMs - this.#world.nowMs, task);
      else task();
    });
  }

  /** Sends many concurrent writes to one member, each from a separate client. */
  burst(computer: StoreComputer): void {
    if (this.#stopped || this.paused) return;
    for (let left = this.#random.integer(1, MAX_BURST); left > 0; left--) this.#writeOnce(computer);
  }

  /**
   * Starts sending one write to each computer at regular intervals, so that progress does not depend on which computers
   * the other clients are waiting for.
   */
  probe(): void {
    if (this.#stopped) return;
    for (const computer of this.#options.computers()) this.#writeOnce(computer);
    this.#whenActive(PROBE_MS, () => this.probe());
  }

  #writeOnce(computer: StoreComputer, retry: RetryToken = NO_RETRY, done: () => void = () => {}): void {
    const client = this.#options.plan.clients + ++this.#oneTimeClients;
    this.#run(client, { op: "write", key: this.#drawKey(), value: this.#drawValue(client) }, retry, computer, done);
  }

  #scheduleOperation(client: number): void {
    this.#whenActive(this.#random.exponential(this.#options.plan.pauseMs), () => {
      if (!this.#stopped) this.#operate(client);
    });
  }

  #operate(client: number): void {
    const request = this.#request(client, this.#drawKey());
    const retry: RetryToken =
      request.op !== "read" && this.#random.chance(0.3)
        ? { kind: "key", key: `${this.#options.prefix ?? ""}${client}-${++this.#tokens}` }
        : NO_RETRY;
    this.#run(client, request, retry, this.#random.pick(this.#options.computers()), () =>
      this.#scheduleOperation(client),
    );
  }

  #run(client: number, request: Request, retry: RetryToken, first: StoreComputer, done: () => void): void {
    const invokeNs = this.#nowNs();
    const begunMs = this.#world.nowMs;
    this.#open += 1;
    this.#attempt(request, retry, first, false, (outcome, computer) => {
      this.#open -= 1;
      if (request.op !== "read" && outcome.outcome === "ok") {
        this.#acknowledged += 1;
        if ("value" in request) this.#newestAcknowledgedMs = Math.max(this.#newestAcknowledgedMs, begunMs);
      }
      const operation: Operation = Object.assign(request, outcome, {
        client,
        member: String(computer),
        invokeNs,
        returnNs: this.#nowNs(),
      });
      this.operations.push(operation);
      this.#lastSeen[client - 1]?.learn(operation);
      if (retry.kind === "key" && outcome.outcome === "ok" && this.#random.chance(0.1)) this.#reuseKey(retry);
      done();
    });
  }

  /**
   * Simulates a client that mistakenly reuses the idempotency key of an executed write. The second write must never
   * execute (rule 22, exactly once).
   */
  #reuseKey(retry: RetryToken): void {
    const client = this.#options.plan.clients + ++this.#oneTimeClients;
    const invokeNs = this.#nowNs();
    const request: Request = { op: "write", key: this.#drawKey(), value: this.#drawValue(client) };
    this.#open += 1;
    const computer = this.#random.pick(this.#options.computers());
    this.#send(computer, request, retry, (outcome) => {
      this.#open -= 1;
      if (outcome.outcome === "ok")
        return this.#world.fail(
          new Violation("a write executed although its idempotency key belongs to another write"),
        );
      this.operations.push(
        Object.assign(request, {
          outcome: "fail" as const,
          code: outcome.code,
          client,
          member: String(computer.number),
          invokeNs,
          returnNs: this.#nowNs(),
        }),
      );
    });
  }

  #drawKey(): string {
    return `${this.#options.prefix ?? ""}k${this.#random.below(this.#options.plan.keys)}`;
  }

  #drawValue(client: number): string {
    const value = `v${client}.${++this.#values}`;
    return this.#random.chance(0.1) ? value + LONG : value;
  }

  #request(client: number, key: string): Request {
    const draw = this.#random.next();
    if (draw < 0.4) return { op: "read", key };
    const prevRevision = (this.#lastSeen[client - 1] as LastSeen).of(key);
    if (draw < 0.5) return draw < 0.45 && prevRevision > 0 ? { op: "cad", key, prevRevision } : { op: "delete", key };
    const value = this.#drawValue(client);
    return draw < 0.75 ? { op: "write", key, value } : { op: "cas", key, value, prevRevision };
  }

  /** Sends a request. With a retry token, repeats it until the outcome is known or can no longer be determined. */
  #attempt(
    request: Request,
    retry: RetryToken,
    computer: StoreComputer,
    maybeExecuted: boolean,
    done: (outcome: Outcome, computer: number) => void,
  ): void {
    this.#send(computer, request, retry, (outcome) => {
      const unknown = outcome.outcome === "unknown" || (outcome.outcome === "fail" && maybeExecuted);
      const final = outcome.outcome === "unknown" && outcome.code === "SYNOD_ERR_SESSION_EXPIRED";
      if (!unknown || final || retry.kind === "none" || this.#stopped) {
        return done(
          unknown && outcome.outcome === "fail" ? { ...outcome, outcome: "unknown" } : outcome,
          computer.number,
        );
      }
      this.#world.after(RETRY_MS * this.#random.next(), () => {
        this.#attempt(request, retry, this.#random.pick(this.#options.computers()), true, done);
      });
    });
  }

  #send(computer: StoreComputer, request: Request, retry: RetryToken, done: (outcome: Outcome) => void): void {
    const unreachable: Outcome = { outcome: "fail", code: "SYNOD_ERR_UNREACHABLE" };
    const noAnswer: Outcome = { outcome: request.op === "read" ? "fail" : "unknown", code: "SYNOD_ERR_UNREACHABLE" };
    this.#ask(computer, { unreachable, noAnswer }, done, (member, answer) => {
      if (request.op === "read") {
        const key = keyFromText(request.key);
        member.read((error) =>
          answer(error === null ? readOutcome(member.state.get(key)) : { outcome: "fail", code: error.code }),
        );
      } else
        member.writes.submit(commandOf(request, retry, this.#options.plan.longValueBytes), (outcome) =>
          answer(writeOutcome(outcome)),
        );
    });
  }

  /**
   * Sends one request to a computer's member. The outcome is `unreachable` if no process runs there, and `noAnswer` if
   * the process ends or the client times out.
   */
  #ask<T>(
    computer: StoreComputer,
    { unreachable, noAnswer }: { readonly unreachable: T; readonly noAnswer: T },
    done: (outcome: T) => void,
    ask: (member: StoreMember, answer: (outcome: T) => void) => void,
  ): void {
    const { member, boot } = computer;
    if (member === null) return void this.#world.after(NOTICE_MS, () => done(unreachable));
    const asked = { computer, boot };
    this.#unanswered.add(asked);
    computer.request(this.#options.plan.timeoutMs, noAnswer, done, (answer) =>
      ask(member, (outcome) => {
        this.#unanswered.delete(asked);
        answer(outcome);
      }),
    );
  }

  #nowNs(): number {
    return Math.round(this.#world.nowMs * NS_PER_MS);
  }
}

function commandOf(request: Exclude<Request, { op: "read" }>, retry: RetryToken, longValueBytes = 300): Uint8Array {
  const key = keyFromText(request.key);
  const prevRevision = "prevRevision" in request ? request.prevRevision : null;
  if (!("value" in request)) return encodeCommand({ type: "delete", key, prevRevision, retry });
  const text = utf8(request.value);
  const value = new Uint8Array(Math.max(text.length, request.value.endsWith(LONG) ? longValueBytes : 0));
  value.set(text);
  return encodeCommand({ type: "put", key, value, prevRevision, retry });
}

function readOutcome(record: { readonly value: Uint8Array; readonly modRevision: number } | null): Outcome {
  if (record === null) return { outcome: "ok", result: { is: "absent" } };
  const end = record.value.indexOf(0);
  const value = decoder.decode(end === -1 ? record.value : record.value.subarray(0, end));
  return { outcome: "ok", result: { is: "value", value, revision: record.modRevision } };
}

function writeOutcome(outcome: Result | SynodError): Outcome {
  if (outcome instanceof SynodError)
    return { outcome: ERRORS[outcome.code].outcomeUnknown ? "unknown" : "fail", code: outcome.code };
  switch (outcome.type) {
    case "written":
      return { outcome: "ok", result: { is: "written", revision: outcome.revision } };
    case "deleted":
      return {
        outcome: "ok",
        result: outcome.deleted === 1 ? { is: "written", revision: outcome.revision } : { is: "absent" },
      };
    case "refused":
      if (outcome.code === "SYNOD_ERR_PRECONDITION") return { outcome: "ok", result: { is: "refused" } };
      return { outcome: ERRORS[outcome.code].outcomeUnknown ? "unknown" : "fail", code: outcome.code };
    default:
      throw new Violation(`a write got the result of another request: ${outcome.type}`);
  }
}
