import { checkHistory } from "../linearizability/checker.ts";
import { MAX_STEP_MS } from "../../engine/member/time/log-clock.ts";
import { withBounds } from "../../base/codec/bound.ts";
import { type PeerCodec, peerCodec } from "../../engine/member/peers/peer-codec.ts";
import { DEFAULT_TIMINGS } from "../../paxos/interface.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { Violation } from "../scenario/violation.ts";
import { encodeCommand, NO_RETRY } from "../../store/commands.ts";
import { STORE, StoreState } from "../../store/store-state.ts";
import type { Bounds } from "./bounds.ts";
import { clientTrace } from "./client-trace.ts";
import { Clients } from "./clients.ts";
import { MAX_TTL_MS } from "./coordination/coordinator.ts";
import { checkJournal } from "./coordination/check-journal.ts";
import type { Faults } from "./faults.ts";
import type { Computer } from "./computer.ts";
import { drawBound, drawPlan, type Plan, type PlanOverrides } from "./plan.ts";
import { NoProgress, NotLinearizable, NotSteady } from "./violations.ts";
import type { SafetyChecker } from "./safety-checker.ts";
import { runLivenessPhase } from "./liveness/liveness-phase.ts";
import { type DrainPromises, hashText, World } from "./world.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import { countCommands } from "./decided-commands.ts";
import { SimulatedCluster } from "./simulated-cluster.ts";
import { storeProgram } from "./store-program.ts";

/** The TTL of the leases at the end of a run. The simulation waits for each to expire, so it is short. */
const LAST_TTL_MS = 300;
const RETRY_MS = 50;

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
 * Then a quorum heals, and later everything, and each time the cluster must make progress within a bound. Each voter
 * then leads once, and nothing may be left waiting. Some runs end with a liveness phase. Throws the violation that it
 * finds.
 */
export async function simulateStore(options: SimulationOptions): Promise<SimulationReport> {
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
  readonly #cluster: SimulatedCluster<StoreMember, Clients>;
  readonly #faults: Faults;
  readonly #clients: Clients;
  readonly #checker: SafetyChecker;
  readonly #sessionRandom: SeededRandom;
  readonly #updated = new Set<number>();
  #fingerprint = 0;

  constructor(options: SimulationOptions, plan: Plan) {
    this.#options = options;
    const world = (this.#world = new World(options.seed, options.drainPromises));
    this.#plan = plan;
    const log = (line: string): void => this.#log(line);
    this.#cluster = new SimulatedCluster({
      seed: options.seed,
      world,
      plan,
      log,
      program: storeProgram(plan.stateLimits),
      workload: (computers) => new Clients({ world, computers, plan }),
      codec: (computer) => this.#codecOf(computer),
    });
    ({ bounds: this.#bounds, faults: this.#faults, checker: this.#checker, workload: this.#clients } = this.#cluster);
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
    const stepMs = this.#plan.faultPhaseMs / (2 * this.#cluster.computers.length + 2);
    const visit = (computer: Computer, fromMs: number): void => {
      this.#world.after(fromMs + stepMs * 0.4, () => this.#restartWith(computer, "earlier"));
      this.#world.after(fromMs + stepMs * 0.8, () => this.#restartWith(computer, "later"));
    };
    this.#cluster.computers.forEach((computer, index) => {
      this.#world.after(stepMs * (index + 1), () => this.#restartWith(computer, "later"));
      if (index % 2 === 0) visit(computer, stepMs * (index + 1));
      visit(computer, stepMs * (this.#cluster.computers.length + index + 1));
    });
  }

  #restartWith(computer: Computer, release: "earlier" | "later"): void {
    this.#log(`${computer.number} gets the ${release} release`);
    if (release === "later") this.#updated.add(computer.number);
    else this.#updated.delete(computer.number);
    if (computer.paused || !(computer.running || computer.refusesDirectory)) return;
    computer.kill();
    computer.start();
  }

  #log(line: string): void {
    const timed = `${this.#world.nowMs.toFixed(3)} ${line}`;
    this.#fingerprint = hashText(timed, this.#fingerprint);
    this.#options.log?.(timed);
  }

  async run(): Promise<SimulationReport> {
    for (const computer of this.#cluster.active()) computer.start();
    this.#clients.start();
    this.#clients.startSessions(this.#plan.sessions, this.#sessionRandom);
    this.#clients.startCoordinators(this.#plan.coordinators, new SeededRandom(this.#options.seed ^ 0x5be0cd19));
    this.#clients.startTenants(this.#plan.tenants, new SeededRandom(this.#options.seed ^ 0x71374491));
    this.#clients.startContenders(this.#plan.contenders, new SeededRandom(this.#options.seed ^ 0x3956c25b));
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
    await this.#cluster.expectConvergence();
    await this.#expectLeasesEnd();
    this.#checkHistory();
    const drift = Math.max(...this.#plan.clockRates) - Math.min(...this.#plan.clockRates);
    // A clock jump can advance log time twice by up to `MAX_STEP_MS`. The `Ticker` first makes up the ticks that it had
    // planned to sleep through, and the rest of the jump then counts as one late tick.
    const jumpMs = 2 * MAX_STEP_MS * (this.#faults.counts["clockStep"] ?? 0);
    const state = new StoreState(this.#plan.stateLimits);
    checkJournal(this.#clients.journal, this.#checker, state, { drift, jumpMs });
    await this.#expectEachVoterEndsLease();
    await this.#cluster.expectEmptyQueues();
    await runLivenessPhase({
      world: this.#world,
      plan: this.#plan,
      bounds: this.#bounds,
      faults: this.#faults,
      network: this.#cluster.network,
      checker: this.#checker,
      voters: this.#cluster.computersOf(this.#checker.configuration.voters),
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
    // Check again that writes succeed, because a full disk has an effect only once its reserved space is used up.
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
    // Allow one extra leader change for each member that lacks disk space, because it must hand over
    // (rule 15, full disk). It may have won before its disk filled up or its links timed out, but must not win again.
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
    await this.#world.run(untilMs, () => this.#cluster.administrator.busy || !canStay());
    return this.#world.nowMs >= untilMs;
  }

  /**
   * A leader whose disk does not respond must step down, even if its followers' disks form a quorum (rule 9, stalled
   * disk).
   */
  async #expectSteppedDown(canStay: () => boolean): Promise<void> {
    const { stalled } = this.#faults;
    if (stalled?.member?.leads !== true) return;
    // Wait longer if an earlier slow sync has raised the leader's disk timeout. The 1.2 allows for a slow clock.
    const longerMs = 1.2 * (stalled.member.core.timeouts.diskStallMs - DEFAULT_TIMINGS.diskStallMs);
    if (longerMs > 0 && !(await this.#runUndisturbed(longerMs, canStay))) return;
    if (stalled.member?.leads !== true) return;
    throw new Violation(
      `member ${stalled.number} still leads although its disk has been hanging since a quorum healed`,
    );
  }

  /** Leases are no longer being renewed, so each must expire within its TTL plus a short delay (rule 25, leases). */
  async #expectLeasesEnd(): Promise<void> {
    // Check only current members, because a removed one keeps the leases that it had when it left.
    const hasDeadlines = (): boolean => this.#cluster.members.some(({ member }) => member?.state.hasDeadlines === true);
    const boundMs =
      MAX_TTL_MS * Math.max(...this.#plan.clockRates, 1 / Math.min(...this.#plan.clockRates)) +
      this.#bounds.lateLeaseMs;
    await this.#world.run(this.#world.nowMs + boundMs, () => !hasDeadlines());
    if (hasDeadlines()) throw new NoProgress(`a lease that nobody renews did not end within ${boundMs} ms`);
  }

  /**
   * Makes each voter lead in turn, and checks that it can grant a lease and expire it. Some damage from the faults,
   * such as a batch of writes that never got an outcome, shows only when its member leads.
   */
  async #expectEachVoterEndsLease(): Promise<void> {
    for (const voter of this.#cluster.computersOf(this.#checker.configuration.voters)) {
      const { member, number } = voter;
      if (member === null || !member.health().live) continue;
      this.#log(`${number} is asked to lead, and to end a lease`);
      await this.#retry(voter, `member ${number} did not become the leader`, () => {
        if (!member.leads) member.requestMembers({ type: "transfer", target: member.self }, () => {});
        return member.leads;
      });
      const lease = { id: BigInt(number), ttlMs: LAST_TTL_MS, nonce: number, retry: NO_RETRY };
      let isGranted = false;
      await this.#retry(voter, `member ${number} granted no lease`, () => {
        if (!isGranted)
          member.writes.submit(encodeCommand({ type: "grantLease", ...lease }), (outcome) => {
            isGranted ||= "type" in outcome && outcome.type === "leaseGranted";
          });
        return isGranted;
      });
      await this.#expectLeasesEnd();
    }
  }

  /**
   * Runs `attempt` in the computer's process until it returns true. Throws `NoProgress` after the time of a recovery.
   */
  async #retry(computer: Computer, failure: string, attempt: () => boolean): Promise<void> {
    const { recoveryMs } = this.#bounds;
    const untilMs = this.#world.nowMs + recoveryMs;
    for (let isDone = false; ;) {
      computer.whenAwake(computer.boot, () => (isDone = attempt()));
      if (isDone) return;
      if (this.#world.nowMs >= untilMs) throw new NoProgress(`${failure} within ${recoveryMs} ms`);
      await this.#world.run(this.#world.nowMs + RETRY_MS + this.#plan.stepMs);
    }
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
      messages: this.#cluster.network.messages,
      operations: this.#clients.operations.length,
      acknowledged: this.#clients.acknowledged,
      faults: {
        ...this.#faults.counts,
        ...this.#cluster.network.counts,
        drift: this.#plan.clockRates.some((rate) => rate !== 1) ? 1 : 0,
      },
      reached: new Map([...this.#checker.reached, ...countCommands(this.#checker)]),
      stateVersion: Math.min(...this.#cluster.active().flatMap(({ member }) => member?.state.version ?? [])),
      fingerprint: this.#fingerprint,
    };
  }
}
