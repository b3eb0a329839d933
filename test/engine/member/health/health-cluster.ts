import { expect } from "vitest";
import type { Health } from "../../../../src/api/types.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { ConfigurationChange } from "../../../../src/paxos/configuration-change.ts";
import { drainPromises } from "../../../../src/simulation/simulator/drain-promises.ts";
import { Network } from "../../../../src/simulation/simulator/network.ts";
import { World } from "../../../../src/simulation/simulator/world.ts";
import type { StoreMember } from "../../../../src/store/member/store-member.ts";
import { put } from "../../../store/helpers.ts";
import { createComputers, LOSSLESS } from "../computers.ts";
import type { StoreComputer } from "../../../../src/simulation/simulator/store-program.ts";

/** Real members on simulated disks and links, without random faults. The test sets the speeds. */
export class HealthCluster {
  readonly world = new World(1, drainPromises);
  readonly computers: StoreComputer[];
  readonly network: Network;
  /** The sync time of single computers. Infinity: a sync never returns. */
  readonly syncMs = new Map<StoreComputer, number>();
  latencyMs = 0.2;

  /** The last `learners` of the `size` members are learners. */
  constructor(size: number, learners = 0) {
    const syncMs = (number: number): number => this.syncMs.get(this.computers[number - 1] as StoreComputer) ?? 0.5;
    const sizes = { segmentBytes: 1024 * 1024, snapshotBytes: 2 ** 30 };
    this.computers = createComputers(
      size,
      { world: this.world, network: () => this.network, syncMs, ...sizes },
      learners,
    );
    this.network = new Network(
      this.world,
      () => ({ ...LOSSLESS, jitterMs: 0.2, latencyMs: this.latencyMs }),
      this.computers,
    );
    for (const computer of this.computers) computer.start();
  }

  /** Waits for a leader. Returns it first, and the others in their order. */
  async elect(): Promise<[leader: StoreComputer, one: StoreComputer, other: StoreComputer, ...rest: StoreComputer[]]> {
    await this.pass(2_000);
    const leads = (computer: StoreComputer): number => Number(computer.member?.leads === true);
    expect(this.computers.filter(leads)).toHaveLength(1);
    return this.computers.toSorted((a, b) => leads(b) - leads(a)) as [StoreComputer, StoreComputer, StoreComputer];
  }

  /** Lets `ms` of simulated time pass, or less if `done` returns true. */
  pass(ms: number, done?: () => boolean): Promise<void> {
    return this.world.run(this.world.nowMs + ms, done);
  }

  /** Puts a value of this size through `computer`. Returns "ok" or the code of the error. */
  put(computer: StoreComputer, bytes = 1): Promise<string> {
    return this.outcome(computer, (member, done) => member.writes.submit(put("key", "v".repeat(bytes)), done));
  }

  change(computer: StoreComputer, change: ConfigurationChange): Promise<string> {
    const request = { type: "change", change, plannedFrom: null, force: false } as const;
    return this.outcome(computer, (member, done) => member.requestMembers(request, done));
  }

  /** Runs a request to its end. Returns "ok" or the code of the error. */
  async outcome(
    computer: StoreComputer,
    ask: (member: StoreMember, done: (outcome: unknown) => void) => void,
  ): Promise<string> {
    let code: string | null = null;
    const done = (outcome: unknown): void => void (code = outcome instanceof SynodError ? outcome.code : "ok");
    this.world.after(0, () => computer.whenAwake(computer.boot, () => ask(memberOf(computer), done)));
    await this.pass(60_000, () => code !== null);
    return code ?? "no answer";
  }
}

export function memberOf({ member }: StoreComputer): StoreMember {
  if (member === null) throw new Error("The computer runs no member.");
  return member;
}

export const healthOf = (computer: StoreComputer): Health => memberOf(computer).health();
