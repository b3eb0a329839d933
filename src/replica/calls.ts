import { errorForCode } from "../base/limit-errors.ts";
import { ByteWriter } from "../base/codec/byte-writer.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import type { Clock } from "../base/time/clock.ts";
import { writeSessionToken } from "../engine/state/commands.ts";
import type { ResultOf } from "../engine/state/replicated-state.ts";
import { COMMAND, type UserState } from "./adapter.ts";
import { resultOf } from "./apply.ts";
import type { Machine, Queries, QueryCalls } from "./machine.ts";
import {
  type WaitOptions,
  checkCall,
  checkExecute,
  checkQuery,
  type ExecuteOptions,
  type QueryOptions,
} from "./options.ts";
import { type Call, Retrier } from "./retrier.ts";
import { screened } from "./state/built-ins.ts";
import { encode } from "./state/encoding.ts";
import { copy } from "./state/plain-data.ts";
import { Session } from "../client/session.ts";
import { inCallSpan, type Tracer } from "../client/tracing.ts";

type Outcome = ResultOf<UserState> | SynodError;

/** The member in this process. Each method calls `done` exactly once. */
export interface OwnMember {
  submit(command: Uint8Array, done: (outcome: Outcome) => void): void;
  barrier(consistency: "linearizable" | "local", done: (error: SynodError | null) => void): void;
  readonly member: { readonly state: UserState } | null;
}

/** The most commands in flight. The session has room for their results even if all of them are rejections. */
const WINDOW = 256;
/**
 * Queries yield to the event loop after this long, or a burst would keep the member from answering its peers (rule 26,
 * bounded work).
 */
const QUERY_BUDGET_MS = 5;

/** Exactly-once commands and queries on one member. It knows no sockets, so `simulate` runs it too. */
export class Calls<Command = unknown, Result = unknown, Q = unknown> extends Retrier {
  readonly query: QueryCalls<Q>;
  readonly #machine: Machine;
  readonly #own: () => OwnMember;
  readonly #clock: Clock;
  readonly #tracer: Tracer | undefined;
  readonly #startCommand: Uint8Array;
  readonly #writer = new ByteWriter(16 * 1024);
  /** The commands that wait for a session or for room in its window, and the functions that send them. */
  readonly #waiting = new Map<Call, (session: Session) => void>();
  /** Queries that are ready to run, but wait because earlier ones have used up `QUERY_BUDGET_MS`. */
  readonly #due = new Map<Call, () => unknown>();
  #queriedMs = 0;
  #session: Session | null = null;
  #isOpening = false;
  #isSending = false;

  constructor(machine: Machine<unknown, Command, Result, Q>, own: () => OwnMember, clock: Clock, tracer?: Tracer) {
    super(clock);
    this.#machine = machine;
    this.#own = own;
    this.#clock = clock;
    this.#tracer = tracer;
    this.#startCommand = encode(machine.initial, "initial", (head) => head.u8(COMMAND.start).u32(machine.version ?? 1));
    this.query = this.queryWith({});
  }

  async ready(options: WaitOptions = {}, isReady?: () => boolean): Promise<void> {
    await this.#read({ timeoutMs: Infinity, ...checkCall(options, "options") }, () => {}, isReady);
  }

  queryWith(options: QueryOptions): QueryCalls<Q> {
    const checked = checkQuery(options, "options");
    const queries = (this.#machine.queries ?? {}) as Queries<unknown>;
    const calls = Object.entries(queries).map(([name, query]) => [
      name,
      async (...given: never[]) => {
        const parameters = copy(given, ["parameters"]);
        const look = (state: unknown): unknown => query.call(queries, state, ...screened(parameters));
        return await inCallSpan(this.#tracer, `query.${name}`, undefined, () => this.#read(checked, look));
      },
    ]);
    return Object.fromEntries(calls) as QueryCalls<Q>;
  }

  #read(options: QueryOptions, look: (state: unknown) => unknown, isReady = () => true): Promise<unknown> {
    return this.run(options, 0, (call) =>
      this.#own().barrier(options.consistency ?? "linearizable", (error) => {
        const state = this.#own().member?.state;
        if (error !== null) call.retry(error);
        else if (state?.started && isReady()) {
          this.#due.set(call, () => state.read(look));
          this.#answerDue();
        } else this.#start((error) => call.retry(error ?? new SynodError("SYNOD_ERR_STARTING")));
      }),
    );
  }

  #answerDue(): void {
    for (const [call, answer] of this.#due) {
      if (this.#queriedMs >= QUERY_BUDGET_MS) return;
      const startMs = this.#clock.nowMs();
      this.#due.delete(call);
      call.settle(answer);
      this.#queriedMs += this.#clock.nowMs() - startMs;
      if (this.#queriedMs >= QUERY_BUDGET_MS) this.#clock.schedule(0, () => ((this.#queriedMs = 0), this.#answerDue()));
    }
  }

  execute(command: Command, options?: ExecuteOptions): Promise<Result> {
    return inCallSpan(this.#tracer, "execute", undefined, () => this.#execute(command, options));
  }

  async #execute(command: Command, given?: ExecuteOptions): Promise<Result> {
    const options = given === undefined ? {} : checkExecute(given, "options");
    const [timeMs, seed] = [Math.floor(this.#clock.wallMs()), Math.floor(this.#clock.random() * 2 ** 53)];
    const body = encode(command, "command", (writer) => writer.u53(timeMs).u53(seed));
    let session: Session | undefined;
    let sequence = 0;
    const release = (): void => {
      session?.finish(sequence);
      this.#sendWaiting();
    };
    const send = (call: Call, current: Session): void => {
      const { mayHaveRun } = call;
      call.mayHaveRun = true;
      const writer = this.#writer.u8(options.shrinks ? COMMAND.shrink : COMMAND.execute);
      writeSessionToken(writer, current.tokenOf(sequence));
      this.#own().submit(writer.raw(body).take(), (outcome) => {
        if ("outcome" in outcome) return call.settle(() => resultOf(outcome.outcome));
        const error = errorOf(outcome);
        const hasExpired = error.code === "SYNOD_ERR_SESSION_EXPIRED";
        if (hasExpired && session === this.#session) this.forgetSession();
        call.mayHaveRun = mayHaveRun || (error.outcomeUnknown && !hasExpired);
        if (!call.mayHaveRun) release();
        call.retry(error);
      });
    };
    return await this.run(options, body.length, (call) => {
      // Resend a command that may have run only with its original session and sequence number, by which the cluster
      // recognizes the duplicate (rule 22, exactly once).
      if (call.mayHaveRun)
        return session === this.#session ? send(call, session) : call.fail(new SynodError("SYNOD_ERR_SESSION_EXPIRED"));
      call.onEnd = () => this.#waiting.delete(call) || release();
      this.#waiting.set(call, (current) => {
        // Check the signal again. If several calls share it, aborting an older call makes room for this one before this
        // call's own abort listener has run.
        if (options.signal?.aborted) return call.fail(options.signal.reason);
        session = current;
        sequence = session.take().sequence;
        send(call, session);
      });
      this.#sendWaiting();
    });
  }

  /** Drops the session, so that the next command opens a new one. */
  forgetSession(): void {
    this.#session = null;
  }

  #sendWaiting(): void {
    const session = this.#session;
    if (session === null) return this.#openSession();
    // Guard against reentry: the member can refuse a command synchronously, which calls this method again.
    if (this.#isSending) return;
    this.#isSending = true;
    for (const [call, send] of this.#waiting) {
      if (!session.hasRoom) break;
      this.#waiting.delete(call);
      send(session);
    }
    this.#isSending = false;
  }

  #openSession(): void {
    if (this.#isOpening || this.#waiting.size === 0) return;
    this.#isOpening = true;
    const opened = (outcome: Outcome): void => {
      this.#isOpening = false;
      if ("session" in outcome) {
        this.#session = new Session(outcome.session, WINDOW);
        return this.#sendWaiting();
      }
      const calls = [...this.#waiting.keys()];
      this.#waiting.clear();
      for (const call of calls) call.retry(errorOf(outcome));
    };
    this.#start((error) => (error ? opened(error) : this.#own().submit(Uint8Array.of(COMMAND.openSession), opened)));
  }

  /** Proposes the initial state, unless the log has one. The first proposal wins. */
  #start(done: (error: SynodError | null) => void): void {
    if (this.#own().member?.state.started) return done(null);
    this.#own().submit(this.#startCommand, (outcome) => done("outcome" in outcome ? null : errorOf(outcome)));
  }
}

function errorOf(outcome: Outcome): SynodError {
  if (outcome instanceof SynodError) return outcome;
  if (!("code" in outcome)) return new SynodError("SYNOD_ERR_INTERNAL");
  return errorForCode(outcome.code, outcome.limit);
}
