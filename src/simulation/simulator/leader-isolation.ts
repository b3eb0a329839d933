import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { Computer } from "./computer.ts";
import type { Network } from "./network.ts";
import { type Shape, type Path, cutPaths } from "./partitions.ts";
import type { World } from "./world.ts";

export interface LeaderIsolationParts {
  readonly world: World;
  readonly computers: () => readonly Computer[];
  readonly network: () => Network;
  readonly random: SeededRandom;
  readonly burst: (computer: Computer) => void;
  readonly log: (line: string) => void;
  /** Whether everything has healed, which ends the fault. */
  readonly over: () => boolean;
}

/** How a leader is cut off. Often some member still hears it, and then holds values that nobody else has. */
const CUTS: readonly Shape[] = ["alone", "minority", "minority", "mute", "deaf"];
const MAX_ROUNDS = 6;
const LOOK_MS = 10;
const TIMEOUT_MS = 3_000;
/**
 * Mean time from a leader taking over to the write burst, and mean time from the burst to the partition. Both are too
 * short for everybody to learn that all its writes were chosen.
 */
const LEADS_MS = 60;
const BURST_MS = 12;

/**
 * Cuts off one leader after another, each during a burst of writes, and reconnects the previous one at that moment. The
 * logs diverge: several members hold different values for the same slots, some chosen and some not. The next leader has
 * to adopt the right ones (rule 3, adopt per slot).
 */
export class LeaderIsolation {
  readonly #parts: LeaderIsolationParts;
  #roundsLeft: number;
  #cutOff: { readonly computer: Computer; readonly paths: readonly Path[] } | null = null;

  constructor(parts: LeaderIsolationParts) {
    this.#parts = parts;
    this.#roundsLeft = parts.random.integer(2, MAX_ROUNDS);
    this.#lookForLeader(TIMEOUT_MS);
  }

  #lookForLeader(timeoutMs: number): void {
    if (this.#parts.over()) return;
    const leader = this.#parts
      .computers()
      .find((computer) => computer !== this.#cutOff?.computer && computer.member?.leads === true);
    if (leader !== undefined) return this.#after(LEADS_MS, () => this.#isolate(leader));
    if (timeoutMs <= 0) return this.#reconnect();
    this.#parts.world.after(LOOK_MS, () => this.#lookForLeader(timeoutMs - LOOK_MS));
  }

  #isolate(leader: Computer): void {
    this.#parts.burst(leader);
    this.#after(BURST_MS, () => {
      const { random, computers, log } = this.#parts;
      const before = this.#cutOff;
      const shape = random.pick(CUTS);
      log(
        `leader ${leader.number} is cut off (${shape})${before === null ? "" : `, ${before.computer.number} is reconnected`}`,
      );
      this.#reconnect();
      this.#cutOff = {
        computer: leader,
        paths: cutPaths(
          shape,
          computers().map(({ number }) => number),
          leader.number,
          random,
        ),
      };
      this.#parts.network().cut(this.#cutOff.paths);
      this.#roundsLeft -= 1;
      if (this.#roundsLeft > 0) this.#lookForLeader(TIMEOUT_MS);
      else this.#after(TIMEOUT_MS / 4, () => this.#reconnect());
    });
  }

  #after(meanMs: number, task: () => void): void {
    this.#parts.world.after(this.#parts.random.exponential(meanMs), () => {
      if (!this.#parts.over()) task();
    });
  }

  #reconnect(): void {
    if (this.#cutOff !== null) this.#parts.network().restore(this.#cutOff.paths);
    this.#cutOff = null;
  }
}
