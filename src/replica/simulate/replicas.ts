import { SynodError } from "../../base/errors/synod-error.ts";
import type { Clock } from "../../base/time/clock.ts";
import { Member } from "../../engine/member/member.ts";
import type { MemberParts } from "../../engine/member/member-parts.ts";
import type { StateMachine } from "../../engine/state-machine.ts";
import { screened } from "../state/built-ins.ts";
import type { SeededRandom } from "../../simulation/scenario/seeded-random.ts";
import { Violation } from "../../simulation/scenario/violation.ts";
import type { Computer, Program } from "../../simulation/simulator/computer.ts";
import type { World } from "../../simulation/simulator/world.ts";
import { adapt, type UserState } from "../adapter.ts";
import { Calls, type OwnMember } from "../calls.ts";
import type { ApplyContext, Machine, Queries } from "../machine.ts";
import { isSame, show } from "./difference.ts";
import type { Evaluation } from "./evaluation.ts";
import type { Model, Sent } from "./model.ts";

export type UserComputer = Computer<Member<UserState>>;

/** A command as the simulation logs it: with an index that identifies its `Sent` record. */
type Numbered = readonly [index: number, command: unknown];
type NumberedCalls = Calls<Numbered, unknown, typeof QUERIES>;

const QUERIES = { state: (state: unknown) => state };
const FIRST_WALL_MS = Date.UTC(2030, 0);
/** The wall clocks of members differ by up to this much. */
const SKEW_MS = 200;
/** The timeout of a simulated call. It outlasts most faults, but frees a client whose member stays cut off. */
const TIMEOUT = { timeoutMs: 4_000 };

/** Runs the user's machine and a replica's calls in each simulated process, and checks them against the `Model`. */
export class Replicas implements Program<Member<UserState>> {
  /** The calls without an outcome so far. */
  open = 0;
  answeredQueries = 0;
  /** The errors that come from a fault, or from an `apply` that threw. */
  readonly expectedErrors = new WeakSet<object>();
  readonly machine: Machine;
  readonly model: Model;
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #sent: Sent[] = [];
  /** The commands whose callers were told that they did not run. */
  readonly #refused: Sent[] = [];
  readonly #calls = new WeakMap<Member, NumberedCalls>();
  /** The newest position that any client has seen. No later query may see less. */
  #seen = 0;

  constructor(machine: Machine, model: Model, world: World) {
    this.machine = machine;
    this.model = model;
    this.#world = world;
    this.#random = world.forkNoise();
  }

  get nowMs(): number {
    return FIRST_WALL_MS + Math.floor(this.model.story.nowMs);
  }

  loadMachine(): StateMachine<UserState> {
    let position = 0;
    const apply = (draft: unknown, [index]: Numbered, context: ApplyContext): unknown => {
      const sent = this.#sent[index] as Sent;
      const { threw, given } = this.#checking(() => {
        const logTimeMs = context.logTimeMs + this.model.story.skippedMs;
        sent.position ??= this.model.append(sent, { ...context, logTimeMs });
        if (sent.position <= position) throw new Violation("a command was applied twice");
        position = sent.position;
        return this.model.repeat(position, draft);
      });
      if (threw) throw given;
      return given;
    };
    return adapt({ ...this.machine, apply });
  }

  createMember(parts: MemberParts<UserState>): Member<UserState> {
    return new Member(parts);
  }

  /** Runs `check` and records its error as the run's failure, because members and routines would swallow it. */
  #checking<T>(check: () => T): T {
    if (this.#world.failure !== null) throw this.#world.failure;
    try {
      return check();
    } catch (error) {
      this.#world.fail(error);
      throw error;
    }
  }

  async execute(computer: UserComputer, sent: Sent): Promise<unknown> {
    const numbered = [this.#sent.push(sent) - 1, sent.command] as const;
    const expect = (threw: boolean, result?: unknown): void => {
      const { position = 0 } = sent;
      const effect = this.model.steps[position - 1]?.effect;
      if (effect?.threw !== threw || (!threw && !isSame(effect.value, result)))
        this.#world.fail(new Violation("a caller did not get the result of its command"));
      this.#seen = Math.max(this.#seen, position);
    };
    try {
      const result = await this.#call(computer, (calls) => calls.execute(numbered, TIMEOUT));
      expect(false, result);
      return result;
    } catch (error) {
      const { code, outcomeUnknown } = error as SynodError;
      if (code === "SYNOD_ERR_REJECTED") expect(true);
      else if (!outcomeUnknown) this.#refused.push(sent);
      throw error;
    }
  }

  /** Evaluates a query on the state that a member serves. */
  async query(computer: UserComputer, client: string, query: string, parameters: unknown[]): Promise<Evaluation> {
    const { model } = this;
    const from = this.#seen;
    const served = await this.#call(computer, (calls) => calls.queryWith(TIMEOUT).state());
    this.answeredQueries += 1;
    return this.#checking(() => {
      const position = model.positionOf(served, from);
      this.#seen = Math.max(this.#seen, position);
      return model.evaluate({
        name: `query.${query}`,
        title: () => `${client} asks ${query}(${parameters.map(show).join(", ")})`,
        state: model.stateAt(position),
        surroundings: model.surroundings(this.nowMs),
        run: (draft) => (this.machine.queries as Queries<unknown>)[query]?.(draft, ...screened(parameters as never[])),
      });
    });
  }

  checkRefused(): void {
    if (this.#refused.some(({ position }) => position !== undefined))
      throw new Violation("a command was applied although its caller was told otherwise");
  }

  async #call(computer: UserComputer, call: (calls: NumberedCalls) => Promise<unknown>): Promise<unknown> {
    const member = computer.member as Member<UserState>;
    this.open += 1;
    try {
      return await call(this.#calls.get(member) ?? this.#connect(computer, member));
    } catch (error) {
      if (error instanceof SynodError && error.code !== "SYNOD_ERR_BAD_DATA") this.expectedErrors.add(error);
      throw error;
    } finally {
      this.open -= 1;
    }
  }

  #connect(computer: UserComputer, member: Member<UserState>): NumberedCalls {
    const [world, { boot }, skewMs] = [this.#world, computer, this.#random.below(SKEW_MS)];
    const settling =
      <T = void>(task: (value: T) => void) =>
      (value: T): void => (world.expectPromises(), task(value));
    const own: OwnMember = {
      member,
      submit: (command, done) => computer.whenAwake(boot, () => member.writes.submit(command, settling(done))),
      barrier: (_, done) => computer.whenAwake(boot, () => member.read(settling(done))),
    };
    const clock: Clock = {
      nowMs: () => world.nowMs,
      wallMs: () => this.nowMs + skewMs,
      random: () => this.#random.next(),
      schedule(ms, task) {
        let cancelled = false;
        world.after(ms, () => cancelled || settling(task)());
        return () => (cancelled = true);
      },
    };
    const calls: NumberedCalls = new Calls({ ...this.machine, queries: QUERIES }, () => own, clock);
    this.#calls.set(member, calls);
    computer.whenEnded(settling(() => calls.close(new SynodError("SYNOD_ERR_STOPPING"))));
    return calls;
  }
}
