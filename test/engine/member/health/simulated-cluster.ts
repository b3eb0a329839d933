import { expect } from "vitest";
import type { Health } from "../../../../src/api/types.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { Member } from "../../../../src/engine/member/member.ts";
import type { ConfigurationChange } from "../../../../src/paxos/configuration-change.ts";
import { drainPromises } from "../../../../src/simulation/simulator/drain-promises.ts";
import { Machine } from "../../../../src/simulation/simulator/machine.ts";
import { Network } from "../../../../src/simulation/simulator/network.ts";
import { World } from "../../../../src/simulation/simulator/world.ts";
import { put } from "../../../store/helpers.ts";
import { createMachines, LOSSLESS } from "../machines.ts";

/** Real members on simulated disks and links, without random faults. The test sets the speeds. */
export class SimulatedCluster {
  readonly world = new World(1, drainPromises);
  readonly machines: Machine[];
  readonly network: Network;
  /** The sync time of single machines. Infinity: a sync never returns. */
  readonly syncMs = new Map<Machine, number>();
  latencyMs = 0.2;

  /** The last `learners` of the `size` members are learners. */
  constructor(size: number, learners = 0) {
    const syncMs = (number: number): number => this.syncMs.get(this.machines[number - 1] as Machine) ?? 0.5;
    const sizes = { segmentBytes: 1024 * 1024, snapshotBytes: 2 ** 30 };
    this.machines = createMachines(
      size,
      { world: this.world, network: () => this.network, syncMs, ...sizes },
      learners,
    );
    this.network = new Network(
      this.world,
      () => ({ ...LOSSLESS, jitterMs: 0.2, latencyMs: this.latencyMs }),
      this.machines,
    );
    for (const machine of this.machines) machine.start();
  }

  /** Waits for a leader. Returns it first, and the others in their order. */
  async elect(): Promise<[leader: Machine, one: Machine, other: Machine, ...rest: Machine[]]> {
    await this.pass(2_000);
    const leads = (machine: Machine): number => Number(machine.member?.leads === true);
    expect(this.machines.filter(leads)).toHaveLength(1);
    return this.machines.toSorted((a, b) => leads(b) - leads(a)) as [Machine, Machine, Machine];
  }

  /** Lets `ms` of simulated time pass, or less if `done` returns true. */
  pass(ms: number, done?: () => boolean): Promise<void> {
    return this.world.run(this.world.nowMs + ms, done);
  }

  /** Puts a value of this size through `machine`. Returns "ok" or the code of the error. */
  put(machine: Machine, bytes = 1): Promise<string> {
    return this.outcome(machine, (member, done) => member.write(put("key", "v".repeat(bytes)), done));
  }

  change(machine: Machine, change: ConfigurationChange): Promise<string> {
    const request = { type: "change", change, plannedFrom: null, force: false } as const;
    return this.outcome(machine, (member, done) => member.requestMembers(request, done));
  }

  /** Runs a request to its end. Returns "ok" or the code of the error. */
  async outcome(machine: Machine, ask: (member: Member, done: (outcome: unknown) => void) => void): Promise<string> {
    let code: string | null = null;
    const done = (outcome: unknown): void => void (code = outcome instanceof SynodError ? outcome.code : "ok");
    this.world.after(0, () => machine.whenAwake(machine.boot, () => ask(memberOf(machine), done)));
    await this.pass(60_000, () => code !== null);
    return code ?? "no answer";
  }
}

export function memberOf({ member }: Machine): Member {
  if (member === null) throw new Error("The machine runs no member.");
  return member;
}

export const healthOf = (machine: Machine): Health => memberOf(machine).health();
