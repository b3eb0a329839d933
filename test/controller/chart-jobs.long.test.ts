import type { KubernetesObject } from "@kubernetes/client-node";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { VERSION } from "../../src/server/process/version.ts";
import { CRD } from "../../tools/k8s/crd/definition.ts";
import { inTemporaryFolder } from "../../tools/programs.ts";
import { systemClock } from "../../src/base/system/system-clock.ts";
import { awaitCluster, obstacleOfDemo } from "../../src/controller/chart-jobs/await-cluster.ts";
import { missedChanges } from "../../src/controller/chart-jobs/missed-changes.ts";
import type { Job } from "../../src/controller/chart-jobs/poll.ts";
import { readCrd, upgradeCrd } from "../../src/controller/chart-jobs/upgrade-crd.ts";
import { KubeClient } from "../../src/controller/kube/client.ts";
import type { Observed } from "../../src/controller/plan/observed.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import { VERSION_LABEL } from "../../src/controller/resource/names.ts";
import { CHART, clusterOf, HAS_HELM, only, render } from "../chart/helm.ts";
import { FakeApiServer } from "../support/fake-api-server.ts";
import { serve } from "../support/serve.ts";
import { observe, pod } from "./plan/observation.ts";

let server: FakeApiServer;
let job: Job;
beforeEach(async () => {
  server = await FakeApiServer.start();
  job = { client: new KubeClient(server.config), clock: systemClock, timeoutMs: 0, log: () => {} };
});
afterEach(() => server.close());

describe("the job that waits for a cluster", () => {
  /** Waits for a cluster with the status that the controller writes. `later` changes the spec after that. */
  async function waitFor(changes: Partial<Observed>, later?: object, answers = [200, 200, 200]): Promise<void> {
    const observed = observe({}, changes);
    const { metadata, spec } = observed.cluster;
    const generation = metadata.generation + (later === undefined ? 0 : 1);
    const body = { metadata: { ...metadata, generation }, spec: { ...spec, ...later }, status: plan(observed).status };
    const items = answers.map((code, ordinal) => ({
      metadata: { name: `demo-${ordinal}` },
      status: { podIP: `${code}` },
    }));
    server.fault = () => ({ status: 200, body: { ...body, items } });
    const url = await serve(({ url: path = "" }, response) => {
      const code = Number.parseInt(path.slice(1));
      return code === 0 ? response.destroy() : response.writeHead(code).end();
    });
    return awaitCluster(job, "n", "demo", undefined, ({ ip }) => `${url}/${ip}`);
  }
  const unseen = { uid: "x", replicas: 3, updateRevision: "r1", specObserved: false };
  const broken = { running: false, ready: false, waiting: "ErrImagePull", image: "synod:7" };

  it("ends when the spec is rolled out", () => expect(waitFor({})).resolves.toBeUndefined());

  it.each([{ replicas: 0 }, { paused: true }])("ends at once with %j", (later) =>
    expect(waitFor({}, later)).resolves.toBeUndefined(),
  );

  it.each([
    [[200, 200], "demo-2 does not run"],
    [[200, 0, 200], "demo-1 does not answer"],
    [[503, 200, 200], "demo-0 is not ready"],
  ])("does not trust a good status while the members answer %j", (answers, reason) =>
    expect(waitFor({}, undefined, answers)).rejects.toThrow(reason),
  );

  it("does not trust the status of the previous spec", () =>
    expect(waitFor({}, { image: "synod:7" })).rejects.toThrow("has not seen this spec"));

  it.each<[string, Partial<Observed>, string]>([
    ["Kubernetes has not seen the new StatefulSet", { statefulSet: unseen }, "Updating"],
    ["a ready pod is outdated", { pods: [pod(0), pod(1), pod(2, { revision: "old" })] }, "demo-2"],
    ["a pod has no image", { pods: [pod(0), pod(1), pod(2, broken)] }, "kind load docker-image synod:7"],
  ])("waits and says why while %s", (_, changes, reason) => expect(waitFor(changes)).rejects.toThrow(reason));

  it("outlasts a failing API server, and logs each obstacle once", async () => {
    const answers = [{ status: 503 }, { status: 503 }, { status: 403, body: { message: "not yet" } }];
    server.fault = () => answers.shift() ?? { status: 200, body: { metadata: {}, spec: { paused: true } } };
    const lines: string[] = [];
    await awaitCluster({ ...job, timeoutMs: 60_000, log: (line) => lines.push(line) }, "n", "demo");
    expect(lines).toHaveLength(2);
  });
});

it.each([
  [{}, "ErrImagePull", /you can use it.*cannot pull grafana:1: no route/s],
  [{}, "ImagePullBackOff", /cannot pull grafana:1/],
  [{}, "InvalidImageName", /cannot pull grafana:1/],
  [{}, "ContainerCreating", /the Deployment g is not/],
  [{ observedGeneration: 1, readyReplicas: 1 }, "ErrImagePull", /the Deployment g is not/],
  [{ updatedReplicas: 0 }, "ErrImagePull", /the Deployment g is not/],
  [{ readyReplicas: 1 }, "", /^null$/],
])("with a demo of the status %j, whose pod shows %j, the job says %s", async (status, reason, says) => {
  const lists = [
    { metadata: { name: "g", generation: 2 }, status: { observedGeneration: 2, updatedReplicas: 1, ...status } },
    { status: { containerStatuses: [{ image: "grafana:1", state: { waiting: { reason, message: "no route" } } }] } },
  ];
  server.fault = () => ({ status: 200, body: { metadata: { resourceVersion: "1" }, items: [lists.shift()] } });
  expect(await obstacleOfDemo(job, "n", "synod").then(String, String)).toMatch(says);
});

describe.skipIf(!HAS_HELM)("the changes that Helm 3 misses (needs helm)", () => {
  const annotations = (cluster: object) => clusterOf(render({ values: { cluster } })).metadata.annotations ?? {};
  const spec = (cluster: object): string =>
    only(render({ values: { cluster } }), "Pod", "synod-await-cluster")["spec"].containers[0].args.at(-1);

  it("are none after an ordinary upgrade", () => {
    expect(missedChanges(annotations({}), spec({}))).toBeNull();
  });

  it("undo what failed upgrades have changed or added, and touch no other field", () => {
    const live = {
      ...annotations({ image: "synod:nope", nodeSelector: { disk: "none" } }),
      ...annotations({ resources: { limits: { cpu: "1m" } } }),
    };
    const patch = missedChanges(live, spec({})) as { metadata: { annotations: object }; spec: object };
    expect(patch.spec).toEqual({ image: `synod:${VERSION}`, nodeSelector: null, resources: { limits: { cpu: null } } });
    const after = Object.entries({ ...live, ...patch.metadata.annotations }).filter(([, value]) => value !== null);
    expect(Object.fromEntries(after)).toEqual(annotations({}));
  });
});

describe("the job that upgrades the CRD", () => {
  const CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const crd = (version: string): KubernetesObject => ({
    ...CRD,
    metadata: { ...CRD.metadata, labels: { [VERSION_LABEL]: version } },
  });

  it.skipIf(!HAS_HELM)("reads the chart's CRD unchanged (needs helm)", async () => {
    await inTemporaryFolder(async (folder) => {
      const file = join(folder, "crd.json");
      await writeFile(file, only(render(), "ConfigMap", "synod-upgrade-crd")["data"]["crd.json"]);
      expect(await readCrd(file)).toEqual(CRD);
    });
  });

  it.each([
    ["0.9.0", "0.10.0", 1],
    ["0.10.0", "0.9.0", 0],
    ["1.0.0", "1.0.0", 1],
    ["1.0.0-rc.1", "1.0.0", 1],
    ["1.0.0", "1.0.0-rc.1", 0],
    ["1.0.0-rc.10", "1.0.0-rc.9", 0],
  ])("finds %s, has %s, and writes %i times", async (installed, own, writes) => {
    server.put(CRDS, crd(installed));
    await upgradeCrd(job, crd(own));
    expect(server.writes).toHaveLength(writes);
  });

  it("leaves a missing CRD to Argo CD", async () => {
    await upgradeCrd(job, crd("1.0.0"));
    expect(server.writes).toEqual([]);
  });

  it.each(["values.yaml", "values.schema.json", "missing.json"])("refuses the file %s", (name) =>
    expect(readCrd(join(CHART, name))).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" }),
  );
});
