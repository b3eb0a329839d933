import { SynodError } from "../../base/errors/synod-error.ts";
import { integerFrom, matching, wrong } from "../../base/input/checks.ts";
import type { SeededRandom } from "../../simulation/scenario/seeded-random.ts";
import type { Workload } from "../../simulation/simulator/simulated-cluster.ts";
import type { World } from "../../simulation/simulator/world.ts";
import { describe } from "../apply.ts";
import type { Queries, QueryCalls } from "../machine.ts";
import { copy } from "../state/plain-data.ts";
import { show } from "./difference.ts";
import type { Evaluation } from "./evaluation.ts";
import type { Routine, SimulatedClient, SimulateOptions } from "./options.ts";
import type { Replicas, UserComputer } from "./replicas.ts";
import { Mistake } from "./story.ts";
import { within } from "./surroundings.ts";

const CLIENTS = 6;
/** Clients begin their routines together, at multiples of this time, so that they race. */
const ROUND_MS = 400;
/** The mean delay of a call. It lets other clients come between two calls of a routine. */
const DELAY_MS = 10;
/** Simulated clients pause while the recorded states grow faster than this, which bounds a run's time and memory. */
const BYTES_PER_MS = 200;
/** A client stalls before a call for up to one of these times, while the others go on. */
const STALLS_MS = [10_000, 120_000, 3_600_000, 86_400_000];
/**
 * The chance that a client stalls before a call; each run uses one. Low ones let a machine get far without timeouts.
 */
const STALL_CHANCES = [0.01, 0.1, 0.05, 0.2, 0.15];
/** A simulated sleep that is longer than this never ends, so that the clocks stay within the range of a `Date`. */
const MAX_SLEEP_MS = 366 * 86_400_000;

const duration = matching<number>("a number from 0 on", (value) => typeof value === "number" && value >= 0);

/** Clients that run the user's routines. */
export class Clients implements Workload {
  readonly #world: World;
  readonly #computers: () => UserComputer[];
  readonly #random: SeededRandom;
  readonly #replicas: Replicas;
  readonly #choices: readonly unknown[];
  readonly #stallChance: number;
  #clients = CLIENTS;
  #pausedUntilMs = 0;
  #stopped = false;

  constructor(
    world: World,
    computers: () => UserComputer[],
    replicas: Replicas,
    commands: SimulateOptions["commands"],
    seed: number,
  ) {
    this.#stallChance = STALL_CHANCES[seed % STALL_CHANCES.length] as number;
    this.#world = world;
    this.#computers = computers;
    this.#random = world.forkNoise();
    this.#replicas = replicas;
    this.#choices = typeof commands === "function" ? [commands] : commands;
  }

  get open(): number {
    return this.#replicas.open;
  }

  start(): void {
    const repeat = (name: string): void =>
      this.#after(
        ROUND_MS - (Math.round(this.#world.nowMs) % ROUND_MS),
        () => void this.#run(name).then(() => repeat(name)),
      );
    for (let client = 1; client <= CLIENTS; client++) repeat(`client ${client}`);
  }

  burst(): void {
    for (let left = CLIENTS; left > 0; left--) this.#after(0, () => void this.#run(`client ${++this.#clients}`));
  }

  pauseFor(ms: number): void {
    this.#pausedUntilMs = this.#world.nowMs + ms;
  }

  /** Stops the clients. Each routine's next call never returns, so even an endless routine stops. */
  stop(): void {
    this.#stopped = true;
  }

  #after(ms: number, task: () => void): void {
    this.#world.after(ms, () => {
      if (this.#stopped) return;
      this.#world.expectPromises();
      task();
    });
  }

  /**
   * Sleeps in simulated time. For a long sleep, the clock jumps over all but the first and last `ROUND_MS`, so that
   * other clients still act at both ends of it.
   */
  #sleep(ms: number, wake: () => void): void {
    if (ms <= 2 * ROUND_MS || ms > MAX_SLEEP_MS) return this.#after(ms, wake);
    const { story } = this.#replicas.model;
    const untilMs = story.nowMs + ms;
    this.#after(ROUND_MS, () => this.#skip(untilMs - story.nowMs - ROUND_MS, wake));
  }

  #skip(ms: number, wake: () => void): void {
    this.#replicas.model.story.skippedMs += Math.max(0, Math.ceil(ms));
    this.#after(ROUND_MS, wake);
  }

  #stallSometimes(name: string, wake: () => void): void {
    if (!this.#random.chance(this.#stallChance)) return wake();
    const ms = this.#random.below(this.#random.pick(STALLS_MS));
    this.#replicas.model.story.add(() => `${name} stalls for ${Math.ceil(ms / 1_000)} s`);
    this.#skip(ms, wake);
  }

  #whenDue(task: (computer: UserComputer) => void): void {
    const dueMs = (): number =>
      Math.max(this.#pausedUntilMs, this.#replicas.model.weight / BYTES_PER_MS) - this.#world.nowMs;
    this.#after(Math.max(0, dueMs()) + this.#random.exponential(DELAY_MS), () => {
      const computer = this.#random.pick(this.#computers());
      if (dueMs() > 0 || !computer.reachable) this.#whenDue(task);
      else task(computer);
    });
  }

  async #run(name: string): Promise<void> {
    let [open, ended] = [0, false];
    // Detects a routine that awaits a real timer or I/O: it has no open call at the next simulated event, which runs
    // after all promise continuations.
    const watch = (): void =>
      this.#world.after(0, () => {
        if (ended || open > 0) return;
        throw wrong("options.commands", "awaits a timer or real I/O. It may await only execute, query and sleep");
      });
    const client = this.#clientOf(name, (call) => {
      open += 1;
      const settled = (): void => ((open -= 1), watch());
      call.then(settled, settled);
      return call;
    });
    watch();
    try {
      const choice = this.#random.pick(this.#choices);
      const surroundings = { nowMs: client.nowMs(), seed: this.#random.below(2 ** 32) };
      const made = typeof choice === "function" ? within(surroundings, () => (choice as Routine)(client)) : choice;
      if (typeof (made as PromiseLike<unknown> | null)?.then === "function") await made;
      else if (open === 0) {
        await client.execute(made);
        await this.#askSomething(client);
      }
    } catch (cause) {
      if (cause instanceof SynodError && this.#replicas.expectedErrors.has(cause)) return;
      const finding = `The routine of ${name} threw ${show(describe(cause).message)}.`;
      const advice = "an expectation in commands does not hold, or a call is wrong. See this error's cause.";
      this.#world.fail(new Mistake(finding, advice, [], { cause }));
    } finally {
      ended = true;
    }
  }

  /**
   * Calls a random query that takes no parameters, and ignores its errors. Only a user's routine can supply parameters.
   */
  async #askSomething(client: SimulatedClient): Promise<void> {
    const queries = Object.entries((this.#replicas.machine.queries ?? {}) as Queries<unknown>);
    const [name] = this.#random.pickIfAny(queries.filter(([, query]) => query.length <= 1)) ?? [];
    if (name !== undefined) await (client.query as QueryCalls<Queries<unknown>>)[name]?.().catch(() => {});
  }

  #clientOf(name: string, track: <T>(call: Promise<T>) => Promise<T>): SimulatedClient {
    const [random, replicas] = [this.#random.fork(), this.#replicas];
    const queries: Evaluation[] = [];
    const call = (send: (computer: UserComputer) => Promise<unknown>): Promise<unknown> =>
      track(
        new Promise((resolve) =>
          this.#stallSometimes(name, () => this.#whenDue((computer) => resolve(send(computer)))),
        ),
      );
    const ask = (query: string, parameters: unknown[]): Promise<unknown> =>
      call(async (computer) => {
        const evaluation = await replicas.query(computer, name, query, parameters);
        queries.push(evaluation);
        if (evaluation.effect.threw) throw evaluation.effect.value;
        return copy(evaluation.effect.value, []);
      });
    return {
      random: () => random.next(),
      integer: (low, high) =>
        random.integer(integerFrom(Number.MIN_SAFE_INTEGER)(low, "low"), integerFrom(low)(high, "high")),
      pick: (items) => random.pick(items),
      nowMs: () => replicas.nowMs,
      sleep: (ms) => track(new Promise((resolve) => this.#sleep(Math.max(1, duration(ms, "ms")), resolve))),
      execute: (given) => {
        const [command, asked] = [copy(given, ["command"]), queries.splice(0)];
        return call((computer) =>
          replicas.execute(computer, { command, queries: asked, title: () => `${name} executes ${show(command)}` }),
        );
      },
      query: Object.fromEntries(
        Object.keys(replicas.machine.queries ?? {}).map((query) => [
          query,
          (...given: unknown[]) => ask(query, copy(given, ["parameters"])),
        ]),
      ),
    };
  }
}
