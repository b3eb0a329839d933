import { readdirSync, readFileSync } from "node:fs";
import { LIFETIMES } from "./lifetimes.ts";
import { plantBug } from "./loader.ts";
import { PEERS } from "./peers.ts";
import { HARMLESS, PLANTS } from "./plants.ts";

// A process with one planted bug. `probe.ts NAME seeds SEED …` runs seeds until one fails, `probe.ts NAME
// scenarios` plays all scenarios. Prints the result as one line of JSON. Nothing from src may be imported before the
// bug is planted.
const [name, mode, ...seeds] = process.argv.slice(2);
const plant = [...PLANTS, ...HARMLESS].find((known) => known.name === name);
if (plant === undefined) throw new Error(`there is no planted bug ${name}`);
const missing = plantBug(plant);
const found = mode === "scenarios" ? await playAll() : await search(seeds.map(Number));
// Scenarios do not use the storage, so a bug there is never loaded.
if (missing.size > 0 && mode !== "scenarios")
  throw new Error(`patched files that were never loaded: ${[...missing].join()}`);
process.stdout.write(`${JSON.stringify(found)}\n`);

async function search(tried: readonly number[]): Promise<{ seed: number; checker: string; violation: string } | null> {
  const simulate = [...PEERS, ...LIFETIMES].some((known) => known === plant)
    ? (await import("../../src/simulation/simulator/lifetime/simulation.ts")).simulateLifetime
    : (await import("../../src/simulation/simulator/simulation.ts")).simulateStore;
  const { drainPromises } = await import("../../src/simulation/simulator/drain-promises.ts");
  for (const seed of tried) {
    try {
      await simulate({ seed, drainPromises });
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      return { seed, checker: error.name, violation: error.message.split("\n").slice(0, 2).join(" ") };
    }
  }
  return null;
}

async function playAll(): Promise<string[]> {
  const { playScenario } = await import("../../src/simulation/scenario/player.ts");
  const directory = new URL("../../docs/scenarios/", import.meta.url);
  const scripts = readdirSync(directory)
    .filter((file) => file.endsWith(".txt"))
    .sort();
  return scripts.filter((script) => {
    try {
      return playScenario(readFileSync(new URL(script, directory), "utf8")).failure !== null;
    } catch {
      return true;
    }
  });
}
