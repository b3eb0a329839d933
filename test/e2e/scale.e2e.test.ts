import { beforeAll, describe, expect, test } from "vitest";
import { Keys } from "./support/keys.ts";
import { nodeNames, pinnedTo } from "./support/nodes.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { freeze } from "./support/signals.ts";
import { until } from "../harness/kubernetes/until.ts";

const SCALE_BOUND_MS = 120_000;

describe("growing, shrinking and stopping on a single node", () => {
  const here = useNamespace("scale");
  let release: Release;

  beforeAll(async () => {
    const [node = ""] = await nodeNames();
    release = await Release.apply(here().place, {
      rbac: { clusterRole: false },
      cluster: { replicas: 1, ...pinnedTo(node) },
    });
    await release.cluster.untilFullStrength(SCALE_BOUND_MS);
  });

  const scale = async (replicas: number): Promise<void> => {
    await release.cluster.scale(replicas);
    await release.cluster.untilFullStrength(SCALE_BOUND_MS);
  };

  const memberIds = (): readonly string[] => release.cluster.resource.status?.members?.map(({ id }) => id) ?? [];

  test("1, 3, 1, 3: resets retired volumes, and has no disruption budget for a single member", async () => {
    const { cluster } = release;
    const keys = new Keys(cluster);
    expect(cluster.view.budgets.named(cluster.names.podDisruptionBudget)).toBeNull();
    await keys.put("size", "one");
    await scale(3);
    const first = memberIds();
    expect(cluster.view.budgets.named(cluster.names.podDisruptionBudget)?.spec?.maxUnavailable).toBe(1);
    await scale(1);
    expect(cluster.view.budgets.named(cluster.names.podDisruptionBudget)).toBeNull();
    expect(cluster.view.claims.all).toHaveLength(3);
    await scale(3);
    const second = memberIds();
    expect(second.filter((id) => first.includes(id))).toEqual([first[0]]);
    expect(await keys.get("size")).toBe("one");
  });

  test("3, 0, 3: keeps the data and the members", async () => {
    const { cluster } = release;
    const before = memberIds();
    await cluster.scale(0);
    await cluster.view.until("the cluster has stopped", SCALE_BOUND_MS, () =>
      cluster.resource.status?.replicas === 0 ? null : `it has ${cluster.pods.length} pods`,
    );
    expect(cluster.condition("Quorate")?.reason).toBe("Stopped");
    await scale(3);
    expect(memberIds()).toEqual(before);
    expect(await new Keys(cluster).get("size")).toBe("one");
  });

  test("3, 4, 5: adds a member while the cluster is being opened, and one while it is being secured", async () => {
    const { cluster } = release;
    for (const [replicas, clients] of [
      [4, "Accept"],
      [5, "Require"],
    ] as const) {
      await cluster.patchSpec({ replicas, security: { clients } });
      await cluster.untilFullStrength(2 * SCALE_BOUND_MS);
      const modes = async (): Promise<string[]> => (await cluster.statuses()).map(({ security }) => security.clients);
      await expect.poll(modes).toEqual(Array.from({ length: replicas }, () => clients));
    }
  });

  test("needs no permission to read nodes", () => {
    expect(release.cluster.condition("Spread")?.message).toContain("may not read nodes");
  });

  test("5 to 3: refuses while members 0 and 1 are down, and continues when they are back", async () => {
    const { cluster } = release;
    await scale(5);
    const thaw = await freeze(...cluster.pods.slice(0, 2));
    try {
      await cluster.view.until("both are unready", 60_000, () =>
        cluster.resource.status?.readyReplicas === 3 ? null : `${cluster.resource.status?.readyReplicas} are ready`,
      );
      await cluster.scale(3);
      await cluster.view.until("a condition has the refusal", 60_000, () => {
        const told = (["Reconciling", "Degraded", "Ready"] as const).map((type) => cluster.condition(type)?.reason);
        return told.includes("ScaleDownRefused") ? null : `the reasons are ${told.join(", ")}`;
      });
      await until("an event has the refusal", 60_000, async () => {
        const selector = `--field-selector=involvedObject.name=${cluster.name},type=Warning,reason=ScaleDownRefused`;
        return (await cluster.kubectl("get", "events", selector, "-o", "name")) === "" ? "none does" : null;
      });
      expect(cluster.resource.status?.members).toHaveLength(5);
      expect(cluster.pods).toHaveLength(5);
    } finally {
      await thaw();
    }
    await cluster.untilFullStrength(SCALE_BOUND_MS);
    expect(cluster.resource.status?.members).toHaveLength(3);
  });
});
