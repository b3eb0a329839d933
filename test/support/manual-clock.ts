import type { Clock } from "../../src/base/time/clock.ts";

/** A clock that the test advances. */
export class ManualClock implements Clock {
  readonly #tasks = new Set<{ readonly at: number; readonly callback: () => void }>();
  readonly #waiting = new Set<() => void>();
  #now = 0;

  nowMs(): number {
    return this.#now;
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#now;
  }

  random(): number {
    return 0;
  }

  schedule(delayMs: number, callback: () => void): () => void {
    const task = { at: this.#now + delayMs, callback };
    this.#tasks.add(task);
    for (const wake of [...this.#waiting]) wake();
    return () => void this.#tasks.delete(task);
  }

  /** Number of scheduled tasks. */
  get pending(): number {
    return this.#tasks.size;
  }

  /** Time until the next task. Null if there is none. */
  get nextMs(): number | null {
    const [first] = [...this.#tasks].toSorted((a, b) => a.at - b.at);
    return first === undefined ? null : first.at - this.#now;
  }

  /** Advances the time, and runs the tasks that come due, in order. */
  advance(ms: number): void {
    const until = this.#now + ms;
    for (;;) {
      const [due] = [...this.#tasks].filter(({ at }) => at <= until).toSorted((a, b) => a.at - b.at);
      if (due === undefined) break;
      this.#tasks.delete(due);
      this.#now = Math.max(this.#now, due.at);
      due.callback();
    }
    this.#now = until;
  }

  /** Advances the time as if the process had been frozen: everything overdue runs at once. */
  freeze(ms: number): void {
    this.#now += ms;
  }

  /** Resolves once a task is scheduled. */
  async scheduled(): Promise<void> {
    while (this.#tasks.size === 0) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#waiting.delete(wake);
          resolve();
        };
        this.#waiting.add(wake);
      });
    }
  }
}
