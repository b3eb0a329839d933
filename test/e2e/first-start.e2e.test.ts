import { beforeAll, describe, expect, test } from "vitest";
import type { Status } from "../../src/api/types.ts";
import { statefulSet } from "../../src/controller/manifests/stateful-set.ts";
import { drawKey } from "../../src/security/cluster-key/key.ts";
import { makeSecret } from "../../src/controller/reconcile/key-secret.ts";
import { claimName, podName } from "../../src/controller/resource/names.ts";
import type { PaxosCluster } from "../../src/controller/resource/paxos-cluster.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { Keys } from "./support/keys.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";
import { serviceAccount } from "../../src/controller/manifests/desired-objects.ts";

const START_BOUND_MS = 120_000;

describe("starting a cluster, and starting it again", () => {
  const here = useNamespace("first-start");
  let release: Release;
  let id: string | undefined;

  /** Creates the PaxosCluster that the chart would apply. */
  const create = async (): Promise<void> => {
    const { place } = here();
    await apply({
      apiVersion: "synod.dev/v1alpha1",
      kind: "PaxosCluster",
      metadata: { name: release.cluster.name, namespace: place.namespace },
      spec: { replicas: 3, image: IMAGE },
    });
  };

  const remove = async (): Promise<void> => {
    const { cluster } = release;
    await cluster.deleteResource();
    await cluster.view.until("the pods are gone", 60_000, () =>
      cluster.pods.length > 0 ? `there are ${cluster.pods.length}` : null,
    );
  };

  const clusterIds = async (): Promise<readonly (string | null)[]> => {
    const { cluster } = release;
    const statuses = await Promise.all(
      cluster.pods.map(({ metadata }) => cluster.ask<Status>(metadata?.name ?? "", "/v1/status")),
    );
    return [...new Set(statuses.map((status) => status.cluster))];
  };

  beforeAll(async () => {
    release = await Release.apply(here().place, { cluster: { enabled: false } });
    await release.controller.untilReady(60_000);
  });

  test("pods that start in any order, some of them twice, form one cluster", async () => {
    const { cluster } = release;
    await create();
    for (const ordinal of [2, 0, 1, 0]) {
      const name = podName(cluster.name, ordinal);
      await cluster.view.until(`${name} is there`, 60_000, () =>
        cluster.view.pods.named(name) === null ? "it is not" : null,
      );
      await cluster.delete("pod", name, "--force", "--grace-period=0");
    }
    await cluster.untilFullStrength(START_BOUND_MS);
    id = cluster.resource.status?.clusterId;
    expect(await clusterIds()).toEqual([id]);
    await new Keys(cluster).put("kept", "from the first start");
  });

  test("a PaxosCluster that is deleted and created again on its volumes keeps its id and data", async () => {
    const { cluster } = release;
    await remove();
    await create();
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(await clusterIds()).toEqual([id]);
    expect(await new Keys(cluster).get("kept")).toBe("from the first start");
  });

  test("a missing volume is replaced, and the cluster is not bootstrapped again", async () => {
    const { cluster } = release;
    const before = cluster.resource.status?.members?.map(({ id }) => id) ?? [];
    await remove();
    await cluster.delete("pvc", claimName(cluster.name, 1));
    await create();
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(await clusterIds()).toEqual([id]);
    expect(await new Keys(cluster).get("kept")).toBe("from the first start");
    const after = cluster.resource.status?.members?.map(({ id }) => id) ?? [];
    expect(after.filter((member) => before.includes(member))).toHaveLength(2);
  });

  test("without any volumes, a new cluster is bootstrapped", async () => {
    const { cluster } = release;
    await remove();
    await Promise.all([0, 1, 2].map((ordinal) => cluster.delete("pvc", claimName(cluster.name, ordinal))));
    await create();
    await cluster.untilFullStrength(START_BOUND_MS);
    const ids = await clusterIds();
    expect(ids).toHaveLength(1);
    expect(ids).not.toContain(id);
  });

  test("a member runs under any user id that the platform chooses", async () => {
    const { place } = here();
    const { namespace } = place;
    const name = "ranged";
    const cluster = {
      metadata: { name, namespace, uid: "none", generation: 1 },
      spec: { replicas: 1, image: IMAGE, storage: { size: "64Mi" } },
    } as PaxosCluster;
    const set = statefulSet(cluster, 1, { assignsUsers: true });
    // OpenShift adds these two to every pod.
    const user = 1_000_660_000;
    Object.assign(set.spec?.template.spec?.securityContext ?? {}, { runAsUser: user, fsGroup: user });
    const keys = makeSecret(cluster, { current: drawKey(), previous: null }, { madeMs: 0, rotatedAt: null });
    const orphans = [serviceAccount(cluster), set].map((object) => ({
      ...object,
      metadata: { ...object.metadata, ownerReferences: [] },
    }));
    await apply(keys, ...orphans);
    const member = new PaxosUnderTest(place.api, place.view, namespace, name);
    await until("the member answers", START_BOUND_MS, async () => {
      const { id } = await member.ask<Status>(podName(name, 0), "/v1/status");
      return id === "" ? "it has no id" : null;
    });
    expect((await place.kubectl("exec", podName(name, 0), "--", "id", "-u")).trim()).toBe(String(user));
    await member.delete("statefulset", name);
    await member.delete("pvc", claimName(name, 0));
  });

  test("a running cluster that loses all volumes reports it, and is not bootstrapped again", async () => {
    const { cluster } = release;
    const [lost] = await clusterIds();
    // Delete the claims first: a pod that is recreated earlier would keep its claim.
    const claims = [0, 1, 2].map((ordinal) => claimName(cluster.name, ordinal));
    const lostUids = claims.map((claim) => cluster.view.claims.named(claim)?.metadata?.uid);
    await cluster.kubectl("delete", "pvc", ...claims, "--wait=false");
    await Promise.all(
      [0, 1, 2].map((ordinal) => cluster.delete("pod", podName(cluster.name, ordinal), "--force", "--grace-period=0")),
    );
    await cluster.view.until("the claims are gone", 120_000, () =>
      claims.some((claim, ordinal) => cluster.view.claims.named(claim)?.metadata?.uid === lostUids[ordinal])
        ? "some are still there"
        : null,
    );
    await cluster.view.until("the condition Quorate is False", 120_000, () =>
      cluster.condition("Quorate")?.status === "False" ? null : "it is not",
    );
    expect(cluster.condition("Quorate")?.message).not.toBe("");
    const bootstrap = cluster.view.configMaps.named(cluster.names.bootstrapConfigMap);
    expect(JSON.stringify(bootstrap?.data)).toContain(lost);
    await until("the new volumes belong to no cluster", 60_000, async () => {
      const ids = (await cluster.statuses()).map((status) => status.cluster);
      return ids.length === 3 && ids.every((one) => one === null) ? null : `they belong to ${ids.join(", ")}`;
    });
  });

  test("a cluster whose claims and StatefulSet are deleted while no controller runs reports the loss", async () => {
    const { cluster } = release;
    await remove();
    await cluster.kubectl("delete", "pvc,secret,configmap", "-l", `synod.dev/cluster=${cluster.name}`);
    await create();
    await cluster.untilFullStrength(START_BOUND_MS);
    const lost = cluster.resource.status?.clusterId;
    const controller = ["deployment", "-l", "app.kubernetes.io/component=controller"];
    await cluster.kubectl("scale", ...controller, "--replicas=0");
    await cluster.view.until("the controller is gone", 60_000, () => release.controller.podNames.join(", ") || null);
    await cluster.kubectl("delete", "statefulset,pvc", "--all");
    await cluster.view.until("the pods are gone", 60_000, () => (cluster.pods.length > 0 ? "they are not" : null));
    await cluster.kubectl("scale", ...controller, "--replicas=1");
    await cluster.view.until("the loss is reported", START_BOUND_MS, () =>
      cluster.condition("Degraded")?.reason === "AllVolumesLost" ? null : "it is not",
    );
    expect(cluster.resource.status?.clusterId).toBe(lost);
  });
});
