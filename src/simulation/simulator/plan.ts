import { SNAPSHOT_PART_BYTES } from "../../engine/member/snapshots/snapshot-server.ts";
import { DEFAULT_LIMITS, type Limits } from "../../paxos/interface.ts";
import { MAX_SCENARIO_MEMBERS } from "../scenario/names.ts";
import { SeededRandom } from "../scenario/seeded-random.ts";
import { DEFAULT_STATE_LIMITS, type StateLimits } from "../../store/limits.ts";
import { type LatencyProfile, drawLatencyProfile, slowestStepMs } from "./latency-profile.ts";
import type { NetworkFaults } from "./network.ts";
import { SHAPES, type Shape } from "./partitions.ts";
import { familyOf, hashText } from "./world.ts";

/** Faults of computers, disks and links, and disruptive actions of clients and operators. Each has its own rate. */
export const FAULTS = [
  "kill",
  "powerLoss",
  "pause",
  "clockStep",
  "cutOneWay",
  "cutBothWays",
  "partition",
  "isolateLeaders",
  "breakLink",
  "slowDisk",
  "hungDisk",
  "fullDisk",
  "failedSync",
  "bitFlip",
  "lostDisk",
  "transfer",
  "burst",
  "change",
  "crashLoop",
  "flap",
  "changeTwice",
  "replace",
  "restoredDisk",
  "lull",
  "slowJobs",
] as const;
/** Faults that were added after seeds had been recorded. They use separate random streams, to preserve those runs. */
export const LATER_FAULTS: ReadonlySet<Fault> = new Set([
  "flap",
  "changeTwice",
  "replace",
  "restoredDisk",
  "lull",
  "slowJobs",
]);
export type Fault = (typeof FAULTS)[number];

/**
 * The faults for a run's last phase, in which one fault lasts long enough to check progress and reported health. With
 * `backlog`, a follower misses `BACKLOG_BYTES` of writes, and then catches up.
 */
export const LIVENESS_FAULTS = ["none", "partition", "hungDisk", "noQuorum", "backlog"] as const;
export type LivenessFault = (typeof LIVENESS_FAULTS)[number];
export const BACKLOG_BYTES = 32 * 1024 * 1024;

/** Seeds have 32 bits. Higher numbers would repeat the runs of lower ones. */
export const LAST_SEED = 0xffff_ffff;

/** Only seeds from here on may get tiny bounds or contenders, because lower seeds are recorded and must not change. */
export const FIRST_TINY_SEED = 20_000;

/** Everything that the seed decides before the run starts: the cluster, its load and its faults. */
export interface Plan {
  /** Voters at bootstrap, and computers that can join later. */
  readonly size: number;
  readonly spares: number;
  /** How long faults are injected, in simulated milliseconds. */
  readonly faultPhaseMs: number;
  readonly clients: number;
  /** Additional clients that write under sessions. */
  readonly sessions: number;
  /** Additional clients that use transactions, leases and a lock. */
  readonly coordinators: number;
  /** Additional clients that have a principal, and change etcd's users. */
  readonly tenants: number;
  /** Additional clients that wait on members for a lock or a semaphore. */
  readonly contenders: number;
  readonly keys: number;
  /** Most values are a few bytes long. One in ten is this long, so that slots differ in size. */
  readonly longValueBytes: number;
  /** Mean pause of a client between two operations. */
  readonly pauseMs: number;
  /** The mean pause for clients with sessions. */
  readonly sessionPauseMs: number;
  /** How long a client waits for a response. */
  readonly timeoutMs: number;
  /** How often each fault starts, per simulated second. */
  readonly faults: Readonly<Record<Fault, number>>;
  /** Mean duration of a fault. */
  readonly meanFaultMs: number;
  /** The network partition that remains after the fault phase, while the run checks that a quorum makes progress. */
  readonly unhealedPartition: Shape;
  /** The state of one member's disk after the fault phase, while the run checks that a quorum makes progress. */
  readonly unhealedDisk: "works" | "full" | "hung";
  /** Whether clients stop writing around the time that the quorum heals. */
  readonly quiet: boolean;
  /** The lasting fault at the end of the run. */
  readonly livenessFault: LivenessFault;
  readonly network: NetworkFaults;
  /** The mean time that a sync takes beyond its time in the latency profile, until the faults heal. */
  readonly syncMs: number;
  readonly latencyProfile: LatencyProfile;
  /** One round trip with a long value and one sync, at the slowest that the latency profile gets. */
  readonly stepMs: number;
  /** The rate of each computer's clock, relative to simulated time. */
  readonly clockRates: readonly number[];
  readonly limits: Limits;
  /** Whether the run shrinks internal queues and windows, to test the code that handles full ones. See `drawBound`. */
  readonly tinyBounds: boolean;
  /**
   * Limits on sessions and their results. Idempotency keys keep the production limits, because an expired key may
   * legitimately execute again.
   */
  readonly stateLimits: StateLimits;
  readonly segmentBytes: number;
  readonly snapshotBytes: number;
  /** Multiplies `snapshotBytes` for each computer, so that some still have the log that others have deleted. */
  readonly snapshotFactors: readonly number[];
  /** Size of the parts in which a snapshot is sent. */
  readonly snapshotPartBytes: number;
}

/** Overrides values that would otherwise be drawn from the seed. */
export interface PlanOverrides extends Partial<
  Pick<
    Plan,
    | "size"
    | "spares"
    | "faultPhaseMs"
    | "clients"
    | "sessions"
    | "coordinators"
    | "tenants"
    | "contenders"
    | "keys"
    | "longValueBytes"
    | "unhealedPartition"
    | "livenessFault"
  >
> {
  /** Operations per simulated second, all clients together, sessions included. Approximate, and bursts are extra. */
  readonly perSecond?: number;
  /** `fast`, `slow` for one that the seed draws, or periods such as `rtt=110,sync=250`. See `parseLatencyProfile`. */
  readonly latencyProfile?: string;
  /** Runs a whole lifetime instead of one cluster. Of the other overrides, only `size` applies. */
  readonly lifetimes?: boolean;
  /** Faults to leave out. */
  readonly without?: readonly (Fault | "network")[];
}

export const NO_NETWORK_FAULTS: NetworkFaults = {
  latencyMs: 0.2,
  jitterMs: 1,
  loss: 0,
  repetition: 0,
  reordering: 0,
  lateness: 0,
};

/**
 * Draws the plan of a seed. Each kind of fault is absent in some runs, rare in some and frequent in others. So a bug
 * that needs only one kind is not masked by the rest.
 */
export function drawPlan(wholeSeed: number, { latencyProfile: wanted, ...overrides }: PlanOverrides = {}): Plan {
  const seed = familyOf(wholeSeed);
  const latencyProfile = drawLatencyProfile(seed, wanted);
  const { longValueBytes = 300, livenessFault = drawLivenessFault(seed) } = overrides;
  const stepMs = slowestStepMs(latencyProfile, longValueBytes);
  const fast = { ...drawFastPlan(seed), latencyProfile, longValueBytes, stepMs, livenessFault };
  const plan = stepMs === 0 ? fast : slowedDown(fast);
  if (stepMs > 0 || livenessFault === "backlog") return override(withRealSizes(plan), overrides);
  // Use no tiny bounds in a run with a liveness phase, which expects that no request is refused as busy.
  const isTiny = seed >= FIRST_TINY_SEED && seed % 3 === 1 && livenessFault === "none";
  return override(isTiny ? withTinyBounds(plan, seed) : plan, overrides);
}

function withTinyBounds(plan: Plan, seed: number): Plan {
  const maxInflightBytes = drawBound(seed, "inflightBytes", plan.limits.maxInflightBytes, 500);
  return { ...plan, tinyBounds: true, limits: { ...plan.limits, maxInflightBytes } };
}

/**
 * Draws the size of an internal queue or window (a `Bound`) for a run that shrinks them. Half keep their usual size,
 * because one tiny queue can keep the load from filling the next. Each name has its own random stream, so adding a
 * bound changes no other.
 */
export function drawBound(seed: number, name: string, usual: number, least: number): number {
  const random = new SeededRandom(hashText(name, familyOf(seed)));
  return Math.min(usual, random.pick([usual, usual, usual, least, least, least * random.integer(2, 4)]));
}

/** Draws the lasting fault for a run's liveness phase. Most runs get none, because it at least doubles their time. */
function drawLivenessFault(seed: number): LivenessFault {
  const random = new SeededRandom(seed ^ 0x45282238);
  if (random.chance(0.8)) return "none";
  return random.chance(0.1) ? "backlog" : random.pick(["partition", "hungDisk", "noQuorum"]);
}

type FastPlan = Omit<Plan, "latencyProfile" | "longValueBytes" | "stepMs" | "livenessFault">;

function drawFastPlan(seed: number): FastPlan {
  const random = new SeededRandom(seed ^ 0x5bd1e995);
  const part = (most: number): number => random.pick([0, 0, most * random.next()]);
  const perSecond = random.pick([20, 20, 50, 200]);
  const drift = random.pick([0, 0, 0.001, 0.05]);
  const drawn: Omit<FastPlan, "pauseMs"> = {
    size: random.pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7, 9]),
    spares: random.pick([0, 0, 1, 2, 4]),
    faultPhaseMs: 20_000,
    clients: random.pick([2, 4, 8, 16]),
    sessions: 0,
    coordinators: 0,
    tenants: new SeededRandom(seed ^ 0x428a2f98).pick([0, 0, 2]),
    contenders: seed >= FIRST_TINY_SEED && seed % 5 === 2 ? 8 : 0,
    keys: random.integer(1, 4),
    sessionPauseMs: 60,
    timeoutMs: random.pick([300, 2_000, 10_000]),
    faults: drawFaults(random),
    meanFaultMs: random.pick([300, 1_000, 1_000, 3_000]),
    unhealedPartition: random.pick([...SHAPES, "hub", "bridge"]),
    unhealedDisk: "works",
    quiet: false,
    network: {
      latencyMs: random.pick([0.05, 0.5, 5]),
      jitterMs: random.pick([0.5, 5, 50]),
      loss: part(0.1),
      repetition: part(0.1),
      reordering: part(0.3),
      lateness: random.pick([0, 0, 0.003, 0.03]),
    },
    syncMs: random.pick([0.2, 2, 20]),
    clockRates: Array.from({ length: 9 }, () => 1 + drift * (2 * random.next() - 1)),
    tinyBounds: false,
    limits: {
      maxInflightBytes: DEFAULT_LIMITS.maxInflightBytes,
      retainedLogBytes: random.pick([0, 0, 2_000, 1_000_000]),
      maxMessageBytes: random.pick([500, 100_000]),
      maxUnchosenBytes: random.pick([4_000, 16_000_000]),
      maxChosenBytes: new SeededRandom(seed ^ 0x9b05688c).pick([0, 0, 2_000, DEFAULT_LIMITS.maxChosenBytes]),
      maxAheadBytes: seed % 2 === 0 ? 2_000 : DEFAULT_LIMITS.maxAheadBytes,
    },
    stateLimits: drawStateLimits(seed),
    snapshotPartBytes: new SeededRandom(seed ^ 0x510e527f).pick([SNAPSHOT_PART_BYTES, SNAPSHOT_PART_BYTES, 2_000, 300]),
    snapshotFactors: drawSnapshotFactors(seed),
    segmentBytes: random.pick([8_192, 65_536]),
    snapshotBytes: perSecond * random.pick([25, 100, 1_000, 50_000]),
  };
  const most = random.pick([0.3, 0.7, 1.5]) * Math.ceil(drawn.size / 3);
  const crashLoop = random.pick([0, 0, 0, 0.1, 0.3]);
  const sessions = random.pick([0, 0, 1, 3]);
  const pauseMs = (drawn.clients / perSecond) * 1_000;
  return {
    ...drawn,
    ...drawUnhealedDisk(seed),
    coordinators: drawCoordinators(seed),
    pauseMs,
    sessions,
    faults: { ...bounded(drawn, most), crashLoop, ...drawLaterFaults(seed) },
  };
}

/** Adapts a plan to slow links and disks: faults are rarer and clients wait longer, or nothing would ever succeed. */
function slowedDown(plan: Plan): Plan {
  const { stepMs, faults } = plan;
  const rates = FAULTS.map((fault) => [fault, faults[fault] / (1 + stepMs / 100)]);
  return {
    ...plan,
    faultPhaseMs: plan.faultPhaseMs + 10 * stepMs,
    timeoutMs: plan.timeoutMs + 5 * stepMs,
    faults: Object.fromEntries(rates) as Plan["faults"],
  };
}

/** Gives a plan realistic message and file sizes. Tiny ones allow only a few writes per round trip or sync. */
export function withRealSizes(plan: Plan): Plan {
  const { maxMessageBytes, maxUnchosenBytes } = DEFAULT_LIMITS;
  const isLarge = plan.livenessFault === "backlog" || plan.longValueBytes > plan.segmentBytes / 8;
  return {
    ...plan,
    limits: { ...plan.limits, maxMessageBytes, maxUnchosenBytes },
    snapshotPartBytes: SNAPSHOT_PART_BYTES,
    segmentBytes: isLarge ? 4 * 1024 * 1024 : 65_536,
    snapshotBytes: plan.snapshotBytes * (isLarge ? 1_000 : 1),
  };
}

/** Draws the rate of each fault. Those in `LATER_FAULTS` get 0 here; see `drawLaterFaults`. */
function drawFaults(random: SeededRandom): Plan["faults"] {
  const rate = (usual: number): number => usual * random.pick([0, 0, 1, 3, 10]);
  return {
    kill: rate(0.1),
    powerLoss: rate(0.1),
    pause: rate(0.1),
    clockStep: rate(0.03),
    cutOneWay: rate(0.1),
    cutBothWays: rate(0.1),
    partition: rate(0.2),
    isolateLeaders: rate(0.1),
    breakLink: rate(0.3),
    slowDisk: rate(0.1),
    hungDisk: rate(0.03),
    fullDisk: rate(0.02),
    failedSync: rate(0.1),
    bitFlip: random.pick([0, 0, 0, 0.1]),
    lostDisk: random.pick([0, 0, 0, 0.1]),
    transfer: rate(0.2),
    burst: rate(0.3),
    change: rate(0.2),
    crashLoop: 0,
    flap: 0,
    changeTwice: 0,
    replace: 0,
    restoredDisk: 0,
    lull: 0,
    slowJobs: 0,
  };
}

function drawSnapshotFactors(seed: number): number[] {
  const random = new SeededRandom(seed ^ 0x32440304);
  const factors = random.pick([[1], [1, 100]]);
  return Array.from({ length: MAX_SCENARIO_MEMBERS }, () => random.pick(factors));
}

function drawCoordinators(seed: number): number {
  return new SeededRandom(seed ^ 0x1f83d9ab).pick([0, 0, 2, 5]);
}

/**
 * Draws the rates of `LATER_FAULTS` from a separate random stream, so that the rest of a seed's plan stays the same.
 */
function drawLaterFaults(
  seed: number,
): Pick<Plan["faults"], "flap" | "changeTwice" | "replace" | "restoredDisk" | "lull" | "slowJobs"> {
  const random = new SeededRandom(seed ^ 0x3c6ef372);
  return {
    flap: random.pick([0, 0, 0.1, 0.5]),
    changeTwice: random.pick([0, 0, 0, 0.1, 0.3]),
    replace: random.pick([0, 1]),
    restoredDisk: random.pick([0, 0, 0.2]),
    lull: random.pick([0, 0, 0, 0.1]),
    slowJobs: random.pick([0, 0, 0.3, 1]),
  };
}

/** Draws the limits on sessions: small ones for half of the runs, because no run reaches those of production. */
function drawStateLimits(seed: number): StateLimits {
  const random = new SeededRandom(seed ^ 0x6a09e667);
  if (random.chance(0.5)) return DEFAULT_STATE_LIMITS;
  const sessionWindow = random.pick([2, 4, 1_024]);
  return {
    ...DEFAULT_STATE_LIMITS,
    sessionWindow,
    maxSessions: random.pick([1, 2, 100]),
    sessionIdleMs: random.pick([500, 2_000, 3_600_000]),
    maxSessionResults: random.pick([sessionWindow, 10_000]),
  };
}

/**
 * Draws whether one disk stays full or hung while only a quorum is healed. If so, the partition is often dropped,
 * because both together would rarely leave a quorum.
 */
function drawUnhealedDisk(seed: number): Partial<Plan> {
  const random = new SeededRandom(seed ^ 0x78dde6e4);
  const unhealedDisk = random.pick(["works", "works", "full", "hung"] as const);
  return {
    unhealedDisk,
    quiet: random.chance(0.3),
    ...(unhealedDisk !== "works" && random.chance(0.6) ? { unhealedPartition: "whole" as const } : {}),
  };
}

/** Faults that disable a computer or its links for a while. */
const LONG_FAULTS: readonly Fault[] = [
  "kill",
  "powerLoss",
  "pause",
  "cutOneWay",
  "cutBothWays",
  "partition",
  "slowDisk",
  "hungDisk",
  "fullDisk",
];

/**
 * Scales the rates down so that on average at most `most` computers are disabled at once. A cluster that never works
 * reveals little.
 */
function bounded({ faults, meanFaultMs }: Pick<Plan, "faults" | "meanFaultMs">, most: number): Plan["faults"] {
  const atOnce = LONG_FAULTS.reduce((sum, fault) => sum + faults[fault], 0) * (meanFaultMs / 1_000);
  if (atOnce <= most) return faults;
  const scaled = LONG_FAULTS.map((fault) => [fault, faults[fault] * (most / atOnce)]);
  return { ...faults, ...(Object.fromEntries(scaled) as Partial<Plan["faults"]>) };
}

function override(drawn: Plan, { without = [], perSecond, ...overrides }: Omit<PlanOverrides, "latencyProfile">): Plan {
  const faults = { ...drawn.faults };
  for (const fault of without) if (fault !== "network") faults[fault] = 0;
  const { latencyMs, jitterMs } = drawn.network;
  const network = without.includes("network") ? { ...NO_NETWORK_FAULTS, latencyMs, jitterMs } : drawn.network;
  const defined = Object.fromEntries(Object.entries(overrides).filter(([, value]) => value !== undefined));
  const unhealedDisk = without.includes(`${drawn.unhealedDisk}Disk` as Fault) ? "works" : drawn.unhealedDisk;
  const plan = { ...drawn, faults, network, unhealedDisk, ...defined };
  return {
    ...plan,
    ...(perSecond === undefined ? {} : evenPauses(plan, perSecond)),
    spares: Math.min(plan.spares, MAX_SCENARIO_MEMBERS - plan.size),
  };
}

/** Operations that all clients start per simulated second, on average. */
export function operationsPerSecond({ clients, sessions, pauseMs, sessionPauseMs }: Plan): number {
  return 1_000 * (clients / pauseMs + sessions / sessionPauseMs);
}

/** Gives all clients the same pause, so that together they start `perSecond` operations per second. */
function evenPauses(
  { clients, sessions }: Pick<Plan, "clients" | "sessions">,
  perSecond: number,
): Pick<Plan, "pauseMs" | "sessionPauseMs"> {
  const pauseMs = ((clients + sessions) / perSecond) * 1_000;
  return { pauseMs, sessionPauseMs: pauseMs };
}
