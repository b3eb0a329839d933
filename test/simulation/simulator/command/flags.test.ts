import { expect, it } from "vitest";
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { readFlags } from "../../../../src/simulation/simulator/command/flags.ts";

const MAIN = fileURLToPath(new URL("../../../../src/simulation/simulator/main.ts", import.meta.url));

async function sim(parameters: string): Promise<{ failed: boolean; stderr: string }> {
  return new Promise((resolve) =>
    execFile(process.execPath, [MAIN, ...parameters.split(" ")], (error, _, stderr) =>
      resolve({ failed: error !== null, stderr }),
    ),
  );
}

it.each([
  ["--seed 4294967296", "It must be at most 4294967295."],
  ["--from 4294967296", "It must be at most 4294967295."],
  ["--from 4294967200 --seeds 97", "97 seeds starting at 4294967200 would go beyond the highest seed, 4294967295"],
  ["--spares 100", "there are at most 9 computers"],
  ["--size 5 --spares 5", "5 members and 5 spare computers are more than 9 computers"],
  ["--size 10", "It must be at most 9."],
  ["--seed 3 --seeds 5", "option '--seed <seed>' cannot be used with option '--seeds <count>'"],
])("rejects %s and explains why", async (parameters, why) => {
  const { failed, stderr } = await sim(parameters);
  expect(failed).toBe(true);
  expect(stderr).toContain(why);
});

it("accepts the highest seed and the largest number of computers", () => {
  expect(readFlags(["node", "sim", "--seed", "4294967295", "--size", "5", "--spares", "4"])).toMatchObject({
    seed: 0xffff_ffff,
    overrides: { size: 5, spares: 4 },
  });
  expect(readFlags(["node", "sim", "--from", "4294967200", "--seeds", "96", "--limit", "2"])).toMatchObject({
    from: 4_294_967_200,
    seeds: 96,
    limitMs: 2_000,
  });
});
