import type { World } from "../../simulation/simulator/world.ts";

/** One event of a run. Its text is made only if the run fails. */
export type Line = () => string;

/** A bug that the simulation found in the user's code. The failure report must show the events in `lines`. */
export class Mistake extends Error {
  readonly lines: readonly Line[];

  constructor(finding: string, advice: string, lines: readonly Line[] = [], options?: ErrorOptions) {
    super(`${finding}\nLikely mistake: ${advice}`, options);
    this.lines = lines;
  }
}

const LAST_LINES = 5;
/** The lines of the simulator's trace that a user cares about. */
const FAULTS: readonly (readonly [RegExp, string])[] = [
  [/^fault: (?:kill|powerLoss|crashLoop), computer (\d+)$/, "member $1 crashes"],
  [/^fault: pause, computer (\d+)$/, "member $1 is paused"],
  [/^(?:partition around|leader) (\d+)(?:: (?!whole)| is cut off).*/, "the network splits around member $1"],
];

/** The events of a run, in the user's terms. */
export class Story {
  /**
   * How far the user's clocks are ahead of the engine's. Long sleeps are skipped, because simulating hours of
   * heartbeats would take too long.
   */
  skippedMs = 0;
  readonly #world: World;
  readonly #times = new Map<Line, number>();

  constructor(world: World) {
    this.#world = world;
  }

  /** The time since the start, as the user's code sees it. */
  get nowMs(): number {
    return this.#world.nowMs + this.skippedMs;
  }

  /** Adds a line at the end, or just before another one. */
  add(line: Line, before?: Line): void {
    this.#times.set(line, before ? (this.#times.get(before) as number) - 1e-3 : this.nowMs);
  }

  addTrace(trace: string): void {
    for (const [pattern, text] of FAULTS) if (pattern.test(trace)) this.add(() => trace.replace(pattern, text));
  }

  /**
   * Formats the story, with ">" before the `important` lines. With fewer than two of those, it adds the last few
   * events.
   */
  tell(important: readonly Line[]): string[] {
    const all = [...this.#times].sort(([, one], [, other]) => one - other);
    const told = all.map(([line, atMs], index) =>
      important.includes(line) || (important.length < 2 && index >= all.length - LAST_LINES)
        ? `${important.includes(line) ? ">" : " "}${(atMs / 1_000).toFixed(3).padStart(11)} s  ${line()}`
        : "           …",
    );
    return told.filter((text, index) => text !== told[index - 1]);
  }
}
