import { NoProgress } from "../violations.ts";
import type { Probe } from "./probes.ts";
import type { StoreComputer } from "../store-program.ts";

/** What is true of the cluster, whatever its members believe. */
export interface Truth {
  readonly voters: readonly StoreComputer[];
  /** Whether a process runs on the computer, and its disk answers. */
  isLive(computer: StoreComputer): boolean;
  /** Whether messages pass in both directions. */
  connects(a: StoreComputer, b: StoreComputer): boolean;
}

/**
 * The voters that must serve, whoever leads. A voter that reaches a quorum but not its leader need not serve: members
 * do not relay for each other. Nobody counts on a corrupt computer, but one may lead.
 */
export function mustServe({ voters, isLive, connects }: Truth): StoreComputer[] {
  const reachesQuorum = (computer: StoreComputer, among: readonly StoreComputer[]): boolean =>
    among.filter((other) => connects(computer, other)).length > voters.length / 2;
  const working = voters.filter(isLive);
  const sound = working.filter(({ isCorrupt }) => !isCorrupt);
  if (!sound.some((computer) => reachesQuorum(computer, sound))) return [];
  const mayLead = working.filter((computer) => reachesQuorum(computer, working));
  return sound.filter((computer) => mayLead.every((leader) => connects(computer, leader)));
}

/**
 * Progress: while a quorum is connected and its disks answer, every request at a member of it succeeds at the first
 * attempt, within a bound that follows from the latency profile.
 */
export class ProgressChecker {
  readonly #requestMs: number;
  #open: Probe[] = [];

  constructor(requestMs: number) {
    this.#requestMs = requestMs;
  }

  /** Whether every request that must succeed has done so. */
  get isDone(): boolean {
    return this.#open.length === 0;
  }

  expect(probes: readonly Probe[]): void {
    this.#open.push(...probes);
  }

  check(nowMs: number): void {
    this.#open = this.#open.filter(({ outcome }) => outcome !== "ok");
    for (const { computer, kind, begunMs, outcome } of this.#open) {
      if (outcome === null && nowMs - begunMs <= this.#requestMs) continue;
      const end = outcome === null ? `got no answer within ${this.#requestMs} ms` : `failed with ${outcome}`;
      throw new NoProgress(
        `a ${kind} at member ${computer.number} ${end}, although a quorum is live (it began at ${begunMs.toFixed(0)})`,
      );
    }
  }
}
