import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { until, withCluster } from "../harness/process/cluster.ts";

it("a member that restarts while its peers are down logs each peer and cause once, and one pre-vote", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    for (const name of ["n1", "n2", "n3"]) await cluster.kill(name);
    const { url } = await cluster.start("n1");
    await until("many pre-votes", async () => {
      const count = /^synod_prevotes_started_total (\d+)/m.exec(await (await fetch(`${url}/metrics`)).text())?.[1];
      return Number(count) >= 40 ? null : `${count}`;
    });
    const lines = readFileSync(cluster.logPath("n1"), "utf8").trim().split("\n");
    const saying = (message: string): { peer: string }[] =>
      lines.filter((line) => line.includes(`"msg":"${message}"`)).map((line) => JSON.parse(line) as { peer: string });
    expect(saying("preVoteStarted")).toHaveLength(1);
    expect(saying("cannot reach a peer").sort((a, b) => a.peer.localeCompare(b.peer))).toMatchObject(
      ["n2", "n3"].map((peer) => ({ peer, cause: expect.stringMatching(/ECONNREFUSED/) })),
    );
  }));
