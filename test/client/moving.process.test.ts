import { expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../src/index.ts";
import { withCluster } from "../harness/process/cluster.ts";

it("a client leaves a member that stops before that member leaves it", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const { name } = await cluster.leader();
    for (const each of cluster.names) await cluster.untilServing(each);
    const endpoints = [...new Set([name, ...cluster.names])].map((each) => cluster.node(each).url);
    const client = new SynodClient({ endpoints });
    onTestFinished(() => client.close());
    const events: string[] = [];
    for (const event of ["connected", "disconnected", "warning"] as const) client.on(event, () => events.push(event));
    await client.put("key", "before");
    await cluster.stop(name);
    await client.put("key", "after");
    expect(events).toEqual(["connected", "connected"]);
  }));
