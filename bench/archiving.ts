import { rm } from "node:fs/promises";
import { join } from "node:path";
import { SYNOD, synod } from "../test/harness/process/separate-members.ts";
import { Program } from "../test/harness/program.ts";
import { median } from "./load/latencies.ts";
import type { LoadProcess } from "./load/process.ts";
import type { SynodSystem } from "./systems/synod.ts";

const ROUND_MS = 8_000;
const LOADS = [
  { clients: 100, connections: 10 },
  { clients: 1_000, connections: 100 },
];

/**
 * Measures puts with and without `synod backup run`, in pairs of rounds whose order alternates. The archiver shares the
 * cores and the disk with the cluster, so the result includes its work. Its first full backup comes before the round.
 */
export async function runArchiving(
  system: SynodSystem,
  load: LoadProcess,
  directory: string,
  pairs: number,
): Promise<string> {
  const lines: string[] = [];
  for (const callers of LOADS) {
    const round = async (): Promise<number> => {
      const job = { ...callers, urls: system.urls(), ops: Number.MAX_SAFE_INTEGER, durationMs: ROUND_MS };
      const { ops, failures, failure, seconds } = await load.load({ ...job, op: "put" });
      if (failures > 0) throw new Error(`${failures} puts failed: ${failure}`);
      return Math.round(ops / seconds);
    };
    const ratios: number[] = [];
    await round();
    for (let pair = 0; pair < pairs; pair++) {
      const before = pair % 2 === 0 ? await round() : null;
      const archived = await withArchiver(system, join(directory, "archive"), round);
      const plain = before ?? (await round());
      ratios.push(archived / plain);
      lines.push(`${callers.clients} clients: ${plain} puts/s without, ${archived} with`);
    }
    lines.push(`Median with / without: ${median(ratios).toFixed(2)}. The goal is at least 0.90.`, "");
  }
  return [...lines, `Memory of the members: ${system.memoryMib().map(Math.round).join(", ")} MiB.`].join("\n");
}

async function withArchiver(system: SynodSystem, archive: string, round: () => Promise<number>): Promise<number> {
  const endpoints = ["--endpoint", system.urls().join()];
  const archiver = new Program([...SYNOD, "backup", "run", archive, ...endpoints]);
  const result = await archiver
    .says(/Saved/)
    .then(round)
    .finally(() => archiver.child.kill());
  if ((await archiver.ended) !== 0 || archiver.output.includes("gap"))
    throw new Error(`The archiver did not keep up:\n${archiver.output}`);
  // Otherwise the members would keep their log in the next round too.
  await synod(["backup", "forget", ...endpoints]);
  await rm(archive, { recursive: true });
  return result;
}
