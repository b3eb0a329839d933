import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it, onTestFinished } from "vitest";
import { startCluster } from "./cluster.ts";
import { StressRun } from "./stress-run.ts";

it("a neighbour keeps its lock of 10 s in a flood of each small unit", async () => {
  const directory = mkdtempSync(join(tmpdir(), "synod-floods-"));
  const cluster = await startCluster(directory);
  const run = new StressRun(cluster, 10_000);
  onTestFinished(async () => {
    await run.close();
    await cluster.close();
    rmSync(directory, { recursive: true });
  });
  await run.floodWithEachUnit(300);
}, 180_000);
