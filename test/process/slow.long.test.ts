import { describe, expect, it } from "vitest";
import { withSlowSyncs } from "../../bench/slow/slow-disk.ts";
import { SlowNetwork } from "../harness/process/slow-network.ts";
import { type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { type Answer, type Call, call } from "../harness/process/http.ts";
import { whyNoStrace } from "./strace.ts";

/** Sends a request until the member serves it, as clients do. A busy machine can cause an election at any time. */
async function served(url: string, request: Call = {}): Promise<Answer | undefined> {
  let answer: Answer | undefined;
  await until(`${url} is served`, async () => {
    answer = await call(url, request);
    return answer.status === 200 || answer.status === 404 ? null : answer.body;
  });
  return answer;
}

async function writeAndReadEverywhere(cluster: TestCluster, writer: string, key: string): Promise<void> {
  const written = await served(`${cluster.node(writer).url}/v1/kv/${key}`, { method: "PUT", body: "value" });
  expect(written).toMatchObject({ status: 200 });
  for (const answer of await Promise.all(cluster.urls.map((url) => served(`${url}/v1/kv/${key}`))))
    expect(answer).toMatchObject({ status: 200, body: "value" });
}

async function writesReadsAndHandsOver(cluster: TestCluster): Promise<void> {
  const leader = await cluster.leader();
  const follower = cluster.names.find((name) => name !== leader.name) as string;
  await writeAndReadEverywhere(cluster, follower, "before");

  const handover = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  expect(await served(`${leader.url}/v1/members/${follower}/transfer-leadership`, handover)).toMatchObject({
    status: 200,
  });
  await cluster.untilLogged(follower, /"electionWon"/);
  await writeAndReadEverywhere(cluster, leader.name, "after");
}

describe.concurrent("a cluster with default timings elects, writes, reads at every member and hands over", () => {
  it("with a round trip of 300 ms", async ({ onTestFinished }) => {
    const network = new SlowNetwork();
    onTestFinished(() => network.close());
    network.conditions = { roundTripMs: 300 };
    await withCluster({ nodes: 3, disk: "real", network }, writesReadsAndHandsOver);
  });

  it.skipIf(whyNoStrace() !== null)("with syncs of 250 ms (needs strace)", () =>
    withCluster({ nodes: 3, disk: "real", wrapper: withSlowSyncs(250) }, writesReadsAndHandsOver),
  );
});
