import { availableParallelism } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { drawLatencyProfile } from "../latency-profile.ts";
import { SHAPES, type Shape } from "../partitions.ts";
import { FAULTS, type Fault, LAST_SEED, type PlanOverrides, LIVENESS_FAULTS } from "../plan.ts";

export interface Flags {
  readonly seed?: number;
  readonly seeds: number;
  readonly from: number;
  readonly minutes?: number;
  readonly jobs: number;
  /** Maximum real time per seed, in milliseconds. */
  readonly limitMs?: number;
  readonly overrides: PlanOverrides;
}

/** The flags as commander parses them. Some are named differently in `PlanOverrides`: `rate` is `perSecond`. */
type Raw = Omit<Flags, "overrides" | "limitMs"> &
  Omit<PlanOverrides, "faultPhaseMs" | "perSecond" | "longValueBytes" | "unhealedPartition"> & {
    readonly limit?: number;
    readonly faultPhase?: number;
    readonly rate?: number;
    readonly longValue?: number;
    readonly unhealed?: Shape;
  };

const MAX_MEMBERS = 9;
const MS = 1_000;

/** Parses the command line. */
export function readFlags(argv: readonly string[]): Flags {
  const command = new Command("npm run sim --").description(
    "Run simulated clusters with random faults, and check that they stay safe and recover. Each seed is one run.",
  );
  addSearchOptions(command);
  addPlanOptions(command);
  const planned = command.options.filter(({ helpGroupHeading, long }) => helpGroupHeading && long !== "--size");
  command.addOption(
    new Option("--lifetimes", "run whole lifetimes: bootstrap, corrupt disks, recovery, restore and a new bootstrap")
      .helpGroup("Options:")
      .conflicts(planned.map((option) => option.attributeName())),
  );
  const { seed, seeds, from, minutes, jobs, limit, ...plan } = command.parse(argv).opts<Raw>();
  const { faultPhase, rate, longValue, unhealed, ...sameName } = plan;
  const { size, spares } = plan;
  if (minutes === undefined && from + seeds - 1 > LAST_SEED)
    command.error(`error: ${seeds} seeds starting at ${from} would go beyond the highest seed, ${LAST_SEED}`);
  if ((size ?? 1) + (spares ?? 0) > MAX_MEMBERS)
    command.error(`error: ${size} members and ${spares} spare computers are more than ${MAX_MEMBERS} computers`);
  const overrides = defined({
    ...sameName,
    faultPhaseMs: faultPhase === undefined ? undefined : faultPhase * MS,
    perSecond: rate,
    longValueBytes: longValue,
    unhealedPartition: unhealed,
  });
  return {
    seeds,
    from,
    jobs,
    overrides,
    ...defined({ seed, minutes, limitMs: limit === undefined ? undefined : limit * MS }),
  };
}

function addSearchOptions(command: Command): void {
  command
    .addOption(
      new Option("--seed <seed>", "run only this seed and print its trace")
        .argParser(parseSeed)
        .conflicts(["seeds", "from", "minutes", "jobs"]),
    )
    .option("--seeds <count>", "number of seeds to run", parseCount, 100)
    .option("--from <seed>", "first seed", parseSeed, 1)
    .option("--minutes <minutes>", "run seeds for this long, instead of a fixed number", parsePositive)
    .option("--jobs <count>", "seeds to run in parallel, each in its own thread", parseCount, availableParallelism())
    .option("--limit <seconds>", "real time after which a seed fails because it does not finish", parsePositive);
}

function addPlanOptions(command: Command): void {
  command
    .optionsGroup("Options that replace what the seed draws:")
    .option("--size <members>", "number of members", parseSize)
    .option(
      "--spares <computers>",
      `computers that can join later; at most ${MAX_MEMBERS} with the members`,
      parseSpares,
    )
    .option("--fault-phase <seconds>", "simulated time during which faults are injected (default: 20)", parsePositive)
    .option("--clients <count>", "number of clients", parseCount)
    .option("--sessions <count>", "number of additional clients that write under sessions", parseNatural)
    .option(
      "--coordinators <count>",
      "number of additional clients that use transactions, leases and a lock",
      parseNatural,
    )
    .option("--tenants <count>", "number of additional clients that have a principal and change users", parseNatural)
    .option("--contenders <count>", "number of additional clients that wait for locks", parseNatural)
    .option("--keys <count>", "number of keys", parseCount)
    .option("--rate <count>", "operations per simulated second, all clients together (approximate)", parseCount)
    .option("--long-value <bytes>", "size of one in ten values (default: 300)", parseCount)
    .option(
      "--latency-profile <profile>",
      "lasting speed of links and disks: fast, slow (the seed draws how slow), or for example rtt=110,mbit=20,sync=250; " +
        "sync=0/0/250 differs by computer, and rtt=0+at=10,rtt=300 changes after 10 s",
      parseLatencyProfile,
    )
    .addOption(new Option("--liveness-fault <fault>", "lasting fault at the end of the run").choices(LIVENESS_FAULTS))
    .addOption(new Option("--unhealed <shape>", "partition that remains while a quorum heals").choices(SHAPES))
    .option("--without <faults>", `faults to leave out, from: ${["network", ...FAULTS].join(",")}`, parseFaults);
}

/** The command that replays a seed with these overrides. */
export function replayCommand(seed: number, overrides: PlanOverrides): string {
  const { lifetimes, faultPhaseMs, perSecond, longValueBytes, unhealedPartition, without, ...rest } = overrides;
  const { latencyProfile, livenessFault, ...sameName } = rest;
  const flags = defined({
    ...sameName,
    "fault-phase": faultPhaseMs === undefined ? undefined : faultPhaseMs / MS,
    rate: perSecond,
    "long-value": longValueBytes,
    "latency-profile": latencyProfile,
    "liveness-fault": livenessFault,
    unhealed: unhealedPartition,
    without: without === undefined || without.length === 0 ? undefined : without.join(),
  });
  return [
    `npm run sim -- ${lifetimes ? "--lifetimes " : ""}--seed ${seed}`,
    ...Object.entries(flags).map(([name, value]) => `--${name} ${value}`),
  ].join(" ");
}

type Defined<T> = { [K in keyof T]?: Exclude<T[K], undefined> };

function defined<T extends object>(values: T): Defined<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Defined<T>;
}

function parseCount(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) throw new InvalidArgumentError("It must be a positive integer.");
  return value;
}

function parseSeed(text: string): number {
  const value = parseCount(text);
  if (value > LAST_SEED) throw new InvalidArgumentError(`It must be at most ${LAST_SEED}.`);
  return value;
}

function parseSpares(text: string): number {
  const value = parseNatural(text);
  if (value >= MAX_MEMBERS)
    throw new InvalidArgumentError(
      `It must be below ${MAX_MEMBERS}: there are at most ${MAX_MEMBERS} computers, members included.`,
    );
  return value;
}

function parseNatural(text: string): number {
  return text === "0" ? 0 : parseCount(text);
}

function parsePositive(text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value <= 0) throw new InvalidArgumentError("It must be a positive number.");
  return value;
}

function parseSize(text: string): number {
  const value = parseCount(text);
  if (value > MAX_MEMBERS) throw new InvalidArgumentError(`It must be at most ${MAX_MEMBERS}.`);
  return value;
}

function parseLatencyProfile(text: string): string {
  try {
    drawLatencyProfile(0, text);
    return text;
  } catch (error) {
    throw new InvalidArgumentError((error as RangeError).message);
  }
}

function parseFaults(text: string): NonNullable<PlanOverrides["without"]> {
  const known: readonly (Fault | "network")[] = ["network", ...FAULTS];
  return text.split(",").map((name) => {
    const fault = known.find((candidate) => candidate === name);
    if (fault === undefined) throw new InvalidArgumentError(`Unknown fault ${name}. Known are: ${known.join(", ")}.`);
    return fault;
  });
}
