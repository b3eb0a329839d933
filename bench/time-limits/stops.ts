import { Agent } from "node:http";
import { Program, Scratch } from "../../test/harness/program.ts";
import { withCluster } from "../../test/harness/process/cluster.ts";
import { underLoad } from "../../test/harness/process/load-run.ts";
import { openEverything } from "../../test/harness/process/open-connections.ts";
import { SYNOD, synod } from "../../test/harness/process/separate-members.ts";
import type { Timed } from "./timed.ts";

export async function* measureStops(): AsyncGenerator<Timed> {
  yield { what: "a leader stops under load, with open connections", ms: await stopLeader(), limitMs: 3_000 };
  yield { what: "synod dev ends after Ctrl-C, with a paused leader", ms: await stopDev(), limitMs: 2_000 };
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

async function stopLeader(): Promise<number> {
  let ms = NaN;
  await withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    await underLoad(cluster, { name: "stop", seed: 1 }, async () => {
      const { name, url } = await cluster.leader();
      await openEverything(url, new Agent({ keepAlive: true }));
      ms = await msOf(() => cluster.stop(name));
    });
  });
  return ms;
}

async function stopDev(): Promise<number> {
  const scratch = new Scratch();
  const cwd = scratch.directory();
  const dev = new Program([...SYNOD, "dev", "--nodes", "3"], {}, cwd);
  const interrupt = async (): Promise<unknown> => dev.child.kill("SIGINT") && dev.ended;
  scratch.onClean(interrupt);
  try {
    await dev.says(/Ctrl-C stops everything/);
    const { leader } = JSON.parse((await synod(["status", "--json"], {}, cwd)).output) as { leader: string };
    const paused = await synod(["dev", "pause", leader], {}, cwd);
    if (paused.code !== 0) throw new Error(paused.output);
    return await msOf(interrupt);
  } finally {
    await scratch.clean();
  }
}
