import { Command, InvalidArgumentError, Option } from "commander";
import { FLOODS } from "../test/stress/catalogue.ts";
import { API_ROWS } from "./etcd-api/rows.ts";
import { DISK_ROWS, NETWORK_ROWS } from "./slow/rows.ts";
import { ALL_TRIALS, LEADER_FAILURES, WORKLOADS } from "./workloads.ts";

export interface BenchOptions {
  /** Rounds of each workload. */
  readonly rounds: number;
  /** Rounds of each leader failure; null for the number that the failure names. */
  readonly gapRounds: number | null;
  /** Rounds of each trial. */
  readonly trialRounds: number;
  /** Factor for the operations per round of each workload and trial, and for the keys of the large store. */
  readonly scale: number;
  /** The ids of the workloads, trials and leader failures to measure. */
  readonly only: ReadonlySet<string>;
  readonly etcd: boolean;
  /** Duration of the stability run, which replaces the other measurements; null to run those. */
  readonly stabilityMinutes: number | null;
  /** Measure how a joining member affects writes, instead of the other measurements. */
  readonly join: boolean;
  /** Check the time limits of turns and stops, instead of the other measurements. */
  readonly timeLimits: boolean;
  /** Measure how a backup of this many MiB affects writes; null to run the other measurements. */
  readonly backupMib: number | null;
  /** Measure the cost of archiving in this many pairs of rounds; null to run the other measurements. */
  readonly archivingPairs: number | null;
  /** Measure each attack on a well-behaved client for this many seconds; null to run the other measurements. */
  readonly neighbourSeconds: number | null;
  /** Measure synod through etcd's API, instead of the other measurements. */
  readonly etcdApi: boolean;
  /** Measure on slow networks or disks, instead of the other measurements. */
  readonly networkOrDisk: boolean;
  /** The memory limit of each synod member. */
  readonly memoryMib: number;
  /** Directory for the CPU profiles of the members; null for no profiles. */
  readonly profileDirectory: string | null;
  /** Whether synod's members encrypt the links between them. */
  readonly encrypted: boolean;
}

interface Flags {
  readonly quick?: true;
  readonly rounds?: number;
  readonly gapRounds?: number;
  readonly trialRounds?: number;
  readonly only?: string[];
  readonly etcd: boolean;
  readonly stability?: number;
  readonly join?: true;
  readonly timeLimits?: true;
  readonly backup?: number;
  readonly archiving?: number;
  readonly neighbour?: number;
  readonly etcdApi?: true;
  readonly network?: true;
  readonly disk?: true;
  readonly scale?: number;
  readonly memoryMib?: number;
  readonly profile?: string;
  readonly encrypted?: true;
}

const IDS = [...WORKLOADS, ...ALL_TRIALS, ...LEADER_FAILURES].map(({ id }) => id).concat("etcd-api");
const API_IDS = API_ROWS.map(({ id }) => id);
export const ATTACK_IDS = ["none", ...Object.keys(FLOODS)];
const NETWORK_IDS = NETWORK_ROWS.map(({ id }) => id);
const DISK_IDS = DISK_ROWS.map(({ id }) => id);

export function parseOptions(argv: readonly string[]): BenchOptions {
  const program = new Command("bench")
    .description("compare synod with etcd on this machine (needs `etcd`, its `benchmark` tool and `go` on PATH)")
    .option("--quick", "run fewer rounds and operations")
    .option("--rounds <count>", "rounds of each workload (default 3)", parsePositive)
    .option(
      "--gap-rounds <count>",
      "rounds of each leader failure (default 3, 20 for a planned stop, 10 with --network or --disk)",
      parsePositive,
    )
    .option(
      "--trial-rounds <count>",
      "rounds of each trial of watches, locks, restarts and idle time (default 3)",
      parsePositive,
    )
    .option("--only <ids>", `measure only some of ${IDS.join(", ")}`, parseIds)
    .option("--no-etcd", "do not measure etcd")
    .option(
      "--stability <minutes>",
      "run 1,000 clients with all cores busy instead, and fail if the leader changes",
      parsePositive,
    )
    .addOption(
      new Option(
        "--archiving [pairs]",
        "measure instead the throughput of a plain cluster with and without an archiver",
      )
        .preset("7")
        .argParser(parsePositive)
        .conflicts("encrypted"),
    )
    .addOption(
      new Option("--backup [MiB]", "measure instead how a backup of a plain cluster slows down writes")
        .preset("1024")
        .argParser(parsePositive)
        .conflicts("encrypted"),
    )
    .option("--time-limits", "measure instead how long turns of the event loop and stops take, and fail if too long")
    .option("--join", "measure instead how a joining member slows down writes (200 MiB of state)")
    .addOption(
      new Option("--neighbour [seconds]", `measure instead what attacks do to another client: ${ATTACK_IDS.join(", ")}`)
        .preset("60")
        .argParser(parsePositive)
        .conflicts("etcdApi"),
    )
    .option("--etcd-api", `only run etcd's tool, also against an echo server; the ids are ${API_IDS.join(", ")}`)
    .option("--network", `delay the links between the members instead; the ids are ${NETWORK_IDS.join(", ")}`)
    .option("--disk", `delay every sync with \`strace\` instead; the ids are ${DISK_IDS.join(", ")}`)
    .option("--scale <factor>", "factor for the number of operations (default 1)", parsePositive)
    .option("--memory-mib <mib>", "memory of each synod member (default 512, or 4096 with --network)", parsePositive)
    .option("--encrypted", "encrypt the links between synod's members; they are plain otherwise, as etcd's are")
    .option("--profile <dir>", "write CPU profiles of the members to this directory");
  const flags = program.parse([...argv], { from: "user" }).opts<Flags>();
  const quick = flags.quick === true;
  const scale = flags.scale ?? (quick ? 0.25 : 1);
  const ids = idsOf(flags);
  const unknown = flags.only?.find((id) => !ids.includes(id));
  if (unknown !== undefined) program.error(`There is no measurement "${unknown}". Choose from ${ids.join(", ")}.`);
  return {
    rounds: flags.rounds ?? (quick ? 1 : 3),
    gapRounds: flags.gapRounds ?? (quick ? 2 : null),
    trialRounds: flags.trialRounds ?? (quick ? 1 : 3),
    scale,
    only: new Set(flags.only ?? ids),
    etcd: flags.etcd,
    stabilityMinutes: flags.stability ?? null,
    archivingPairs: flags.archiving ?? null,
    backupMib: flags.backup ?? null,
    timeLimits: flags.timeLimits === true,
    join: flags.join === true,
    neighbourSeconds: flags.neighbour ?? null,
    etcdApi: flags.etcdApi === true,
    networkOrDisk: flags.network === true || flags.disk === true,
    memoryMib: flags.memoryMib ?? (flags.network ? 4096 : 512 + Math.ceil(3 * (flags.backup ?? 0))),
    profileDirectory: flags.profile ?? null,
    encrypted: flags.encrypted === true,
  };
}

/** The ids of the measurements that the flags select. */
function idsOf({ network, disk, neighbour, etcdApi }: Flags): string[] {
  if (network || disk) return [...(network ? NETWORK_IDS : []), ...(disk ? DISK_IDS : [])];
  return neighbour ? ATTACK_IDS : etcdApi ? API_IDS : IDS;
}

function parsePositive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new InvalidArgumentError("It must be a number greater than 0.");
  return value;
}

function parseIds(text: string): string[] {
  return text.split(",").filter((id) => id !== "");
}
