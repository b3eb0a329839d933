import { ballotsEqual, ZERO_BALLOT } from "../../paxos/ballot.ts";
import { allMembers, type MemberInfo } from "../../paxos/configuration.ts";
import { slot } from "../../paxos/ids.ts";
import { memberNumber, scenarioConfiguration } from "../scenario/names.ts";
import { Administrator } from "./administrator.ts";
import { Network } from "./network.ts";
import { bootstrappedAt } from "../../engine/storage/directory/origin.ts";
import type { Member } from "../../engine/member/member.ts";
import { peerCodec } from "../../engine/member/peers/peer-codec.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { type Bounds, boundsFor } from "./bounds.ts";
import { Computer, type ComputerOptions, type Program } from "./computer.ts";
import { Faults } from "./faults.ts";
import type { Plan } from "./plan.ts";
import { SafetyChecker } from "./safety-checker.ts";
import { NoProgress } from "./violations.ts";
import { familyOf, type World } from "./world.ts";

/** The clients of a run. */
export interface Workload<M extends Member = Member> {
  /** Operations without an outcome so far. */
  readonly open: number;
  /** Requests that running members have not answered, although their clients have given up. */
  readonly unanswered?: number;
  /** Starts many operations at once, because a fault is about to hit this computer. */
  burst(computer: Computer<M>): void;
  pauseFor(ms: number): void;
  /** Starts no more operations. */
  stop(): void;
}

export interface ClusterOptions<M extends Member, W> extends Partial<Pick<ComputerOptions, "codec">> {
  readonly seed: number;
  readonly world: World;
  readonly plan: Plan;
  readonly program: Program<M>;
  readonly workload: (active: () => Computer<M>[]) => W;
  readonly log: (line: string) => void;
}

/** The computers, links, faults and safety checks of one run, for any state machine and any workload. */
export class SimulatedCluster<M extends Member, W extends Workload<M>> {
  readonly bounds: Bounds;
  readonly computers: Computer<M>[];
  readonly network: Network;
  readonly faults: Faults;
  readonly workload: W;
  readonly checker: SafetyChecker;
  readonly administrator: Administrator;
  readonly #world: World;
  readonly #newestVersion: number;

  /** Keep the order in which components fork their random streams here. Another would change the run of every seed. */
  constructor(options: ClusterOptions<M, W>) {
    const { world, plan, program, log } = options;
    const machine = program.loadMachine();
    this.#world = world;
    this.#newestVersion = machine.versions.newest;
    this.bounds = boundsFor(plan);
    const configuration = scenarioConfiguration(plan.size);
    const bootstrap = { cluster: "c".repeat(32), origin: bootstrappedAt(0), configuration, configurationSlot: slot(0) };
    this.checker = new SafetyChecker(configuration, plan.limits, log, { silentMs: this.bounds.silentMs });
    const { limits, segmentBytes, snapshotBytes, snapshotPartBytes } = plan;
    // `LATER_FAULTS` draw from their own random stream, so that recorded seeds still lead to the same run.
    const laterRandom = new SeededRandom(familyOf(options.seed) ^ 0x1b873593);
    this.computers = Array.from({ length: plan.size + plan.spares }, (_, index) => {
      return new Computer(index + 1, plan.clockRates[index] ?? 1, index < plan.size ? bootstrap : null, {
        world,
        network: () => this.network,
        checker: this.checker,
        limits,
        program,
        segmentBytes,
        snapshotBytes: snapshotBytes * (plan.snapshotFactors[index] ?? 1),
        snapshotPartBytes,
        syncMs: (computer) => this.faults.syncMs(computer),
        callMs: () => this.faults.callMs(),
        jobMs: (computer) => this.faults.jobMs(computer),
        codec: options.codec ?? (() => peerCodec(machine)),
        isRemembered: (computer, records) => this.#isRemembered(computer, records),
      });
    });
    const { cluster } = bootstrap;
    this.network = new Network(world, () => this.faults.network, this.computers, plan.latencyProfile);
    this.workload = options.workload(() => this.active());
    this.administrator = new Administrator({
      world,
      computers: this.computers,
      checker: this.checker,
      cluster,
      laterRandom: laterRandom.fork(),
      log,
    });
    this.faults = new Faults({
      world,
      computers: this.computers,
      network: () => this.network,
      checker: this.checker,
      administrator: this.administrator,
      plan,
      laterRandom,
      log,
      burst: (computer) => this.workload.burst(computer as Computer<M>),
      lull: (ms) => this.workload.pauseFor(ms),
    });
  }

  /** Computers that belong to the cluster, or are joining it. */
  active(): Computer<M>[] {
    return this.computers.filter((computer) => computer.joined && !computer.retired);
  }

  /**
   * Whether every peer remembers this member as having more than `records` WAL records. Only then is an old copy of its
   * volume sure to be detected before it votes (rule 13, lost disk, new member).
   */
  #isRemembered(number: number, records: number): boolean {
    const others = this.active().filter((computer) => computer.number !== number);
    return others.length > 0 && others.every((computer) => computer.knownRecords(number) > records);
  }

  /** All operations must end, and all members must reach the same state. */
  async expectConvergence(): Promise<void> {
    this.workload.stop();
    this.administrator.stop();
    await this.#world.run(
      this.#world.nowMs + this.bounds.recoveryMs,
      () =>
        this.workload.open === 0 &&
        !this.workload.unanswered &&
        !this.administrator.busy &&
        this.#hasConverged() &&
        this.#hasUpgradedState(),
    );
    if (this.administrator.busy)
      throw new NoProgress(
        `a membership change did not finish within ${this.bounds.recoveryMs} ms after everything had healed`,
      );
    if (this.workload.open > 0)
      throw new NoProgress(
        `${this.workload.open} operations did not finish within ${this.bounds.recoveryMs} ms after everything had healed`,
      );
    if (this.workload.unanswered)
      throw new NoProgress(
        `running members left ${this.workload.unanswered} requests unanswered for ${this.bounds.recoveryMs} ms after everything had healed`,
      );
    if (!this.#hasConverged())
      throw new NoProgress(
        `the members did not reach the same slot and ballot within ${this.bounds.recoveryMs} ms after everything had healed`,
      );
    if (!this.#hasUpgradedState())
      throw new NoProgress(
        `the state did not get the version that all members understand within ${this.bounds.recoveryMs} ms after everything had healed`,
      );
  }

  /**
   * Checks that all members' internal queues empty once clients and faults have stopped. Throws `NoProgress` if not.
   */
  async expectEmptyQueues(): Promise<void> {
    const { recoveryMs } = this.bounds;
    const waiting = (): string[] =>
      this.members.flatMap(({ number, member }) =>
        Object.entries(member?.status.fence === null ? member.queues() : {}).flatMap(([queue, length]) =>
          length === 0 ? [] : `member ${number} has ${length} in ${queue}`,
        ),
      );
    await this.#world.run(this.#world.nowMs + recoveryMs, () => waiting().length === 0);
    if (waiting().length > 0)
      throw new NoProgress(`queues did not empty within ${recoveryMs} ms without clients: ${waiting().join(", ")}`);
  }

  /** The computers of all members, including those that are gone for good. */
  get members(): Computer<M>[] {
    return this.computersOf(allMembers(this.checker.configuration));
  }

  computersOf(members: readonly MemberInfo[]): Computer<M>[] {
    return members.map(({ id }) => this.computers[memberNumber(id) - 1] as Computer<M>);
  }

  /**
   * Whether the leader has raised the state version as far as possible (rule 25a, rolling updates). The leader cannot
   * know which versions a permanently lost member supports.
   */
  #hasUpgradedState(): boolean {
    const members = this.members;
    if (members.some(({ member }) => member === null)) return true;
    const understood = Math.min(this.#newestVersion, ...members.map(({ version }) => version));
    return members.every(({ member }) => member?.state.version === understood);
  }

  #hasConverged(): boolean {
    const working = this.members.filter((computer) => computer.joined && !computer.retired);
    const slots = working.map(({ member }) => member?.appliedSlot ?? -1);
    return slots[0] !== -1 && slots.every((slot) => slot === slots[0]) && this.#haveOneBallot(working);
  }

  /**
   * Whether all these members have promised the same ballot. One with a higher ballot than the leader's would reject
   * the leader's messages (rule 7, pre-vote).
   */
  #haveOneBallot(computers: readonly Computer<M>[]): boolean {
    const [first, ...others] = computers.map(({ member }) => member?.core.status().ballot ?? ZERO_BALLOT);
    return first !== undefined && others.every((ballot) => ballotsEqual(ballot, first));
  }
}
