import { expect, it } from "vitest";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateFounding } from "../../../src/simulation/simulator/founding/simulation.ts";

const SEEDS = Number(process.env["SYNOD_FOUNDING_SEEDS"] ?? 50);

async function traceOf(seed: number): Promise<string[]> {
  const lines: string[] = [];
  const end = await simulateFounding({ seed, drainPromises, log: (line) => lines.push(line) }).catch(
    (cause: unknown) => {
      throw new Error(`Seed ${seed} failed:\n${lines.join("\n")}`, { cause });
    },
  );
  return [...lines, end];
}

it(
  "listed members form one cluster, return after lost disks, and keep intruders out",
  { timeout: SEEDS * 3_000 },
  async () => {
    const ends = new Set<string | undefined>();
    let replacements = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const trace = await traceOf(seed);
      ends.add(trace.at(-1));
      replacements += trace.filter((line) => line.includes("replaced its old self")).length;
    }
    expect(ends).toEqual(
      new Set(["whole", "new cluster", "lost majority", "live old self", "no key", "other address", "removed"]),
    );
    expect(replacements).toBeGreaterThan(0);
  },
);

it("the same seed leads to the same founding", async () => {
  expect(await traceOf(3)).toEqual(await traceOf(3));
});
