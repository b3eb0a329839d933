import { checkHistory } from "../linearizability/checker.ts";
import { MAX_STEP_MS } from "../../engine/member/writes/log-clock.ts";
import { withBounds } from "../../base/codec/bound.ts";
import { STATE_VERSIONS } from "../../base/codec/formats.ts";
import { type PeerCodec, peerCodec } from "../../engine/member/peers/peer-codec.ts";
import { ballotsEqual, ZERO_BALLOT } from "../../paxos/ballot.ts";
import { allMembers, type MemberInfo } from "../../paxos/configuration.ts";
import { slot } from "../../paxos/ids.ts";
import { DEFAULT_TIMINGS } from "../../paxos/interface.ts";
import { memberNumber, scenarioConfiguration } from "../scenario/names.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { Violation } from "../scenario/violation.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import { Administrator } from "./administrator.ts";
import { type Bounds, boundsFor } from "./bounds.ts";
import { clientTrace } from "./client-trace.ts";
import { Clients } from "./clients.ts";
import { MAX_TTL_MS } from "./coordination/coordinator.ts";
import { checkJournal } from "./coordination/check-journal.ts";
import { Faults } from "./faults.ts";
import { Computer } from "./computer.ts";
import { Network } from "./network.ts";
import { drawBound, drawPlan, type Plan, type PlanOverrides } from "./plan.ts";
import { NoProgress, NotLinearizable, NotSteady } from "./violations.ts";
import { SafetyChecker } from "./safety-checker.ts";
import { runSpell } from "./spells/spell.ts";
import { type DrainPromises, familyOf, hashText, World } from "./world.ts";
import { foundedAt } from "../../engine/storage/folder/origin.ts";

export interface SimulationOptions {
  readonly seed: number;
  readonly drainPromises: DrainPromises;
  /** Overrides parts of the plan drawn from the seed. */
  readonly overrides?: PlanOverrides;
  /**
   * Two releases, given by their message codecs. Computers are updated from one to the other during the fault phase.
   * Some roll back in between.
   */
  readonly update?: { readonly from: PeerCodec; readonly to: PeerCodec };
  /**
   * Whether to skip ticks that have no effect, which is much faster. Otherwise each tick of each member is an event.
   * Default: true.
   */
  readonly skipIdleTicks?: boolean;
  /** Receives the trace of the run, line by line. */
  readonly log?: (line: string) => void;
}

export interface SimulationReport {
  readonly seed: number;
  readonly size: number;
  readonly simulatedMs: number;
  readonly events: number;
  readonly messages: number;
  readonly operations: number;
  readonly acknowledged: number;
  /**
   * How often each fault was injected. Network faults count once per message. `drift` is 1 if the clocks run at
   * different rates.
   */
  readonly faults: Readonly<Record<string, number>>;
  /** How often each event, message, record, effect and chosen command occurred. */
  readonly reached: ReadonlyMap<string, number>;
  /** The lowest state version among the running members at the end of the run. */
  readonly stateVersion: number;
  /** A checksum of the whole trace: the same for the same seed. */
  readonly fingerprint: number;
}

/**
 * Runs one cluster from one seed. During the fault phase faults are injected at random, and nothing unsafe may happen.
 * Then a quorum heals, and later everything, and each time the cluster must make progress within a bound. Some runs end
 * with a spell. Throws the violation that it finds.
 */
export async function simulate(options: SimulationOptions): Promise<SimulationReport> {
  const { seed, overrides, log } = options;
  const plan = drawPlan(seed, overrides);
  const choose = (name: string, usual: number, least: number): number => {
    const value = plan.tinyBounds ? drawBound(seed, name, usual, least) : usual;
    if (value !== usual) log?.(`0.000 bound ${name} is ${value}`);
    return value;
  };
  return withBounds(choose, () => new Simulation(options, plan).run());
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #world: World;
  readonly #plan: Plan;
  readonly #bounds: Bounds;
  readonly #computers: Computer[];
  readonly #network: Network;
  readonly #faults: Faults;
  readonly #clients: Clients;
  readonly #checker: SafetyChecker;
  readonly #administrator: Administrator;
  readonly #sessionRandom: SeededRandom;
  readonly #updated = new Set<number>();
  #fingerprint = 0;

  constructor(options: SimulationOptions, plan: Plan) {
    this.#options = options;
    const world = (this.#world = new World(options.seed, options.drainPromises));
    this.#plan = plan;
    this.#bounds = boundsFor(plan);
    const log = (line: string): void => this.#log(line);
    const configuration = scenarioConfiguration(plan.size);
    const bootstrap = { cluster: "c".repeat(32), origin: foundedAt(0), configuration, configurationSlot: slot(0) };
    this.#checker = new SafetyChecker(configuration, plan.limits, log, this.#bounds.silentMs);
    const { limits, stateLimits, segmentBytes, snapshotBytes, snapshotPartBytes } = plan;
    // Faults added later draw from their own stream, so that older seeds still lead to the same run.
    const laterRandom = new SeededRandom(familyOf(options.seed) ^ 0x1b873593);
    this.#computers = Array.from({ length: plan.size + plan.spares }, (_, index) => {
      return new Computer(index + 1, plan.clockRates[index] ?? 1, index < plan.size ? bootstrap : null, {
        world,
        network: () => this.#network,
        checker: this.#checker,
        limits,
        thrifty: plan.thrifty,
        stateLimits,
        segmentBytes,
        snapshotBytes,
        snapshotPartBytes,
        syncMs: (computer) => this.#faults.syncMs(computer),
        callMs: () => this.#faults.callMs(),
        codec: (computer) => this.#codecOf(computer),
        isRemembered: (computer, records) => this.#isRemembered(computer, records),
        skipIdleTicks: options.skipIdleTicks ?? true,
      });
    });
    const { cluster } = bootstrap;
    this.#network = new Network(world, () => this.#faults.network, this.#computers, plan.climate);
    this.#clients = new Clients({ world, computers: () => this.#active(), plan });
    this.#administrator = new Administrator({
      world,
      computers: this.#computers,
      checker: this.#checker,
      cluster,
      laterRandom: laterRandom.fork(),
      log,
    });
    this.#faults = new Faults({
      world,
      computers: this.#computers,
      network: () => this.#network,
      checker: this.#checker,
      administrator: this.#administrator,
      plan,
      laterRandom,
      log,
      burst: (computer) => this.#clients.burst(computer),
      lull: (ms) => this.#clients.pauseFor(ms),
    });
    this.#sessionRandom = world.random.fork();
    log(`seed ${options.seed}: ${JSON.stringify(plan)}`);
  }

  #codecOf(computer: number): PeerCodec {
    const { update } = this.#options;
    if (update === undefined) return peerCodec(STORE);
    return this.#updated.has(computer) ? update.to : update.from;
  }

  /**
   * Restarts one computer after another with the later release, evenly spread over the fault phase. Every second
   * computer rolls back to the earlier release for a while, and at the end all of them try to roll back, one after
   * another.
   */
  #updateOneByOne(): void {
    const stepMs = this.#plan.faultPhaseMs / (2 * this.#computers.length + 2);
    const visit = (computer: Computer, fromMs: number): void => {
      this.#world.after(fromMs + stepMs * 0.4, () => this.#restartWith(computer, "earlier"));
      this.#world.after(fromMs + stepMs * 0.8, () => this.#restartWith(computer, "later"));
    };
    this.#computers.forEach((computer, index) => {
      this.#world.after(stepMs * (index + 1), () => this.#restartWith(computer, "later"));
      if (index % 2 === 0) visit(computer, stepMs * (index + 1));
      visit(computer, stepMs * (this.#computers.length + index + 1));
    });
  }

  #restartWith(computer: Computer, release: "earlier" | "later"): void {
    this.#log(`${computer.number} gets the ${release} release`);
    if (release === "later") this.#updated.add(computer.number);
    else this.#updated.delete(computer.number);
    if (computer.paused || !(computer.running || computer.refusesFolder)) return;
    computer.kill();
    computer.start();
  }

  /** Computers that belong to the cluster, or are joining it. */
  #active(): Computer[] {
    return this.#computers.filter((computer) => computer.joined && !computer.retired);
  }

  /**
   * A peer that does not remember the lost records would let a restored volume vote, and the history could fork (rule
   * 13, lost disk, new member).
   */
  #isRemembered(number: number, records: number): boolean {
    const others = this.#active().filter((computer) => computer.number !== number);
    return others.length > 0 && others.every((computer) => computer.knownRecords(number) > records);
  }

  #log(line: string): void {
    const timed = `${this.#world.nowMs.toFixed(3)} ${line}`;
    this.#fingerprint = hashText(timed, this.#fingerprint);
    this.#options.log?.(timed);
  }

  async run(): Promise<SimulationReport> {
    for (const computer of this.#active()) computer.start();
    this.#clients.start();
    this.#clients.startSessions(this.#plan.sessions, this.#sessionRandom);
    this.#clients.startCoordinators(this.#plan.coordinators, new SeededRandom(this.#options.seed ^ 0x5be0cd19));
    this.#clients.startTenants(this.#plan.tenants, new SeededRandom(this.#options.seed ^ 0x71374491));
    this.#faults.start();
    if (this.#options.update !== undefined) this.#updateOneByOne();
    await this.#world.run(this.#plan.faultPhaseMs);
    this.#clients.probe();
    if (this.#plan.quiet) await this.#pauseClients();
    if (this.#faults.healQuorum(this.#plan.unhealedPartition)) await this.#checkWithQuorum();
    this.#faults.heal();
    await this.#expectProgress("everything had healed");
    const flapsOfLeader = this.#faults.flapSomething(this.#bounds.steadyMs);
    await this.#expectSteadyLeader("everything had healed", { most: flapsOfLeader ? 1 : 0 });
    await this.#expectConvergence();
    await this.#expectLeasesEnd();
    this.#checkHistory();
    const drift = Math.max(...this.#plan.clockRates) - Math.min(...this.#plan.clockRates);
    const jumpMs = MAX_STEP_MS * (this.#faults.counts["clockStep"] ?? 0);
    const state = new StoreState(this.#plan.stateLimits);
    checkJournal(this.#clients.journal, this.#checker, state, { drift, jumpMs });
    await runSpell({
      world: this.#world,
      plan: this.#plan,
      bounds: this.#bounds,
      faults: this.#faults,
      network: this.#network,
      checker: this.#checker,
      voters: this.#computersOf(this.#checker.configuration.voters),
      random: this.#world.random.fork(),
      log: (line) => this.#log(line),
    });
    return this.#report();
  }

  /**
   * Lets outstanding requests finish, and starts no new ones until an idle leader must have noticed the state of its
   * disk.
   */
  async #pauseClients(): Promise<void> {
    this.#clients.pauseFor(this.#bounds.underWayMs + this.#bounds.stallMs);
    await this.#world.run(this.#world.nowMs + this.#bounds.underWayMs);
  }

  async #checkWithQuorum(): Promise<void> {
    const when = "a quorum had healed";
    const stays = (): boolean => this.#faults.quorumStays;
    if (this.#plan.quiet && (await this.#runUndisturbed(this.#bounds.stallMs, stays)))
      await this.#expectSteppedDown(stays);
    await this.#expectProgress(when, stays);
    if (await this.#expectSteadyLeader(when, { most: 1, canStay: stays })) await this.#expectSteppedDown(stays);
    // A full disk has an effect only once the reserved space is used up, so check a second time.
    await this.#expectProgress(when, stays);
  }

  /** Waits for the acknowledgement of a write that started after all earlier messages arrived. */
  async #expectProgress(when: string, canProgress: () => boolean = () => true): Promise<void> {
    const fromMs = this.#world.nowMs + this.#bounds.underWayMs;
    const progressed = (): boolean => this.#clients.newestAcknowledgedMs >= fromMs;
    await this.#world.run(this.#world.nowMs + this.#bounds.recoveryMs, () => progressed() || !canProgress());
    if (!progressed() && canProgress())
      throw new NoProgress(`no write was acknowledged within ${this.#bounds.recoveryMs} ms after ${when}`);
  }

  /**
   * Leadership must stay where it is: neither a member that cannot hear the leader nor a flapping link may depose it
   * (rule 7, pre-vote; rule 8, quorum-connected leader). Membership changes may move leadership, because a leader that
   * is being removed hands over. Returns whether no such change interfered.
   */
  async #expectSteadyLeader(
    when: string,
    { most, canStay = () => true }: { readonly most: number; readonly canStay?: () => boolean },
  ): Promise<boolean> {
    const before = this.#checker.highestWon;
    const undisturbed = await this.#runUndisturbed(this.#bounds.steadyMs, canStay);
    const leaders = this.#checker.servedAbove(before);
    // A leader that lacks space must hand over (rule 15, full disk). It may have taken over before its disk filled up,
    // or before its cut links timed out. That excuses each such member once: afterwards it knows better.
    const excused = new Set(leaders.filter((leader) => this.#faults.lacksSpace(leader)));
    const began = leaders.length - excused.size;
    if (began > most)
      throw new NotSteady(
        `${began} leaders took over within ${this.#bounds.steadyMs} ms of the first write after ${when}`,
      );
    return undisturbed;
  }

  /** Returns false if a membership change, or the loss of the healed quorum, ended the wait early. */
  async #runUndisturbed(ms: number, canStay: () => boolean): Promise<boolean> {
    const untilMs = this.#world.nowMs + ms;
    await this.#world.run(untilMs, () => this.#administrator.busy || !canStay());
    return this.#world.nowMs >= untilMs;
  }

  /**
   * A leader whose disk does not respond must step down, even if its followers' disks form a quorum (rule 9, stalled
   * disk).
   */
  async #expectSteppedDown(canStay: () => boolean): Promise<void> {
    const { stalled } = this.#faults;
    if (stalled?.member?.leads !== true) return;
    // An earlier hang counts as a slow sync, and makes the leader more patient with its disk. Its clock may be slow.
    const longerMs = 1.2 * (stalled.member.timeouts.diskStallMs - DEFAULT_TIMINGS.diskStallMs);
    if (longerMs > 0 && !(await this.#runUndisturbed(longerMs, canStay))) return;
    if (stalled.member?.leads !== true) return;
    throw new Violation(
      `member ${stalled.number} still leads although its disk has been hanging since a quorum healed`,
    );
  }

  /** All operations must end, and all members must reach the same state. */
  async #expectConvergence(): Promise<void> {
    this.#clients.stop();
    this.#administrator.stop();
    await this.#world.run(
      this.#world.nowMs + this.#bounds.recoveryMs,
      () =>
        this.#clients.open === 0 &&
        this.#clients.unanswered === 0 &&
        !this.#administrator.busy &&
        this.#hasConverged() &&
        this.#hasUpgradedState(),
    );
    if (this.#administrator.busy)
      throw new NoProgress(
        `a membership change did not finish within ${this.#bounds.recoveryMs} ms after everything had healed`,
      );
    if (this.#clients.open > 0)
      throw new NoProgress(
        `${this.#clients.open} operations did not finish within ${this.#bounds.recoveryMs} ms after everything had healed`,
      );
    if (this.#clients.unanswered > 0)
      throw new NoProgress(
        `running members left ${this.#clients.unanswered} requests unanswered for ${this.#bounds.recoveryMs} ms after everything had healed`,
      );
    if (!this.#hasConverged())
      throw new NoProgress(
        `the members did not reach the same slot and ballot within ${this.#bounds.recoveryMs} ms after everything had healed`,
      );
    if (!this.#hasUpgradedState())
      throw new NoProgress(
        `the state did not get the version that all members understand within ${this.#bounds.recoveryMs} ms after everything had healed`,
      );
  }

  /** The computers of all members, including those that are gone for good. */
  get #members(): Computer[] {
    return this.#computersOf(allMembers(this.#checker.configuration));
  }

  #computersOf(members: readonly MemberInfo[]): Computer[] {
    return members.map(({ id }) => this.#computers[memberNumber(id) - 1] as Computer);
  }

  /**
   * Whether the leader has raised the state version as far as possible (rule 25a, rolling updates). The leader cannot
   * know which versions a permanently lost member supports.
   */
  #hasUpgradedState(): boolean {
    const members = this.#members;
    if (members.some(({ member }) => member === null)) return true;
    const understood = Math.min(STATE_VERSIONS.newest, ...members.map(({ version }) => version));
    return members.every(({ member }) => member?.state.version === understood);
  }

  /** Leases are no longer being renewed, so each must expire within its TTL plus a short delay (rule 25, leases). */
  async #expectLeasesEnd(): Promise<void> {
    // A removed member keeps the state that it had when it left.
    const hasDeadlines = (): boolean => this.#members.some(({ member }) => member?.state.hasDeadlines === true);
    const boundMs =
      MAX_TTL_MS * Math.max(...this.#plan.clockRates, 1 / Math.min(...this.#plan.clockRates)) +
      this.#bounds.lateLeaseMs;
    await this.#world.run(this.#world.nowMs + boundMs, () => !hasDeadlines());
    if (hasDeadlines()) throw new NoProgress(`a lease that nobody renews did not end within ${boundMs} ms`);
  }

  #hasConverged(): boolean {
    const working = this.#members.filter((computer) => computer.joined && !computer.retired);
    const slots = working.map(({ member }) => member?.appliedSlot ?? -1);
    return slots[0] !== -1 && slots.every((slot) => slot === slots[0]) && this.#haveOneBallot(working);
  }

  /**
   * A member that promised a higher ballot than the leader's rejects the leader's messages and does not help it (rule
   * 7, pre-vote).
   */
  #haveOneBallot(computers: readonly Computer[]): boolean {
    const [first, ...others] = computers.map(({ member }) => member?.status().ballot ?? ZERO_BALLOT);
    return first !== undefined && others.every((ballot) => ballotsEqual(ballot, first));
  }

  #checkHistory(): void {
    const verdict = checkHistory(this.#clients.operations);
    if (verdict.verdict === "ok") return;
    if (verdict.verdict === "undecided") throw new Error(`cannot check the history: ${verdict.reason}`);
    const [violation] = verdict.violations;
    if (violation === undefined) throw new Error("the checker reported a violation without details");
    const where = violation.key === undefined ? "" : `key ${violation.key}: `;
    throw new NotLinearizable(`${where}${violation.reason}`, clientTrace(violation, this.#clients.operations));
  }

  #report(): SimulationReport {
    return {
      seed: this.#options.seed,
      size: this.#plan.size,
      simulatedMs: this.#world.nowMs,
      events: this.#world.events,
      messages: this.#network.messages,
      operations: this.#clients.operations.length,
      acknowledged: this.#clients.acknowledged,
      faults: {
        ...this.#faults.counts,
        ...this.#network.counts,
        drift: this.#plan.clockRates.some((rate) => rate !== 1) ? 1 : 0,
      },
      reached: this.#checker.reached,
      stateVersion: Math.min(...this.#active().flatMap(({ member }) => member?.state.version ?? [])),
      fingerprint: this.#fingerprint,
    };
  }
}
