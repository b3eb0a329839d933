import { Agent } from "node:http";
import { expect, it } from "vitest";
import { withCluster } from "../harness/process/cluster.ts";
import { underLoad } from "../harness/process/load-run.ts";
import { isListening } from "../harness/program.ts";
import { openEverything } from "../harness/process/open-connections.ts";

const title = "a member with open connections of every kind stops gracefully, frees its port, and can restart on it";
it(title, () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const agent = new Agent({ keepAlive: true, maxSockets: Infinity });
    await underLoad(cluster, { name: "stop under open connections", seed: 1 }, async (load) => {
      for (const name of [(await cluster.leader()).name, ...cluster.names]) {
        const { url } = cluster.node(name);
        const open = await openEverything(url, agent);
        expect((await cluster.stop(name)).state).toBe("stopped");
        // A member that exceeds its time limit kills itself without this line.
        await cluster.untilLogged(name, /"msg":"stopped"/);
        await Promise.all(open.map(({ closed }) => closed));
        expect(await isListening(url)).toBe(false);
        await load.acknowledged(10);
        expect((await cluster.start(name)).url).toBe(url);
        await cluster.untilServing(name);
        await cluster.untilLinked(name);
      }
    });
    agent.destroy();
  }),
);
