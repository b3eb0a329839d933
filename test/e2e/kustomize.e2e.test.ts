import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { ControllerUnderTest } from "../harness/kubernetes/controller-under-test.ts";
import { Keys } from "./support/keys.ts";
import { kubectl } from "../harness/kubernetes/kubectl.ts";
import { otherClusters } from "./support/other-clusters.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { ROOT } from "../harness/paths.ts";
import { useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;
const END_BOUND_MS = 60_000;
/** The label by which k8s/README.md deletes the operator. The CRD and the namespace lack it, so they stay. */
const CONTROLLER = "app.kubernetes.io/component=controller";
const others = await otherClusters();

describe.skipIf(others.length > 0)(
  `kubectl apply -k (needs a cluster without other PaxosClusters${others.map((name) => ` ${name}`).join(",")})`,
  () => {
    const here = useNamespace("kustomize");
    let directory: string;
    let cluster: PaxosUnderTest;

    /** Writes a kustomization on top of one in the repository, as k8s/README.md shows. */
    const overlay = async (name: "operator" | "cluster", more: object): Promise<string> => {
      const path = join(directory, name);
      await mkdir(path);
      const kustomization = {
        apiVersion: "kustomize.config.k8s.io/v1beta1",
        kind: "Kustomization",
        resources: [relative(path, join(ROOT, "k8s", name))],
        ...more,
      };
      await writeFile(join(path, "kustomization.yaml"), JSON.stringify(kustomization));
      return path;
    };

    beforeAll(async () => {
      const { api, view, namespace } = here().place;
      directory = await mkdtemp(join(tmpdir(), "synod-e2e-kustomize-"));
      const images = [{ name: "synod", newTag: IMAGE.split(":")[1] }];
      const operator = await overlay("operator", { namespace, nameSuffix: `-${namespace}`, images });
      const replaceImage = JSON.stringify([{ op: "replace", path: "/spec/image", value: IMAGE }]);
      const own = await overlay("cluster", {
        namespace,
        patches: [{ target: { kind: "PaxosCluster" }, patch: replaceImage }],
      });
      await kubectl(["apply", "--server-side", "-k", operator]);
      await kubectl(["wait", "--for=condition=Established", "crd/paxosclusters.synod.dev", "--timeout=30s"]);
      await kubectl(["apply", "-k", own]);
      cluster = new PaxosUnderTest(api, view, namespace, "synod");
    });
    afterAll(async () => {
      // Cluster-scoped objects are not deleted with the namespace.
      const rendered = await kubectl(["kustomize", join(directory, "operator")]);
      await kubectl(["delete", "--ignore-not-found", "-l", CONTROLLER, "-f", "-"], { input: rendered });
      await rm(directory, { recursive: true });
    });

    test("starts the operator and a cluster that stores data", async () => {
      const {
        place: { view, namespace },
      } = here();
      await cluster.untilFullStrength(START_BOUND_MS);
      await new ControllerUnderTest(view, namespace, "synod").untilReady(START_BOUND_MS);
      const keys = new Keys(cluster);
      await keys.put("greeting", "hello");
      expect(await keys.get("greeting")).toBe("hello");
    });

    test("changes nothing when applied again", async () => {
      const again = await kubectl(["apply", "-k", join(directory, "cluster")]);
      expect(again.trim()).toBe("paxoscluster.synod.dev/synod unchanged");
      const versions = async (): Promise<unknown> =>
        (
          await kubectl(["get", "-k", join(directory, "operator"), "-o", "jsonpath={.items[*].metadata.generation}"])
        ).trim();
      const before = await versions();
      await kubectl(["apply", "--server-side", "-k", join(directory, "operator")]);
      expect(await versions()).toBe(before);
    });

    test("keeps the CRD, the volumes and the key when deleted", async () => {
      const {
        place: { api, view },
      } = here();
      await kubectl(["delete", "-k", join(directory, "cluster")]);
      await view.until("the cluster's pods are gone", END_BOUND_MS, () =>
        cluster.pods.length === 0 ? null : `there are ${cluster.pods.length}`,
      );
      const rendered = await kubectl(["kustomize", join(directory, "operator")]);
      const deleted = await kubectl(["delete", "-l", CONTROLLER, "-f", "-"], { input: rendered });
      expect(
        deleted
          .split("\n")
          .filter((line) => line !== "")
          .map((line) => line.split(" ")[0])
          .sort(),
      ).toEqual([
        "clusterrole.rbac.authorization.k8s.io",
        "clusterrole.rbac.authorization.k8s.io",
        "clusterrole.rbac.authorization.k8s.io",
        "clusterrolebinding.rbac.authorization.k8s.io",
        "deployment.apps",
        "networkpolicy.networking.k8s.io",
        "role.rbac.authorization.k8s.io",
        "rolebinding.rbac.authorization.k8s.io",
        "serviceaccount",
      ]);
      expect(view.claims.all).toHaveLength(3);
      expect(view.secrets.named(cluster.names.keySecret)).not.toBeNull();
      expect(
        await api.find("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/paxosclusters.synod.dev"),
      ).not.toBeNull();
    });
  },
);
