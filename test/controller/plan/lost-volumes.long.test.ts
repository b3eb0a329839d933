import { expect, it } from "vitest";
import { plan } from "../../../src/controller/plan/plan.ts";
import { resource } from "./resource.ts";
import { World } from "./world.ts";
import { perform, Refused } from "./world-actions.ts";

/** Runs Kubernetes and the controller for a minute. */
function reconcile(world: World): void {
  for (let tick = 0; tick < 60; tick++) {
    world.tick();
    const { actions, status } = plan(world.observe());
    if (status !== null) world.cluster = { ...world.cluster, status };
    try {
      for (const action of actions) perform(world, action);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
    }
  }
}

function deletePods(world: World): void {
  for (const pod of world.pods.values()) pod.terminating = true;
}

const DELETE = {
  claims(world: World): void {
    for (const claim of world.claims.values()) claim.terminating = true;
  },
  pods: deletePods,
  StatefulSet(world: World): void {
    world.objects.delete("StatefulSet/demo");
    deletePods(world);
  },
  ConfigMap: (world: World) => void (world.bootstrap = null),
  Secret: (world: World) => void (world.secret = world.rememberedKey = null),
  PaxosCluster(world: World): void {
    const again = resource({ replicas: 3 });
    world.cluster = { ...again, metadata: { ...again.metadata, uid: world.id("uid") } };
    world.objects.clear();
    deletePods(world);
  },
};

/** Deletes objects of a running cluster. The controller returns `ticks` seconds after the last deletion. */
function after(deleted: readonly (keyof typeof DELETE)[], ticks: number) {
  const world = new World(1, resource({ replicas: 3 }));
  reconcile(world);
  const before = world.cluster.status?.clusterId;
  for (const name of deleted) DELETE[name](world);
  for (let tick = 0; tick < ticks; tick++) world.tick();
  reconcile(world);
  const { clusterId, ready, conditions } = world.cluster.status ?? {};
  const degraded = conditions?.find(({ type }) => type === "Degraded")?.reason;
  return { isSame: clusterId === before, clusters: world.groups.size, ready, degraded };
}

it.each<(keyof typeof DELETE)[]>([
  ["claims", "StatefulSet"],
  ["claims", "StatefulSet", "ConfigMap"],
  ["claims", "StatefulSet", "Secret"],
  ["claims", "StatefulSet", "ConfigMap", "Secret"],
  ["claims", "pods"],
  ["claims", "pods", "ConfigMap", "Secret"],
])("a PaxosCluster reports the loss of its volumes, however late the controller comes: %$", (...deleted) => {
  for (const ticks of [0, 2, 60])
    expect(after(deleted, ticks), `${deleted.join(", ")}, after ${ticks} s`).toEqual({
      isSame: true,
      clusters: 1,
      ready: "0/3",
      degraded: "AllVolumesLost",
    });
});

it.each([0, 2, 60])("a new PaxosCluster starts afresh only if the claims are deleted, after %i s", (ticks) => {
  const serving = { ready: "3/3", degraded: "AsExpected" };
  expect(after(["PaxosCluster"], ticks)).toEqual({ ...serving, isSame: true, clusters: 1 });
  expect(after(["PaxosCluster", "claims"], ticks)).toEqual({ ...serving, isSame: false, clusters: 2 });
  expect(after(["PaxosCluster", "claims", "ConfigMap", "Secret"], 60)).toMatchObject({ ...serving, isSame: false });
});
