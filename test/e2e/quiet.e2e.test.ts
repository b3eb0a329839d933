import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesObject } from "@kubernetes/client-node";
import { beforeAll, describe, expect, test } from "vitest";
import type { List } from "../harness/kubernetes/api.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;
/** Longer than the controller's periodic relist and its periodic check of the cluster. */
const WATCHED_MS = 60_000;

/**
 * Everything in the namespace that the controller or the members can write, except the Lease, which is renewed
 * constantly.
 */
const COLLECTIONS = [
  "/api/v1/@/pods",
  "/api/v1/@/persistentvolumeclaims",
  "/api/v1/@/services",
  "/api/v1/@/configmaps",
  "/api/v1/@/secrets",
  "/api/v1/@/serviceaccounts",
  "/api/v1/@/events",
  "/apis/apps/v1/@/statefulsets",
  "/apis/policy/v1/@/poddisruptionbudgets",
  "/apis/networking.k8s.io/v1/@/networkpolicies",
  "/apis/synod.dev/v1alpha1/@/paxosclusters",
];

describe("a healthy cluster", () => {
  const here = useNamespace("quiet");

  beforeAll(async () => {
    // Busy neighbours must not cause an election, because the controller would have to publish it.
    const values = { cluster: { timings: { electionTimeoutMs: 3_000 } } };
    const { cluster, controller } = await Release.apply(here().place, values);
    await cluster.untilFullStrength(START_BOUND_MS);
    await controller.untilReady(START_BOUND_MS);
    const { view, names } = cluster;
    await view.until("Kubernetes has counted the ready pods", START_BOUND_MS, () => {
      const available = view.statefulSets.named(names.statefulSet)?.status?.availableReplicas;
      const healthy = view.budgets.named(names.podDisruptionBudget)?.status?.currentHealthy;
      return available === 3 && healthy === 3 ? null : `it counts ${available} and ${healthy}`;
    });
  });

  /** Each object's version, by path and name. */
  const versions = async (): Promise<Readonly<Record<string, string>>> => {
    const { place } = here();
    const lists = await Promise.all(
      COLLECTIONS.map(async (collection) => {
        const { items } = await place.api.json<List>(collection.replace("@", `namespaces/${place.namespace}`));
        // Kubernetes may repeat Events of its own, for example about volumes.
        const ours = items.filter(
          (item: KubernetesObject & { readonly reportingComponent?: string }) =>
            (item.kind !== "Event" && item.reportingComponent === undefined) ||
            item.reportingComponent?.startsWith("synod") === true,
        );
        return ours.map(
          ({ metadata }: KubernetesObject) =>
            [`${collection} ${metadata?.name}`, metadata?.resourceVersion ?? ""] as const,
        );
      }),
    );
    return Object.fromEntries(lists.flat());
  };

  test("has no writes to any of its objects for a minute", async () => {
    const before = await versions();
    await pause(WATCHED_MS);
    expect(await versions()).toEqual(before);
  });
});
