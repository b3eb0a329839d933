import { expect } from "vitest";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { MemoryPlan } from "../../../src/engine/member/memory-plan.ts";
import { parseLatencyProfile, periodAt, syncMsOf } from "../../../src/simulation/simulator/latency-profile.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { Network } from "../../../src/simulation/simulator/network.ts";
import { World } from "../../../src/simulation/simulator/world.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { put } from "../../store/helpers.ts";
import { createComputers, LOSSLESS } from "./computers.ts";
import type { StoreComputer } from "../../../src/simulation/simulator/store-program.ts";

const QUIET = { latencyMs: 0.1, ...LOSSLESS };

/** How a request ended: the type of its result, or the code of its error. `ms` is simulated time. */
export interface Ending {
  readonly outcome: string;
  readonly ms: number;
}

interface Options {
  readonly seed?: number;
  /** The number of voters. Default: 3. */
  readonly size?: number;
  readonly memory?: MemoryPlan;
  readonly snapshotBytes?: number;
  /** How long a job takes, such as the load of a snapshot. */
  readonly jobMs?: () => number;
}

/** Real members without faults, on simulated links and disks. For `profile`, see `parseLatencyProfile`. */
export class SlowCluster {
  readonly world: World;
  readonly #computers: StoreComputer[];

  /** Resolves once a leader serves and all members have measured their links and disks. */
  static async start(profile: string, options: Options = {}): Promise<SlowCluster> {
    const cluster = new SlowCluster(profile, options);
    await cluster.until(() => cluster.#computers.every(({ member }) => member?.health().ready));
    await cluster.write(cluster.leader, put("first", ""));
    await cluster.pass(5_000);
    return cluster;
  }

  private constructor(text: string, { seed = 1, size = 3, ...options }: Options) {
    const world = (this.world = new World(seed, drainPromises));
    const profile = parseLatencyProfile(text);
    const syncMs = (computer: number): number => 0.1 + syncMsOf(periodAt(profile, world.nowMs), computer);
    this.#computers = createComputers(size, {
      world,
      network: () => network,
      ...options,
      segmentBytes: 256 * 1024,
      syncMs,
    });
    const network: Network = new Network(world, () => QUIET, this.#computers, profile);
    for (const computer of this.#computers) computer.start();
  }

  get leader(): StoreMember {
    return this.members.find(({ leads }) => leads) as StoreMember;
  }

  get followers(): [StoreMember, StoreMember] {
    return this.members.filter(({ leads }) => !leads) as [StoreMember, StoreMember];
  }

  get members(): StoreMember[] {
    return this.#computers.flatMap(({ member }) => member ?? []);
  }

  /** Whether some member is the leader and serves. */
  get serves(): boolean {
    return this.members.some((member) => member.core.status().ready);
  }

  /** Returns a function that starts the member again. */
  kill(member: StoreMember): () => void {
    const computer = this.#computerOf(member);
    computer.kill();
    return () => computer.start();
  }

  pass(ms: number): Promise<void> {
    return this.world.run(this.world.nowMs + ms);
  }

  /** Runs until `holds`, and returns how long that took. Fails after five simulated minutes. */
  async until(holds: () => boolean): Promise<number> {
    const startMs = this.world.nowMs;
    await this.world.run(startMs + 300_000, holds);
    expect(holds()).toBe(true);
    return this.world.nowMs - startMs;
  }

  /** Calls a member the way its process would. */
  call(member: StoreMember, task: () => void): void {
    const computer = this.#computerOf(member);
    computer.whenAwake(computer.boot, task);
  }

  /** Starts a request at `member`, and runs until it has ended. An answer without a type counts as "ok". */
  async request(member: StoreMember, start: (done: (answer: object | null) => void) => void): Promise<Ending> {
    let outcome = "";
    const done = (answer: object | null): void => void (outcome = outcomeOf(answer));
    this.call(member, () => start(done));
    const ms = await this.until(() => outcome !== "");
    return { outcome, ms };
  }

  write(member: StoreMember, command: Uint8Array): Promise<Ending> {
    return this.request(member, (done) => member.writes.submit(command, done));
  }

  #computerOf(member: StoreMember): StoreComputer {
    return this.#computers.find((computer) => computer.member === member) as StoreComputer;
  }
}

export function outcomeOf(answer: object | null): string {
  if (answer instanceof SynodError) return answer.code;
  return answer !== null && "type" in answer ? String(answer.type) : "ok";
}
