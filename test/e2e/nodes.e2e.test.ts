import { beforeAll, describe, expect, test } from "vitest";
import type { ConditionType } from "../../src/controller/resource/paxos-cluster.ts";
import { kubernetesCluster } from "../harness/kubernetes/cluster/chosen.ts";
import { cutOff } from "./support/cut.ts";
import { LoadRun } from "../harness/kubernetes/load-run.ts";
import { nodeNames, pinnedTo } from "./support/nodes.ts";
import type { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";

const BOUND_MS = 120_000;
const MAX_PAUSE_MS = 2_000;

describe("three members on three nodes in three zones, under load", () => {
  const here = useNamespace("nodes");
  let cluster: PaxosUnderTest;
  let load: LoadRun;
  let nodes: readonly string[];
  /** The node that the tests break. The clients and the controller run on another. */
  let victim: string;

  const podOn = (node: string): string =>
    cluster.pods.find(({ spec }) => spec?.nodeName === node)?.metadata?.name ?? "";
  const memberIds = (): readonly string[] => cluster.resource.status?.members?.map(({ id }) => id) ?? [];
  const reported = (type: ConditionType, reason: string, text = ""): Promise<number> =>
    cluster.view.until(`${type} reports ${reason} ${text}`, BOUND_MS, () => {
      const condition = cluster.condition(type);
      return condition?.reason === reason && condition.message.includes(text) ? null : JSON.stringify(condition);
    });

  /** Makes the victim's member the leader, runs a fault, and checks the recovery and the pause of every client. */
  async function survives(name: string, fault: (leader: string) => Promise<void>): Promise<void> {
    const leader = podOn(victim);
    await cluster.makeLeader(leader);
    await load.beginEpoch();
    const fromNs = load.nowNs();
    await fault(leader);
    await cluster.untilFullStrength(BOUND_MS);
    await load.acknowledged(20, BOUND_MS);
    await load.check();
    const pauseMs = await load.requireGapWithin(MAX_PAUSE_MS, fromNs);
    // Other clients would hide the pause of one that waits for a dead member.
    const requests = load.operations.filter(({ returnNs }) => returnNs >= fromNs);
    const slowestMs = requests.reduce((most, { invokeNs, returnNs }) => Math.max(most, returnNs - invokeNs), 0) / 1e6;
    process.stdout.write(`${name}: pause ${pauseMs.toFixed(0)} ms, slowest request ${slowestMs.toFixed(0)} ms\n`);
    expect(slowestMs).toBeLessThan(MAX_PAUSE_MS);
    expect(requests.filter(({ outcome }) => outcome !== "ok")).toEqual([]);
  }

  async function withoutPower(meanwhile: () => Promise<unknown>): Promise<void> {
    await kubernetesCluster.stopNode(victim);
    try {
      await meanwhile();
    } finally {
      await kubernetesCluster.bootNode(victim);
    }
  }

  beforeAll(async () => {
    const { place } = here();
    nodes = await nodeNames();
    expect(nodes, "the nodes of the test cluster").toHaveLength(3);
    const [home = ""] = nodes;
    victim = nodes[2] ?? "";
    // A drain selects the pods of all namespaces by their labels.
    const values = { replaceAfterSeconds: 10, podLabels: { test: place.namespace } };
    ({ cluster } = await Release.apply(place, { controller: pinnedTo(home), cluster: values }));
    await cluster.untilFullStrength(BOUND_MS);
    load = await LoadRun.start(cluster, { seed: 32, cpu: "500m", node: home });
  });

  test("get a zone each", () => {
    expect(cluster.resource.status?.members?.map(({ node }) => node).sort()).toEqual(nodes);
    expect(cluster.condition("Spread")?.message).toContain("The quorum survives");
  });

  test("survive the drain of each node in turn, and refuse a second drain meanwhile", async () => {
    await survives("drain", async () => {
      for (const node of nodes) {
        try {
          await cluster.kubectl("drain", node, `--pod-selector=test=${cluster.namespace}`);
          await reported("Degraded", "NodeDown", `kubectl uncordon ${node}`);
          const name = podOn(nodes.find((other) => other !== node) ?? "");
          const body = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
          const path = `/api/v1/namespaces/${cluster.namespace}/pods/${name}/eviction`;
          await expect(cluster.api.text(path, { method: "POST", body })).rejects.toThrow("disruption budget");
        } finally {
          await cluster.kubectl("uncordon", node);
        }
        await cluster.untilFullStrength(BOUND_MS);
      }
    });
  });

  test("survive a cut of the leader's zone", async () => {
    await survives("cut", async (leader) => {
      const heal = await cutOff(cluster.pod(leader), "whole");
      await reported("Ready", "MembersNotReady", leader).finally(heal);
    });
  });

  test("survive a stop of the leader's node, name it, and keep its member", async () => {
    const before = memberIds();
    await survives("stop", () =>
      withoutPower(async () => {
        await reported("Degraded", "NodeDown", `It last ran on the node ${victim}`);
        await reported("Degraded", "NodeDown", "is not ready. Bring it back");
      }),
    );
    expect(memberIds()).toEqual(before);
  });

  test("replace the leader when its node is lost for good", async () => {
    const before = memberIds();
    await survives("loss", (leader) =>
      withoutPower(async () => {
        await cluster.kubectl("delete", "node", victim);
        // Kubernetes does the same, but a minute later.
        await cluster.delete("pod", leader, "--force", "--grace-period=0");
        await reported("Degraded", "NodeDown", "was deleted, and the pod");
        await cluster.untilFullStrength(BOUND_MS);
      }),
    );
    expect(memberIds().filter((id) => before.includes(id))).toHaveLength(2);
  });

  test("report the crowded zone once there is a third again, and a member moves there", async () => {
    await reported("Spread", "PoorlySpread");
    const [, pod = ""] = /Move (\S+)/.exec(cluster.condition("Spread")?.message ?? "") ?? [];
    await cluster.kubectl("delete", "pvc", `data-${pod}`, "--wait=false");
    await reported("Degraded", "VolumesBeingDeleted", pod);
    await cluster.deletePod(pod);
    await cluster.untilFullStrength(BOUND_MS);
    expect(cluster.condition("Spread")?.message).toContain("The quorum survives");
  });

  test("lose no acknowledged write", async () => {
    expect((await load.end()).writes).toBeGreaterThan(0);
  });
});
