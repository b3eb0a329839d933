import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";

interface Task {
  readonly owner: object;
  readonly name: string;
  /** The operations that wait for their turn. */
  readonly waiting: (() => void)[];
}

/** Runs tasks one operation at a time, in an order that depends only on the seed. */
export class Interleaver {
  readonly #random: SeededRandom;
  readonly #errors: unknown[] = [];
  #tasks: Task[] = [];
  #current: Task | undefined;
  #paused = Promise.withResolvers<void>();

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** Does nothing while the owner has a task with this name. If `work` throws, `run` does. */
  start(owner: object, name: string, work: () => Promise<unknown>): void {
    if (this.#tasks.some((task) => task.owner === owner && task.name === name)) return;
    const end = (): void => {
      this.#tasks = this.#tasks.filter((each) => each !== task);
      this.#paused.resolve();
    };
    const task = { owner, name, waiting: [() => void work().then(end, (error) => (this.#errors.push(error), end()))] };
    this.#tasks.push(task);
  }

  /** A task calls this before each operation. */
  wait(): Promise<void> {
    this.#paused.resolve();
    return new Promise((resolve) => this.#current?.waiting.push(resolve));
  }

  /** A task often keeps the turn, so that much can happen between two operations of another one. */
  async run(operations = Infinity): Promise<void> {
    const stay = this.#random.pick([0, 0.8, 0.97]);
    for (let done = 0; done < operations && this.#tasks.length > 0; done++) {
      if (!this.#current || !this.#tasks.includes(this.#current) || !this.#random.chance(stay))
        this.#current = this.#random.pick(this.#tasks);
      const { waiting } = this.#current;
      this.#paused = Promise.withResolvers();
      waiting.splice(this.#random.below(waiting.length), 1)[0]?.();
      if (waiting.length === 0) await this.#paused.promise;
      await drainPromises();
      if (this.#errors.length > 0) throw this.#errors[0];
    }
  }
}
