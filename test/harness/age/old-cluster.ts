import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { ROOT } from "../paths.ts";
import { Program } from "../program.ts";
import type { Acknowledged, WORKLOADS } from "./workloads.ts";

const { cluster } = load(readFileSync(join(ROOT, "helm/synod/values.yaml"), "utf8")) as {
  cluster: { resources: { limits: { memory: string } } };
};
/** The chart's memory limit for a member. */
export const LIMIT_MIB = Number(cluster.resources.limits.memory.replace(/Mi$/, ""));
/** The names of the members and of their directories. The chart's pods have the same. */
export const NAMES = ["synod-0", "synod-1", "synod-2"] as const;

export interface AgePlan {
  readonly directory: string;
  /** Where the members will find each other later. */
  readonly addresses: readonly string[];
  readonly workloads: readonly (keyof typeof WORKLOADS)[];
  readonly hours: number;
  /** Clients act and members tick this many times less often. Default: 1. */
  readonly slowdown?: number;
  /** The last snapshot is held off until the log has reached this slot. */
  readonly untilSlot?: number;
}

/** The cluster at the end of an hour. */
export interface Hour {
  /** The heap and buffers of all members and clients, after a garbage collection. */
  readonly memoryBytes: number;
  readonly members: readonly {
    readonly diskBytes: number;
    /** A restart would read and apply this much. */
    readonly restartBytes: number;
    readonly restartRecords: number;
    readonly metrics: string;
  }[];
}

export interface OldCluster {
  readonly acknowledged: Acknowledged;
  readonly slot: number;
  readonly logTimeMs: number;
  readonly hours: readonly Hour[];
}

/**
 * Writes the directories of a cluster that has run for `hours`, and then until each member has asked for a snapshot,
 * which it does not get. A restart has the most work then. Rejects if a call fails or a member warns.
 */
export async function writeOldCluster(plan: AgePlan): Promise<OldCluster> {
  const main = join(import.meta.dirname, "age-main.ts");
  const program = new Program([
    process.execPath,
    "--expose-gc",
    "--no-concurrent-array-buffer-sweeping",
    main,
    JSON.stringify(plan),
  ]);
  const code = await program.ended;
  if (code !== 0 || program.output !== "") throw new Error(`The cluster failed to age (${code}):\n${program.output}`);
  const lines = readFileSync(join(plan.directory, "age.jsonl"), "utf8").trim().split("\n");
  const records = lines.map((line) => JSON.parse(line) as unknown);
  return { ...(records.pop() as OldCluster), hours: records as Hour[] };
}
