import type { Configuration } from "../../paxos/configuration.ts";
import { memberNumber } from "../scenario/names.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { Administrator } from "./administrator.ts";
import { periodAt, syncMsOf } from "./latency-profile.ts";
import type { Computer } from "./computer.ts";
import type { Network, NetworkFaults } from "./network.ts";
import { hasQuorumConnected, type Shape, SHAPES, type Path, cutPaths, reaches } from "./partitions.ts";
import { type Fault, FAULTS, LATER_FAULTS, NO_NETWORK_FAULTS, type Plan } from "./plan.ts";
import { LeaderIsolation } from "./leader-isolation.ts";
import type { SafetyChecker } from "./safety-checker.ts";
import type { World } from "./world.ts";

export interface FaultParts {
  readonly world: World;
  readonly computers: readonly Computer[];
  readonly network: () => Network;
  readonly plan: Plan;
  readonly burst: (computer: Computer) => void;
  readonly lull: (ms: number) => void;
  readonly administrator: Administrator;
  readonly checker: SafetyChecker;
  /** The random stream for `LATER_FAULTS`. It is separate so that they do not shift a seed's other draws. */
  readonly laterRandom: SeededRandom;
  readonly log: (line: string) => void;
}

const MAX_CLOCK_STEP_MS = 30_000;
/** Time between two checks for fenced members, which are then restarted. */
const FENCED_LOOK_MS = 400;
/** The maximum number of crashes in a crash loop. */
const MAX_CRASHES = 8;
/** Mean time from start to crash in a crash loop. */
const CRASHING_LIFE_MS = 150;
/** Mean time between disconnects of a flapping link. */
const FLAP_MS = 60;
/** The maximum number of disconnects of a flapping link. */
const MAX_FLAPS = 40;
/** Mean age of the copy from which a volume is restored. */
const RESTORE_AGE_MS = 3_000;
/** How often `#keepFull` fills a disk again, as if another process took the space that the member has freed. */
const TAKE_ROOM_MS = 20;
/** Mean duration of a pause of all clients. */
const LULL_MS = 1_500;
/** The longest pause of all clients. It may extend into the healed phase, where writes must succeed in time. */
const MAX_LULL_MS = 5_000;
/** The mean time of a slow job, such as the load of a snapshot. */
const SLOW_JOB_MS = 700;
const HEALTHY_SYNC_MS = 0.5;
const SLOW = 300;

/** Injects the planned faults, and heals them. */
export class Faults {
  /** How often each fault was injected. */
  readonly counts: Record<Fault, number> = Object.fromEntries(FAULTS.map((fault) => [fault, 0])) as Record<
    Fault,
    number
  >;
  readonly #parts: FaultParts;
  readonly #world: World;
  readonly #computers: readonly Computer[];
  /** One random stream per fault, so that leaving one out hardly changes the others. */
  readonly #randoms: Readonly<Record<Fault, SeededRandom>>;
  readonly #laterRandom: SeededRandom;
  readonly #random: SeededRandom;
  readonly #slow = new Set<Computer>();
  /** The computers whose disks hang, and since when. */
  readonly #hung = new Map<Computer, number>();
  /** How many `slowJobs` faults are in force. */
  #slowJobs = 0;
  #healed = false;
  #unhealedPaths: readonly Path[] = [];
  /** The computer whose disk stays full or hung after `healQuorum`, until all faults are healed. */
  #brokenDisk: Computer | null = null;
  /** Cached result of `quorumStays` for the configuration it was computed for. */
  #quorumCheck: { readonly configuration: Configuration; readonly stays: boolean } | null = null;

  constructor(parts: FaultParts) {
    this.#parts = parts;
    this.#world = parts.world;
    this.#computers = parts.computers;
    this.#random = parts.world.random.fork();
    this.#laterRandom = parts.laterRandom;
    this.#randoms = Object.fromEntries(
      FAULTS.map((fault) => [fault, (LATER_FAULTS.has(fault) ? parts.laterRandom : parts.world.random).fork()]),
    ) as Record<Fault, SeededRandom>;
  }

  get network(): NetworkFaults {
    return this.#healed ? NO_NETWORK_FAULTS : this.#parts.plan.network;
  }

  /** How long a sync takes on this computer now. Infinity while the disk hangs. */
  syncMs(number: number): number {
    const computer = this.#computers[number - 1] as Computer;
    if (this.#hung.has(computer)) return Infinity;
    const { latencyProfile, syncMs } = this.#parts.plan;
    const lastingMs = syncMsOf(periodAt(latencyProfile, this.#world.nowMs), number);
    if (this.#healed) return lastingMs + HEALTHY_SYNC_MS;
    return lastingMs + syncMs * (0.5 + this.#random.next()) * (this.#slow.has(computer) ? SLOW : 1);
  }

  /** How long any other disk call takes. Usually 0, which keeps runs short. */
  callMs(): number {
    return this.#healed || !this.#random.chance(0.05) ? 0 : this.#parts.plan.syncMs * 2 * this.#random.next();
  }

  /**
   * The delay that the `slowJobs` fault adds to a snapshot's load or write, a WAL read or a repair step. Loading a
   * peer's snapshot is always delayed. Most other jobs are not, or no member would get as far as loading one.
   */
  jobMs(number: number): number {
    const random = this.#randoms.slowJobs;
    if (this.#healed || this.#slowJobs === 0) return 0;
    if (this.#computers[number - 1]?.member?.problem === "loading")
      this.#world.after(0, () => this.#moveLeader(random));
    else if (random.chance(0.7)) return 0;
    return random.exponential(SLOW_JOB_MS);
  }

  /**
   * Transfers leadership while a member loads a snapshot. The new leader may still have the log entries that the
   * snapshot replaces.
   */
  #moveLeader(random: SeededRandom): void {
    const leader = this.#active().find(({ member }) => member?.leads === true);
    const others = this.#active().filter((computer) => computer !== leader && computer.member?.problem === null);
    const target = random.pickIfAny(others)?.member?.self ?? null;
    leader?.whenAwake(leader.boot, () => leader.member?.transferLeadership(target));
  }

  /** No sync of this computer returns until its disk is healed. */
  hang(computer: Computer): void {
    this.#parts.log(`the disk of ${computer.number} hangs`);
    if (!this.#hung.has(computer)) this.#hung.set(computer, this.#world.nowMs);
  }

  /** The time since the computer's disk began to hang; null if it answers. */
  hungMs(computer: Computer): number | null {
    const sinceMs = this.#hung.get(computer);
    return sinceMs === undefined ? null : this.#world.nowMs - sinceMs;
  }

  start(): void {
    for (const fault of FAULTS) if (this.#parts.plan.faults[fault] > 0) this.#scheduleNext(fault);
    this.#restartFenced();
  }

  /**
   * Heals everything except the given partition and at most one disk. Does so only if a majority of voters with working
   * disks stays connected. Returns whether it did; otherwise nothing is healed.
   */
  healQuorum(unhealedPartition: Shape): boolean {
    const { checker, plan } = this.#parts;
    const active = this.#active().map(({ number }) => number);
    const voters = checker.configuration.voters.map(({ id }) => memberNumber(id));
    const paths = cutPaths(unhealedPartition, active, this.#pickTarget(this.#random).number, this.#random);
    const corrupt = voters.filter((number) => (this.#computers[number - 1] as Computer).isCorrupt);
    const isolated = corrupt.flatMap((number) => cutPaths("alone", voters, number, this.#random));
    if (!checker.membershipSettled || !hasQuorumConnected([...paths, ...isolated], voters)) return false;
    this.#unhealedPaths = [...paths, ...isolated];
    this.#brokenDisk = plan.unhealedDisk === "works" ? null : this.#drawBrokenDisk(voters);
    const disk = this.#brokenDisk === null ? "" : `, and ${this.#brokenDisk.number}'s disk is ${plan.unhealedDisk}`;
    this.#parts.log(
      `a quorum heals; still partitioned: ${unhealedPartition} (${paths.map((path) => path.join(">")).join(" ")})${disk}`,
    );
    this.#repair();
    if (this.#brokenDisk !== null && plan.unhealedDisk === "full") this.#keepFull(this.#brokenDisk);
    else if (this.#brokenDisk !== null) this.hang(this.#brokenDisk);
    this.#parts.network().cut(paths);
    this.#quorumCheck = null;
    return true;
  }

  /**
   * Whether the current voters still include a connected quorum. A membership change requested earlier can complete
   * after the healing and break that: say a cluster of three loses its third member while its second is cut off.
   */
  get quorumStays(): boolean {
    const { checker } = this.#parts;
    const { configuration } = checker;
    // Cache the result per configuration, because this getter runs before every simulated event.
    if (configuration !== this.#quorumCheck?.configuration) {
      const stays = this.#reachQuorum(
        configuration.voters.map(({ id }) => memberNumber(id)),
        this.#brokenDisk,
      );
      this.#quorumCheck = { configuration, stays };
    }
    return checker.membershipSettled && this.#quorumCheck.stays;
  }

  /** Picks the computer whose disk stays broken, among those that a quorum does not need. Prefers the leader. */
  #drawBrokenDisk(voters: readonly number[]): Computer | null {
    const among = this.#active().filter((computer) => this.#reachQuorum(voters, computer));
    const leaders = among.filter(({ member }) => member?.leads === true);
    return this.#laterRandom.pickIfAny(leaders.length > 0 && this.#laterRandom.chance(0.7) ? leaders : among) ?? null;
  }

  /** Keeps a computer's disk full until it is healed, as if another process took all space that the member frees. */
  #keepFull(computer: Computer): void {
    if (this.#brokenDisk !== computer) return;
    computer.disk.full = true;
    this.#world.after(TAKE_ROOM_MS, () => this.#keepFull(computer));
  }

  /**
   * Whether this computer's disk is being kept full, or it cannot reach a majority without the computer whose disk is.
   */
  lacksSpace(number: number): boolean {
    const full = this.#parts.plan.unhealedDisk === "full" ? this.#brokenDisk?.number : undefined;
    if (full === undefined) return false;
    const voters = this.#parts.checker.configuration.voters.map(({ id }) => memberNumber(id));
    const withSpace = reaches(this.#unhealedPaths, voters, number).filter((voter) => voter !== full);
    return number === full || withSpace.length <= voters.length / 2;
  }

  /** The computer whose disk hangs while only a quorum is healed. */
  get stalled(): Computer | null {
    return this.#parts.plan.unhealedDisk === "hung" ? this.#brokenDisk : null;
  }

  /** Whether one voter reaches a majority of the voters without the computer with the broken disk. */
  #reachQuorum(voters: readonly number[], broken: Computer | null): boolean {
    if (voters.length === 1) return voters[0] !== broken?.number;
    const isolated = broken === null ? [] : cutPaths("alone", voters, broken.number, this.#laterRandom);
    return hasQuorumConnected([...this.#unhealedPaths, ...isolated], voters);
  }

  /** Makes one link flap for `forMs`. Returns whether the link connects to the leader. */
  flapSomething(forMs: number): boolean {
    const random = this.#laterRandom;
    const followers = this.#active().filter(({ member }) => member?.leads !== true);
    const [a, b] = random.chance(0.5)
      ? [this.#pickTarget(random), random.pick(this.#active())]
      : [random.pickIfAny(followers), random.pickIfAny(followers)];
    if (a === undefined || b === undefined) return false;
    this.#flap(a.number, b.number, random, this.#world.nowMs + forMs);
    return a.member?.leads === true || b.member?.leads === true;
  }

  #flap(a: number, b: number, random: SeededRandom, untilMs: number): void {
    if (a === b || this.#world.nowMs >= untilMs) return;
    this.#parts.network().breakLink(a, b);
    this.#world.after(FLAP_MS * (0.5 + random.next()), () => this.#flap(a, b, random, untilMs));
  }

  /** Heals everything. */
  heal(): void {
    this.#parts.log("everything is healed");
    this.#brokenDisk = null;
    this.#repair();
  }

  #repair(): void {
    this.#healed = true;
    this.#slow.clear();
    this.#hung.clear();
    this.#parts.network().heal();
    for (const computer of this.#computers) {
      computer.disk.full = false;
      computer.disk.recover();
      computer.resume();
      if (computer.member !== null && computer.member.status.fence !== null) computer.kill();
      if (!computer.running && computer.joined && !computer.retired) computer.start();
    }
  }

  /** Computers that belong to the cluster, or are joining it. */
  #active(): Computer[] {
    return this.#computers.filter((computer) => computer.joined && !computer.retired);
  }

  #restartFenced(): void {
    this.#world.after(FENCED_LOOK_MS, () => {
      for (const computer of this.#computers) {
        if (computer.paused || computer.member === null || computer.member.status.fence === null) continue;
        this.#parts.log(`${computer.number} is fenced and restarts`);
        computer.kill();
        computer.start();
      }
      this.#restartFenced();
    });
  }

  #scheduleNext(fault: Fault): void {
    const random = this.#randoms[fault];
    this.#world.after(random.exponential(1_000) / this.#parts.plan.faults[fault], () => {
      if (this.#healed) return;
      this.#inject(fault, this.#pickTarget(random), random);
      this.#scheduleNext(fault);
    });
  }

  /** Often picks a leader, or a member that believes it leads: faults do the most harm there. */
  #pickTarget(random: SeededRandom): Computer {
    const active = this.#active();
    const leaders = active.filter(({ member }) => member?.leads === true);
    const among = random.chance(0.5) && leaders.length > 0 ? leaders : active;
    return random.pick(among);
  }

  /** Ends a fault after a random time, unless everything has been healed by then. */
  #endLater(random: SeededRandom, end: () => void): void {
    this.#world.after(random.exponential(this.#parts.plan.meanFaultMs), () => {
      if (!this.#healed) end();
    });
  }

  #inject(fault: Fault, computer: Computer, random: SeededRandom): void {
    if (computer.retired) return;
    const { number } = computer;
    this.counts[fault] += 1;
    this.#parts.log(`fault: ${fault}, computer ${number}`);
    switch (fault) {
      case "kill":
      case "powerLoss":
        if (fault === "kill") computer.kill();
        else computer.losePower();
        return this.#startLater(computer, random);
      case "crashLoop":
        return this.#crashLoop(computer, random, random.integer(2, MAX_CRASHES));
      case "pause":
        computer.pause();
        return this.#endLater(random, () => computer.resume());
      case "clockStep":
        return computer.stepClock(MAX_CLOCK_STEP_MS * random.next() ** 3);
      case "cutOneWay":
      case "cutBothWays": {
        const other = random.pick(this.#active()).number;
        return other === number
          ? undefined
          : this.#cut(
              fault === "cutOneWay"
                ? [[number, other]]
                : [
                    [number, other],
                    [other, number],
                  ],
              random,
            );
      }
      case "partition":
        return this.#partition(computer, random);
      case "breakLink": {
        const other = random.pick(this.#active()).number;
        return other === number ? undefined : this.#parts.network().breakLink(number, other);
      }
      case "isolateLeaders":
        return void new LeaderIsolation({
          ...this.#parts,
          computers: () => this.#active(),
          random,
          over: () => this.#healed,
        });
      case "burst":
        return this.#parts.burst(computer);
      case "lull":
        return this.#parts.lull(Math.min(MAX_LULL_MS, random.exponential(LULL_MS)));
      case "slowJobs":
        this.#slowJobs += 1;
        return this.#endLater(random, () => (this.#slowJobs -= 1));
      case "change":
        return this.#parts.administrator.change();
      case "changeTwice":
        return this.#parts.administrator.changeTwice();
      case "replace":
        return this.#parts.administrator.replace();
      case "flap":
        return this.#flap(
          number,
          random.pick(this.#active()).number,
          random,
          this.#world.nowMs + FLAP_MS * random.integer(1, MAX_FLAPS),
        );
      case "transfer": {
        const stopping = random.next() < 0.5;
        return computer.whenAwake(computer.boot, () => computer.member?.transferLeadership(null, { stopping }));
      }
      default:
        return this.#injectOnDisk(fault, computer, random);
    }
  }

  #injectOnDisk(
    fault: Extract<
      Fault,
      "slowDisk" | "hungDisk" | "fullDisk" | "failedSync" | "bitFlip" | "lostDisk" | "restoredDisk"
    >,
    computer: Computer,
    random: SeededRandom,
  ): void {
    switch (fault) {
      case "slowDisk":
        this.#slow.add(computer);
        return this.#endLater(random, () => this.#slow.delete(computer));
      case "hungDisk":
        this.hang(computer);
        return this.#endLater(random, () => this.#hung.delete(computer));
      case "fullDisk":
        computer.disk.full = true;
        return this.#endLater(random, () => (computer.disk.full = false));
      case "failedSync":
        return computer.disk.failSync();
      case "restoredDisk":
        return this.#restoreVolumeLater(computer, random);
      case "bitFlip":
      case "lostDisk":
        if (!this.#mayLose(computer)) return;
        if (fault === "bitFlip" && computer.reachable && random.chance(0.5)) return computer.corruptDisk();
        if (fault === "lostDisk") computer.loseDisk();
        else {
          computer.losePower();
          computer.corruptDisk();
        }
        return this.#startLater(computer, random);
    }
  }

  /**
   * Takes a copy of the volume now and restores the volume from it later, as an operator might when trying to repair a
   * member.
   */
  #restoreVolumeLater(computer: Computer, random: SeededRandom): void {
    const copy = computer.disk.copy();
    this.#world.after(RESTORE_AGE_MS * (0.5 + random.next()), () => {
      if (this.#healed || computer.retired || !this.#mayLose(computer)) return;
      this.#parts.log(`the volume of ${computer.number} is restored from an old copy`);
      computer.restoreVolume(copy);
      computer.start();
    });
  }

  #startLater(computer: Computer, random: SeededRandom): void {
    this.#endLater(random, () => computer.running || computer.retired || computer.start());
  }

  /** The process crashes soon after each start, so that messages for earlier boots arrive in later ones. */
  #crashLoop(computer: Computer, random: SeededRandom, crashes: number): void {
    if (this.#healed || computer.retired || crashes === 0) return;
    computer.kill();
    computer.start();
    this.#world.after(random.exponential(CRASHING_LIFE_MS), () => this.#crashLoop(computer, random, crashes - 1));
  }

  /**
   * Whether this computer's disk may be lost or corrupted: a majority of voters must stay intact, and no membership
   * change may be in progress.
   */
  #mayLose(computer: Computer): boolean {
    const { checker, administrator } = this.#parts;
    if (administrator.busy || !checker.membershipSettled) return false;
    const voters = checker.configuration.voters.map(({ id }) => this.#computers[memberNumber(id) - 1] as Computer);
    const corrupt = voters.filter((voter) => voter.isCorrupt || voter === computer).length;
    return corrupt <= Math.floor((voters.length - 1) / 2);
  }

  /**
   * Partitions the network around a computer. Often gives it a burst of writes at the same time, so that too few
   * members accept those slots.
   */
  #partition(computer: Computer, random: SeededRandom): void {
    const shape = random.pick(SHAPES);
    this.#parts.log(`partition around ${computer.number}: ${shape}`);
    this.#cut(
      cutPaths(
        shape,
        this.#active().map(({ number }) => number),
        computer.number,
        random,
      ),
      random,
    );
    if (random.chance(0.5)) this.#parts.burst(computer);
  }

  #cut(paths: readonly Path[], random: SeededRandom): void {
    this.#parts.network().cut(paths);
    this.#endLater(random, () => this.#parts.network().restore(paths));
  }
}
