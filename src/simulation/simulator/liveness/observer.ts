import type { StoreMember } from "../../../store/member/store-member.ts";
import type { Bounds } from "../bounds.ts";
import type { Faults } from "../faults.ts";
import type { Network } from "../network.ts";
import { NoProgress } from "../violations.ts";
import type { World } from "../world.ts";
import { HealthChecker, HONEST_WITHIN_MS } from "./health-checker.ts";
import { Probes } from "./probes.ts";
import { mustServe, ProgressChecker } from "./progress-checker.ts";
import type { StoreComputer } from "../store-program.ts";

export interface ObserverParts {
  readonly world: World;
  readonly voters: readonly StoreComputer[];
  readonly bounds: Bounds;
  readonly faults: Pick<Faults, "hungMs">;
  readonly network: Pick<Network, "connects">;
  readonly log: (line: string) => void;
}

const LOOK_MS = 500;

/** Lets time pass, probes every voter twice a second, and passes what it sees to the checkers. */
export class Observer {
  readonly #parts: ObserverParts;
  readonly #probes: Probes;
  readonly #progress: ProgressChecker;
  readonly #health: HealthChecker;
  /** For each member, the time since which it has served every request. */
  readonly #servingSinceMs = new Map<StoreComputer, number>();
  readonly #problems = new Map<StoreComputer, string | null>();

  constructor(parts: ObserverParts) {
    this.#parts = parts;
    this.#probes = new Probes(parts.world);
    this.#progress = new ProgressChecker(parts.bounds.requestMs);
    this.#health = new HealthChecker(parts.bounds.requestMs);
  }

  get mustServe(): StoreComputer[] {
    const { voters, faults, network } = this.#parts;
    return mustServe({
      voters,
      isLive: (computer) => computer.running && faults.hungMs(computer) === null,
      connects: (a, b) => network.connects(a.number, b.number),
    });
  }

  /** Waits until the cluster has adapted to a change: every member that must serve does so, and one of them leads. */
  async settle(withinMs: number): Promise<void> {
    const { world, bounds, voters, faults } = this.#parts;
    let fromMs = world.nowMs + bounds.noticeMs;
    const isSettled = (): boolean => {
      if (voters.some((computer) => faults.hungMs(computer) !== null && computer.member?.leads === true))
        fromMs = Math.max(fromMs, world.nowMs);
      return this.mustServe.every((computer) => this.#probes.hasServed(computer, fromMs));
    };
    await this.until(isSettled, bounds.noticeMs + withinMs, "not every member of a working quorum served");
  }

  /** Every request at a member that must serve now has to succeed, until the end of the next `hold`. */
  expectServing(): void {
    for (const computer of this.mustServe) this.#servingSinceMs.set(computer, this.#parts.world.nowMs);
  }

  /** Expects the members to serve for as long as it takes to judge their health. */
  async hold(): Promise<void> {
    const { world, bounds, voters } = this.#parts;
    const doubtMs = this.mustServe.length < voters.length ? bounds.requestMs : 0;
    const untilMs = world.nowMs + HONEST_WITHIN_MS + doubtMs + 2 * LOOK_MS;
    this.expectServing();
    while (world.nowMs < untilMs) await this.#look();
    this.#servingSinceMs.clear();
    while (!this.#progress.isDone) await this.#look();
  }

  /** Throws `NoProgress` with `failure` unless `isDone` holds within the time. */
  async until(isDone: () => boolean, withinMs: number, failure: string): Promise<void> {
    const { world } = this.#parts;
    const untilMs = world.nowMs + withinMs;
    while (!isDone()) {
      if (world.nowMs > untilMs) throw new NoProgress(`${failure} within ${withinMs} ms`);
      await this.#look();
    }
  }

  fail(failure: string): void {
    this.#parts.world.fail(new NoProgress(failure));
  }

  async #look(): Promise<void> {
    const { world, voters } = this.#parts;
    for (const computer of voters.filter(({ reachable }) => reachable)) {
      computer.whenAwake(computer.boot, () => this.#checkHealth(computer));
      const probes = this.#probes.send(computer);
      if (this.#servingSinceMs.has(computer)) this.#progress.expect(probes);
    }
    await world.run(world.nowMs + LOOK_MS);
    this.#progress.check(world.nowMs);
  }

  #checkHealth(computer: StoreComputer): void {
    const { world, faults, log } = this.#parts;
    const { ready, reason } = (computer.member as StoreMember).health();
    const problem = ready ? null : reason;
    if (problem !== (this.#problems.get(computer) ?? null))
      log(`${computer.number} is ${problem === null ? "ready" : `not ready: ${problem}`}`);
    this.#problems.set(computer, problem);
    this.#health.check(computer.number, world.nowMs, {
      problem,
      hungMs: faults.hungMs(computer) ?? 0,
      unservedMs: this.#probes.unservedMs(computer),
      servingMs: world.nowMs - (this.#servingSinceMs.get(computer) ?? world.nowMs),
    });
  }
}
