import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { FAULTS } from "../../../../src/simulation/simulator/plan.ts";
import type { Patch } from "../../../../tools/plants/plant.ts";

const MAIN = fileURLToPath(new URL("../../../../src/simulation/simulator/main.ts", import.meta.url));
const PLANTED = new URL("./planted.ts", import.meta.url).href;
/** A run so small that nothing can be left out. */
const SMALL = `--size 1 --spares 0 --fault-phase 0.1 --clients 1 --sessions 0 --keys 1 --rate 1 --unhealed whole --without ${["network", ...FAULTS].join()}`;
/** Every member does this soon after its start. */
const CAMPAIGN = '    outbox.emit({ type: "campaignStarted", ballot });\n';

/** Adds code at the point where members start to campaign. */
function atCampaign(planted: string): Patch {
  return { file: "paxos/proposer.ts", replace: CAMPAIGN, by: `${CAMPAIGN}    ${planted}\n` };
}

/** Runs the simulator with patches applied. */
async function sim(
  patches: Patch | readonly Patch[],
  parameters: string,
  nodeFlags: readonly string[] = [],
): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, [...nodeFlags, "--import", PLANTED, MAIN, ...parameters.split(" ")], {
    env: { ...process.env, SYNOD_PLANTED: JSON.stringify([patches].flat()) },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes: Buffer) => (output += bytes.toString()));
  const [code] = (await once(child, "close")) as [number | null];
  return { code, output };
}

it.each([
  { what: "throws", planted: 'throw new Error("planted");', failure: "Error: planted" },
  {
    what: "leaves a rejected promise unhandled",
    planted: 'void Promise.reject(new Error("nobody catches this"));',
    failure: "Error: nobody catches this",
  },
  {
    what: "throws outside any handler",
    planted: 'setImmediate(() => { throw new Error("thrown later"); });',
    failure: "Error: thrown later",
  },
  { what: "exits its process", planted: "process.exit(3);", failure: "ThreadEnded: the thread exited with code 3" },
])("reports a seed that $what, and how to replay it", async ({ planted, failure }) => {
  const { code, output } = await sim(atCampaign(planted), `--from 7 --seeds 4 --jobs 1 ${SMALL}`);
  expect(output).toContain(`\n${failure}\nReplay it: npm run sim -- --seed 7 `);
  expect(output).toMatch(/The end of the trace .*:\n(.*\n)+.*Full trace: npm run sim -- --seed 7 /);
  expect(code).toBe(1);
  const replayed = await sim(atCampaign(planted), `--seed 7 ${SMALL}`);
  expect(replayed.output).toContain(`\n${failure}`);
  expect(replayed.output).toContain("1 starts");
  expect(replayed.code).toBe(1);
});

it("reports a seed that runs out of memory, and how to replay it", async () => {
  const { code, output } = await sim(
    atCampaign("for (const held = []; ; ) held.push({ held });"),
    `--from 7 --seeds 1 --jobs 1 ${SMALL}`,
    ["--max-old-space-size=64"],
  );
  expect(output).toContain("Seed 7 failed.");
  expect(output).toContain("memory");
  expect(output).toContain("Replay it: npm run sim -- --seed 7 ");
  expect(code).toBe(1);
});

it("stops a seed that exceeds its time limit, however slowly its thread starts, and prints its trace so far", async () => {
  const start = "  Error.stackTraceLimit = 0;\n";
  const slowStart = {
    file: "simulation/simulator/command/thread.ts",
    replace: start,
    by: `${start}  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_500);\n`,
  };
  const { code, output } = await sim(
    [slowStart, atCampaign("for (;;);")],
    `--from 7 --seeds 4 --jobs 1 --limit 3 ${SMALL}`,
  );
  expect(output).toContain("SeedTimeout: no result after 3 s\nReplay it: npm run sim -- --seed 7 ");
  expect(output).not.toContain("Looking for a simpler run");
  expect(output).toContain("1 starts");
  expect(code).toBe(1);
});

it("prints the operations of the clients that noticed a failure", async () => {
  const blind = {
    file: "simulation/simulator/clients.ts",
    replace: "  if (record === null) return",
    by: "  if (record !== undefined) return",
  };
  const { code, output } = await sim(blind, `--from 7 --seeds 1 --jobs 1 ${SMALL.replace("--rate 1", "--rate 50")}`);
  expect(output).toContain("\nNotLinearizable: the answers to clients are not linearizable: key k0: ");
  const [, trace = ""] = output.split("The end of the trace");
  expect(trace).toMatch(/^[\d.]+ client \d+ starts: write k0=v[\d.]+/m);
  expect(trace).toMatch(/^[\d.]+ client \d+ ends: read k0: absent \(member 1, started at [\d.]+\)/m);
  const times = trace
    .split("\n")
    .filter((line) => /^\d+\.\d{3} /.test(line))
    .map((line) => Number.parseFloat(line));
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(code).toBe(1);
});
