import { cpSync } from "node:fs";
import { expect, test } from "vitest";
import { NAMES } from "../harness/age/old-cluster.ts";
import { MAIN } from "../harness/paths.ts";
import { Program } from "../harness/program.ts";
import { expectRestart, oldMembers } from "./old-members.ts";

/** Garbage, and the index of the log. */
const MARGIN_MIB = 64;
const PRINT_PEAK = `data:text/javascript,process.on("exit", () => console.log("peak", process.resourceUsage().maxRSS))`;

async function peaksMib(untilSlot: number): Promise<{ start: number; recover: number }> {
  const old = await oldMembers({ workloads: ["lock", "renewals"], hours: 0, untilSlot });
  const copy = old.members.dataDir("copy");
  cpSync(old.members.dataDir(NAMES[0]), copy, { recursive: true });
  const program = new Program([process.execPath, "--import", PRINT_PEAK, MAIN, "recover", "--data", copy, "--yes"]);
  expect(await program.ended, program.output).toBe(0);
  expect(Number(/up to slot (\d+)/.exec(program.output)?.[1])).toBeGreaterThan(0.99 * old.slot);
  const recover = Number(/peak (\d+)\n$/.exec(program.output)?.[1]) / 1024;
  process.stdout.write(`a recovery of ${old.slot} slots took ${Math.round(recover)} MiB\n`);
  return { start: await expectRestart(old), recover };
}

test(
  "a start and a recovery need little more memory for 300,000 slots than for a usual log",
  { timeout: 600_000 },
  async () => {
    const [usual, long] = [await peaksMib(0), await peaksMib(300_000)];
    expect(long.start).toBeLessThan(usual.start + MARGIN_MIB);
    expect(long.recover).toBeLessThan(usual.recover + MARGIN_MIB);
  },
);
