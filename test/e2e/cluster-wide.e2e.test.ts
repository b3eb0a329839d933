import type { KubernetesListObject, V1ClusterRole, V1Node } from "@kubernetes/client-node";
import { beforeAll, describe, expect, test } from "vitest";
import { ballotText } from "../../src/paxos/ballot.ts";
import type { Members, Status } from "../../src/api/types.ts";
import { claimName } from "../../src/controller/resource/names.ts";
import type { Api } from "../harness/kubernetes/api.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { Keys } from "./support/keys.ts";
import { apply, kubectl } from "../harness/kubernetes/kubectl.ts";
import { moveVolumes } from "./support/move-volumes.ts";
import { otherClusters } from "./support/other-clusters.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Place } from "../harness/kubernetes/place.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { CommandError } from "../harness/kubernetes/run-command.ts";
import { useNamespace } from "./support/use-namespace.ts";
import { until } from "../harness/kubernetes/until.ts";

const START_BOUND_MS = 120_000;
const END_BOUND_MS = 60_000;
const others = await otherClusters();

/** The DNS domain of the Kubernetes cluster, from the settings of a node. */
async function clusterDomain(api: Api): Promise<string> {
  const { items } = await api.json<KubernetesListObject<V1Node>>("/api/v1/nodes");
  const { kubeletconfig } = await api.json<{ readonly kubeletconfig: { readonly clusterDomain: string } }>(
    `/api/v1/nodes/${items[0]?.metadata?.name}/proxy/configz`,
  );
  return kubeletconfig.clusterDomain;
}

async function create({ namespace }: Place, replicas: number): Promise<void> {
  await apply({
    apiVersion: "synod.dev/v1alpha1",
    kind: "PaxosCluster",
    metadata: { name: "demo", namespace },
    spec: { replicas, image: IMAGE, storage: { size: "64Mi" } },
  });
}

describe.skipIf(others.length > 0)(
  `a controller for all namespaces (needs a cluster without other PaxosClusters${others.map((name) => ` ${name}`).join(",")})`,
  () => {
    const here = useNamespace("wide");
    let release: Release;
    let places: readonly Place[];
    let clusters: readonly PaxosUnderTest[];

    beforeAll(async () => {
      const { place } = here();
      release = await Release.install(place, {
        values: { controller: { clusterWide: true }, cluster: { enabled: false } },
      });
      places = await Promise.all([Place.make("wide-three"), Place.make("wide-one")]);
      // Both have the same name, so only the namespace distinguishes them.
      clusters = places.map(({ api, view, namespace }) => new PaxosUnderTest(api, view, namespace, "demo"));
      await Promise.all(places.map((each, at) => create(each, at === 0 ? 3 : 1)));
      return async () => void (await Promise.all(places.map((each) => each.remove(false))));
    });

    test("starts a separate cluster in each namespace", async () => {
      await Promise.all(clusters.map((cluster) => cluster.untilFullStrength(START_BOUND_MS)));
      const ids = clusters.map(({ resource }) => resource.status?.clusterId);
      expect(new Set(ids).size).toBe(2);
      for (const cluster of clusters) await new Keys(cluster).put("kept", "by its volumes");
    });

    test("publishes each leader in its namespace's ConfigMap", async () => {
      const domain = await clusterDomain(here().place.api);
      for (const cluster of clusters) {
        const leader = await cluster.leader();
        const { ballot, id } = await cluster.ask<Status>(leader, "/v1/status");
        const { published } = cluster;
        expect(published).toMatchObject({
          leader,
          ballot: ballotText(ballot),
          memberId: id,
          cluster: cluster.resource.status?.clusterId,
        });
        expect(published["address"]).toBe(`${leader}.demo-members.${cluster.namespace}.svc.${domain}:7400`);
      }
    });

    test("has only the permissions it needs", async () => {
      const { namespace } = here().place;
      const account = `system:serviceaccount:${namespace}:${release.name}-controller`;
      const [elsewhere = ""] = places.map((place) => place.namespace);
      const may = async (verb: string, resource: string, where: string): Promise<string> => {
        // kubectl would take the part after a slash for an object's name.
        const [kind = "", subresource] = resource.split("/");
        const place = [
          ...(where === "*" ? ["--all-namespaces"] : ["-n", where]),
          ...(subresource === undefined ? [] : [`--subresource=${subresource}`]),
        ];
        const asked = kubectl(["auth", "can-i", verb, kind, `--as=${account}`, ...place]);
        // If the answer is no, kubectl prints it and exits with 1.
        return `${verb} ${resource}: ${(await asked.catch((error: unknown) => (error instanceof CommandError ? error.stdout : Promise.reject(error)))).trim()}`;
      };
      const yes = [
        ["get", "secrets"],
        ["create", "secrets"],
        // `whenDeleted` changes the owner of the key and the CA. Some platforms require this permission for that.
        ["delete", "secrets"],
        ["list", "paxosclusters.synod.dev"],
        ["patch", "paxosclusters.synod.dev/status"],
        ["delete", "pods"],
      ] as const;
      const no = [
        ["list", "secrets"],
        ["watch", "secrets"],
        ["create", "pods"],
        ["create", "pods/exec"],
        ["create", "pods/eviction"],
        ["patch", "paxosclusters.synod.dev"],
        ["delete", "paxosclusters.synod.dev"],
        ["create", "rolebindings.rbac.authorization.k8s.io"],
        ["create", "serviceaccounts/token"],
        ["patch", "nodes"],
        ["list", "namespaces"],
        ["patch", "customresourcedefinitions.apiextensions.k8s.io"],
        ["get", "leases.coordination.k8s.io"],
        ["impersonate", "users"],
        ["*", "*"],
      ] as const;
      for (const [verb, resource] of yes) expect(await may(verb, resource, elsewhere)).toBe(`${verb} ${resource}: yes`);
      for (const [verb, resource] of no) expect(await may(verb, resource, elsewhere)).toBe(`${verb} ${resource}: no`);
      for (const verb of ["list", "watch"]) expect(await may(verb, "secrets", "*")).toBe(`${verb} secrets: no`);
      expect(await may("patch", "leases.coordination.k8s.io", namespace)).toBe("patch leases.coordination.k8s.io: yes");
    });

    test.each([
      ["admin", "create", "yes"],
      ["admin", "list", "yes"],
      ["admin", "patch --subresource=status", "no"],
      ["edit", "patch --subresource=scale", "yes"],
      ["view", "list", "yes"],
      ["view", "patch", "no"],
    ])("lets the role %s %s: %s", async (role, request, answer) => {
      const { place } = here();
      const user = `${role}-${request.replaceAll(/\W/g, "")}`;
      await place.kubectl("create", "rolebinding", user, `--clusterrole=${role}`, `--user=${user}`);
      const asked = place.kubectl("auth", "can-i", ...request.split(" "), "paxosclusters", `--as=${user}`);
      expect((await asked.catch((error: CommandError) => error.stdout)).trim()).toBe(answer);
    });

    test("leaves a cluster to the controller of its namespace, says so, and takes over when that one is gone", async () => {
      const place = await Place.make("wide-own");
      try {
        const values = { cluster: { replicas: 1 } };
        const own = await Release.install(place, { name: "own", values });
        await own.cluster.untilFullStrength(START_BOUND_MS);
        const reported = ["get", "events", "--field-selector=reason=ManagedElsewhere", "--output=jsonpath={..message}"];
        await until("an event says who manages it", 30_000, async () => {
          const message = await place.kubectl(...reported);
          return message.includes(`The controller in the namespace ${place.namespace}`) ? null : `it is "${message}"`;
        });
        await own.uninstall();
        const { view, name } = own.cluster;
        await view.until("its own controller is gone", END_BOUND_MS, () => own.controller.podNames[0] ?? null);
        // Skip the minute that a silent controller gets to restart.
        const renewTime = new Date(Date.now() - 60_000).toISOString().replace("Z", "000Z");
        const lease = (await place.kubectl("get", "leases", "-o", "name")).trim();
        await place.kubectl("patch", lease, "--type=merge", "-p", JSON.stringify({ spec: { renewTime } }));
        await own.cluster.delete("service", name);
        await view.until("the other controller repairs the cluster", END_BOUND_MS, () =>
          view.services.named(name) === null ? "there is no Service" : null,
        );
      } finally {
        await place.remove(false);
      }
    });

    test("keeps volumes, bootstrap record and key of a deleted cluster", async () => {
      await Promise.all(clusters.map((cluster) => cluster.deleteResource()));
      for (const { view, names, name } of clusters) {
        await view.until("the cluster's objects are gone", END_BOUND_MS, () => {
          const left = [view.pods.all, view.statefulSets.all, view.services.all, view.budgets.all]
            .flat()
            .map(({ metadata }) => metadata?.name);
          return left.length === 0 && view.configMaps.named(names.leaderConfigMap) === null
            ? null
            : `these are left: ${left.join(", ")}, or the leader ConfigMap`;
        });
        expect(view.claims.named(claimName(name, 0))).not.toBeNull();
        expect([view.configMaps.named(names.bootstrapConfigMap), view.secrets.named(names.keySecret)]).not.toContain(
          null,
        );
      }
    });

    test("brings members together whose volumes were moved into another namespace, and keeps their data", async () => {
      const [former] = clusters;
      if (former === undefined) throw new Error("there is no cluster");
      const place = await Place.make("wide-moved");
      places = [...places, place];
      await moveVolumes(former, place);
      await create(place, 3);
      const moved = new PaxosUnderTest(place.api, place.view, place.namespace, "demo");
      await moved.untilFullStrength(START_BOUND_MS);
      expect(await new Keys(moved).get("kept")).toBe("by its volumes");
      const { members } = await moved.ask<Members>(await moved.leader(), "/v1/members");
      const domain = await clusterDomain(place.api);
      expect(members.map(({ address }) => address).sort()).toEqual(
        [0, 1, 2].map((ordinal) => `demo-${ordinal}.demo-members.${place.namespace}.svc.${domain}:7400`),
      );
    });

    test("leaves only the CRD after an uninstall", async () => {
      await release.uninstall();
      const {
        place: { api, namespace },
      } = here();
      for (const kind of ["clusterroles", "clusterrolebindings"]) {
        const { items } = await api.json<KubernetesListObject<V1ClusterRole>>(
          `/apis/rbac.authorization.k8s.io/v1/${kind}`,
        );
        expect(items.map(({ metadata }) => metadata?.name ?? "").filter((name) => name.includes(namespace))).toEqual(
          [],
        );
      }
      expect(
        await api.find("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/paxosclusters.synod.dev"),
      ).not.toBeNull();
    });
  },
);
