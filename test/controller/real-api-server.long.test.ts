import type { V1ConfigMap, V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { KubeClient, type SentRequest } from "../../src/controller/kube/client.ts";
import { connectionFromEnvironment } from "../../src/controller/kube/kube-config.ts";
import { EventRecorder, type EventText } from "../../src/controller/kube/event-recorder.ts";
import { Informer } from "../../src/controller/kube/informer.ts";
import { LeaseElection } from "../../src/controller/kube/lease-election.ts";
import { memberLabels } from "../../src/controller/manifests/labels.ts";
import { statefulSet } from "../../src/controller/manifests/stateful-set.ts";
import { podUrl } from "../../src/controller/member-api/member-calls.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import { LeaderConfigMap } from "../../src/controller/reconcile/leader-config-map.ts";
import { Reconciler } from "../../src/controller/reconcile/reconciler.ts";
import type { PaxosCluster } from "../../src/controller/resource/paxos-cluster.ts";
import { makeBootstrap } from "../../src/controller/reconcile/bootstrap-config-map.ts";
import { everythingIn, superfluous } from "../support/argo-cd.ts";
import { clusterOf, HAS_HELM, only, render } from "../chart/helm.ts";
import { HAS_CLUSTER, kubectl } from "../chart/kubectl.ts";
import { until } from "../harness/kubernetes/until.ts";
import { MutatingWebhook } from "./mutating-webhook.ts";
import { systemClock } from "../../src/base/system/system-clock.ts";

const NAMESPACE = `synod-loop-${randomBytes(4).toString("hex")}`;

describe.skipIf(!HAS_CLUSTER || !HAS_HELM)("a real API server (needs helm and SYNOD_USE_KUBECTL_CONTEXT=1)", () => {
  let client: KubeClient;
  let sent: SentRequest[];

  beforeAll(async () => {
    const [crd] = render().filter(({ kind }) => kind === "CustomResourceDefinition");
    expect(
      kubectl(["apply", "--server-side", "--force-conflicts", "--field-manager=synod-test", "-f", "-"], crd),
    ).toMatchObject({ ok: true });
    expect(kubectl(["wait", "--for=condition=Established", `crd/${crd?.metadata.name}`])).toMatchObject({ ok: true });
    expect(kubectl(["create", "namespace", NAMESPACE])).toMatchObject({ ok: true });
    const { config } = await connectionFromEnvironment();
    sent = [];
    client = new KubeClient(config, (request) => sent.push(request));
  });
  afterAll(() => void kubectl(["delete", "namespace", NAMESPACE, "--wait=false"]));

  const map = (name: string, data: Record<string, string>): V1ConfigMap => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: NAMESPACE },
    data,
  });
  const place = (name: string) => ({ kind: "ConfigMap", namespace: NAMESPACE, name }) as const;
  const unschedulable = (name: string): PaxosCluster =>
    ({
      apiVersion: "synod.dev/v1alpha1",
      kind: "PaxosCluster",
      metadata: { name, namespace: NAMESPACE },
      spec: {
        replicas: 3,
        image: "synod:none",
        storage: { size: "64Mi" },
        nodeSelector: { "synod.dev/no-such-node": "true" },
      },
    }) as unknown as PaxosCluster;

  const reconcilerWith = (record: EventRecorder["record"], clock = systemClock): Reconciler =>
    new Reconciler({
      client,
      clock,
      plan,
      urlOf: podUrl,
      leaderConfigMap: new LeaderConfigMap(client, () => {}),
      assertHeld: () => {},
      recorder: { record },
    });
  const writesOf = async (pass: () => Promise<void>): Promise<number> => {
    const before = sent.length;
    await pass();
    return sent.slice(before).filter(({ verb }) => !["get", "list", "watch"].includes(verb)).length;
  };
  /** Waits for five passes in a row without a write. Before that, Kubernetes' own controllers fill in their fields. */
  const untilQuiet = async (pass: () => Promise<void>): Promise<void> => {
    let quiet = 0;
    for (let passes = 0; quiet < 5; passes++) {
      expect(passes).toBeLessThan(200);
      quiet = (await writesOf(pass)) === 0 ? quiet + 1 : 0;
    }
  };

  it("changes and deletes an object only if its uid and version match", async () => {
    const { metadata } = await client.create(map("a", { k: "v" }));
    await expect(
      client.patch(place("a"), { metadata: { uid: "00000000-0000-0000-0000-000000000000" }, data: { k: "w" } }),
    ).rejects.toMatchObject({ outcome: "conflict" });
    await client.patch(place("a"), {
      metadata: { uid: metadata?.uid, resourceVersion: metadata?.resourceVersion },
      data: { k: "w" },
    });
    await expect(
      client.patch(place("a"), { metadata: { resourceVersion: metadata?.resourceVersion }, data: { k: "x" } }),
    ).rejects.toMatchObject({ outcome: "conflict" });
    await expect(client.create(map("a", {}))).rejects.toMatchObject({ outcome: "alreadyExists" });
    await expect(client.delete(place("a"), { uid: "00000000-0000-0000-0000-000000000000" })).rejects.toMatchObject({
      outcome: "conflict",
    });
    await client.delete(place("a"), metadata?.uid === undefined ? {} : { uid: metadata.uid });
    expect(await client.get(place("a"))).toBeNull();
  });

  it("reverts manual edits with server-side apply, and keeps fields of other owners", async () => {
    await client.apply(map("b", { ours: "1" }));
    kubectl([
      "-n",
      NAMESPACE,
      "patch",
      "configmap",
      "b",
      "--type=merge",
      "-p",
      JSON.stringify({ data: { ours: "2", theirs: "1" } }),
    ]);
    expect((await client.apply(map("b", { ours: "1" }))).data).toEqual({ ours: "1", theirs: "1" });
  });

  it("reports changes to objects", async () => {
    const events: string[] = [];
    const waiting: (() => void)[] = [];
    const informer = new Informer({
      client,
      clock: systemClock,
      place: { kind: "ConfigMap", namespace: NAMESPACE },
      query: { labelSelector: "watched" },
      keep: ({ metadata }) => metadata?.name ?? "",
      onError: () => {},
      onChange: (name, change) => {
        events.push(`${change} ${name}`);
        for (const wake of waiting.splice(0)) wake();
      },
    });
    informer.start();
    await informer.synced;
    const watched = map("c", {});
    await client.create({ ...watched, metadata: { ...watched.metadata, labels: { watched: "yes" } } });
    while (events.length < 1) await new Promise<void>((resolve) => waiting.push(resolve));
    await client.delete(place("c"));
    while (events.length < 2) await new Promise<void>((resolve) => waiting.push(resolve));
    await informer.stop();
    expect(events).toEqual(["set c", "deleted c"]);
  });

  it("gives a Lease to one candidate, and to the next one as soon as it is released", async () => {
    const held: string[] = [];
    const waiting: (() => void)[] = [];
    const contender = (identity: string): LeaseElection =>
      new LeaseElection({
        client,
        clock: systemClock,
        namespace: NAMESPACE,
        name: "lease",
        identity,
        onLost: () => {},
        onError: () => {},
        onHeld: () => {
          held.push(identity);
          for (const wake of waiting.splice(0)) wake();
        },
      });
    const [a, b] = [contender("a"), contender("b")];
    a.start();
    while (held.length < 1) await new Promise<void>((resolve) => waiting.push(resolve));
    b.start();
    await a.stop();
    while (held.length < 2) await new Promise<void>((resolve) => waiting.push(resolve));
    await b.stop();
    expect(held).toEqual(["a", "b"]);
  });

  it("creates a cluster's objects, reports them in Events that kubectl describe shows, and then writes nothing", async () => {
    const {
      metadata: { name },
    } = await client.apply(unschedulable("x"));
    const errors: unknown[] = [];
    const recorder = new EventRecorder({
      client,
      clock: systemClock,
      identity: "test",
      onError: (error) => errors.push(error),
    });
    const events: EventText[] = [];
    const reconciler = reconcilerWith((about, text) => {
      events.push(text);
      recorder.record(about, text);
    });
    const pass = async (): Promise<void> => {
      await reconciler.pass(`${NAMESPACE}/${name}`);
      await recorder.flush();
    };
    expect(await writesOf(pass)).toBeGreaterThan(5);
    await untilQuiet(pass);
    expect(errors).toEqual([]);
    expect(kubectl(["-n", NAMESPACE, "describe", "paxosclusters.synod.dev", name]).output).toContain(
      "Created StatefulSet/x",
    );
    const other = unschedulable("x");
    const { nodeSelector: _, ...spec } = other.spec;
    const {
      metadata: { uid: __, ...metadata },
    } = other;
    // This one cannot be scheduled either, but because of another field.
    await client.apply({
      ...other,
      metadata,
      spec: { ...spec, image: "synod:other", priorityClassName: "synod-no-such-class" },
    } as PaxosCluster);
    await reconciler.pass(`${NAMESPACE}/${name}`);
    expect(events.map(({ message }) => message)).toContain(
      "Updated StatefulSet/x: spec.template.spec.containers[synod].image synod:none → synod:other, spec.template.spec.nodeSelector, " +
        "spec.template.spec.priorityClassName synod-no-such-class",
    );
  });

  it("deletes a StatefulSet to change its claims only if the API server would accept the next one", async () => {
    const cluster = unschedulable("r");
    const reconciler = reconcilerWith(() => {});
    /** The uid of the StatefulSet after a pass with these fields, unless it is deleted. */
    const uidAfter = async (fields: object): Promise<string | undefined> => {
      await client.apply({ ...cluster, spec: { ...cluster.spec, ...fields } });
      await reconciler.pass(`${NAMESPACE}/r`).catch(() => {});
      const { metadata } = (await client.get({ kind: "StatefulSet", namespace: NAMESPACE, name: "r" })) ?? {};
      return metadata?.deletionTimestamp === undefined ? metadata?.uid : undefined;
    };
    const first = await uidAfter({});
    const storage = { size: "64Mi", labels: { team: "a" } };
    expect(await uidAfter({ storage, extraVolumes: [{ name: "a", secret: { secretNmae: "a" } }] })).toBe(first);
    expect(await uidAfter({ storage })).not.toBe(first);
  });

  it("leaves nothing that Argo CD deletes when it prunes, and protects claims that get its label again", async () => {
    const application = "synod";
    const values = { cluster: { nodeSelector: { "synod.dev/no-such-node": "true" } } };
    const chart = render({ release: application, namespace: NAMESPACE, values });
    const found = () => superfluous(application, chart, everythingIn(NAMESPACE));
    const cluster = await client.apply(clusterOf(chart) as unknown as PaxosCluster);
    const { name } = cluster.metadata;
    const reconciler = reconcilerWith(() => {});
    await reconciler.pass(`${NAMESPACE}/${name}`);
    const claims = [0, 1, 2].map((ordinal) => `PersistentVolumeClaim/data-${name}-${ordinal}`);
    expect(kubectl(["-n", NAMESPACE, "wait", "--for=create", ...claims, "--timeout=25s"])).toMatchObject({ ok: true });
    const voter = { id: "1".repeat(32), name: `${name}-0`, address: "somewhere:7400" };
    await client.create(makeBootstrap(cluster, "c".repeat(32), [voter]));
    await reconciler.pass(`${NAMESPACE}/${name}`);
    expect(found()).toEqual([]);
    const prune = ["apply", "--prune", "--dry-run=server", "--selector=app.kubernetes.io/name=synod", "--filename=-"];
    const pruned = kubectl(["--namespace", NAMESPACE, ...prune], only(chart, "ServiceAccount", `${name}-controller`));
    expect(pruned).toMatchObject({ ok: true, output: expect.not.stringContaining("pruned") });

    const labels = ["app.kubernetes.io/instance=synod", "synod.dev/cluster-"];
    const options = ["argocd.argoproj.io/sync-options-", "argocd.argoproj.io/compare-options-"];
    expect(kubectl(["-n", NAMESPACE, "label", ...claims, ...labels])).toMatchObject({ ok: true });
    expect(kubectl(["-n", NAMESPACE, "annotate", ...claims, ...options])).toMatchObject({ ok: true });
    expect(found().map(({ object, pruned }) => [object, pruned])).toEqual(
      expect.arrayContaining(claims.map((object) => [object, true])),
    );
    await reconciler.pass(`${NAMESPACE}/${name}`);
    expect(found()).toEqual([]);
  });

  it.each<[string, object, object | null, string]>([
    [
      "a quota refuses its pods",
      {},
      { kind: "ResourceQuota", spec: { hard: { pods: "0" } } },
      'pods "q-0" is forbidden: exceeded quota: small',
    ],
    [
      "a LimitRange refuses its pods",
      { resources: { limits: { memory: "512Mi" } } },
      { kind: "LimitRange", spec: { limits: [{ type: "Container", max: { memory: "64Mi" } }] } },
      "maximum memory usage per Container is 64Mi, but limit is 512Mi",
    ],
    [
      "its StorageClass does not exist",
      { storage: { size: "64Mi", storageClassName: "missing" } },
      null,
      'storageclass.storage.k8s.io "missing" not found',
    ],
  ])("says why a cluster does not start: %s", async (_, spec, obstacle, expected) => {
    const namespace = `${NAMESPACE}-${randomBytes(2).toString("hex")}`;
    const ok = { ok: true };
    expect(kubectl(["create", "namespace", namespace])).toMatchObject(ok);
    try {
      const metadata = { name: "small", namespace };
      if (obstacle !== null)
        expect(kubectl(["create", "-f", "-"], { apiVersion: "v1", metadata, ...obstacle })).toMatchObject(ok);
      const cluster = { ...unschedulable("q"), metadata: { name: "q", namespace } };
      await client.apply({
        ...cluster,
        spec: { replicas: 1, image: "synod:none", storage: { size: "64Mi" }, ...spec },
      } as unknown as PaxosCluster);
      const place = { kind: "PaxosCluster", namespace, name: "q" } as const;
      const message = async (type: string): Promise<string> => {
        const found = await client.get<PaxosCluster>(place);
        return found?.status?.conditions?.find((condition) => condition.type === type)?.message ?? "";
      };
      expect(await message("Ready")).toContain("No controller has seen this PaxosCluster yet.");
      await reconcilerWith(() => {}).pass(`${namespace}/q`);
      // The controller reports it after half a minute, in case the pods only need time.
      const later = reconcilerWith(() => {}, { ...systemClock, wallMs: () => systemClock.wallMs() + 60_000 });
      await until("Degraded quotes Kubernetes", 20_000, async () => {
        await later.pass(`${namespace}/q`);
        const reported = await message("Degraded");
        return reported.includes(expected) ? null : reported;
      });
    } finally {
      kubectl(["delete", "namespace", namespace, "--wait=false"]);
    }
  });

  // A dash is a node without a zone. These nodes have no kubelet, and their taint keeps other pods away.
  it.each([
    ["aaabc", [1, 1, 1]],
    ["aaabc", [1, 2, 2]],
    ["---", [1, 1, 1]],
    ["-", [3]],
  ])("has a scheduler that spreads the members over nodes in the zones %s as %j", async (zones, expected) => {
    const name = `spread-${randomBytes(4).toString("hex")}`;
    onTestFinished(() => void kubectl(["-n", NAMESPACE, "delete", "pods,nodes", "-l", name, "--force"]));
    const places = new Map([...zones].map((zone, number) => [`${name}-${number}`, zone]));
    for (const [node, zone] of places) {
      const zoned = zone === "-" ? {} : { "topology.kubernetes.io/zone": zone };
      const labels = { [name]: "", "kubernetes.io/os": "linux", "kubernetes.io/hostname": node, ...zoned };
      const rest = { spec: { taints: [{ key: name, effect: "NoSchedule" }] }, status: { capacity: { pods: "9" } } };
      await client.create({ apiVersion: "v1", kind: "Node", metadata: { name: node, labels }, ...rest });
    }
    const cluster = unschedulable(name);
    const only = { nodeSelector: { [name]: "" }, tolerations: [{ operator: "Exists" }] };
    const { affinity } = statefulSet(cluster, 3).spec?.template.spec ?? {};
    const spec = { ...only, affinity, containers: [{ name, image: "none" }] };
    const metadata = { namespace: NAMESPACE, labels: { ...memberLabels(name), [name]: "" } };
    const count = expected.reduce((sum, each) => sum + each);
    const items = Array.from({ length: count }, (_, ordinal) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, name: `${name}-${ordinal}` },
      spec,
    }));
    expect(kubectl(["create", "-f", "-"], { apiVersion: "v1", kind: "List", items })).toMatchObject({ ok: true });
    expect(kubectl(["-n", NAMESPACE, "wait", "pods", "-l", name, "--for=condition=PodScheduled"])).toMatchObject({
      ok: true,
    });
    const pods = await client.list<V1Pod>({ kind: "Pod", namespace: NAMESPACE }, { labelSelector: name });
    const nodes = pods.items.map((pod) => pod.spec?.nodeName ?? "");
    const groups = Map.groupBy(nodes, (node) => places.get(node)?.replace("-", node));
    expect([...groups.values()].map(({ length }) => length).sort()).toEqual(expected);
  });

  it("is found as `synod`, even if another operator has the kind, its names and the short name pxc", async () => {
    // kubectl prefers the group that comes first in the alphabet, as Percona's pxc.percona.com does.
    const group = `a-${NAMESPACE}.example.com`;
    const names = { kind: "PaxosCluster", plural: "paxosclusters", singular: "paxoscluster", shortNames: ["pxc"] };
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const rival = {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `paxosclusters.${group}` },
      spec: { group, names, scope: "Namespaced", versions: [{ name: "v1", served: true, storage: true, schema }] },
    };
    // kubectl caches the list of resources for hours.
    const cache = mkdtempSync(join(tmpdir(), "synod-kubectl-"));
    try {
      expect(kubectl(["create", "-f", "-"], rival)).toMatchObject({ ok: true });
      const established = ["wait", "--for=condition=Established", `crd/${rival.metadata.name}`, "--timeout=30s"];
      expect(kubectl(established)).toMatchObject({ ok: true });
      await client.apply(unschedulable("named"));
      let attempt = 0;
      const found = (name: string) =>
        kubectl([`--cache-dir=${cache}/${attempt}`, "-n", NAMESPACE, "get", name, "named", "-o", "name"]);
      // The API server lists a new resource a moment after it has established it. From then on, this name resolves to
      // the rival.
      while (found("paxoscluster").ok) expect(++attempt).toBeLessThan(50);
      // test/docs/commands.long.test.ts checks that the documentation uses only these two.
      for (const name of ["synod", "paxosclusters.synod.dev"])
        expect(found(name)).toMatchObject({ ok: true, output: "paxoscluster.synod.dev/named\n" });
    } finally {
      kubectl(["delete", "crd", rival.metadata.name]);
      rmSync(cache, { recursive: true });
    }
  });

  it("accepts an admission webhook's changes to its objects, reports the harmful one, and then writes nothing", async () => {
    const container = "/spec/template/spec/containers/0";
    const webhook = await MutatingWebhook.start(NAMESPACE, {
      StatefulSet: [
        { op: "replace", path: `${container}/image`, value: "mirror.test/synod:none" },
        { op: "add", path: `${container}/resources`, value: { requests: { cpu: "500m" }, limits: { cpu: "500m" } } },
        { op: "replace", path: "/spec/volumeClaimTemplates/0/spec/resources/requests/storage", value: "1Gi" },
      ],
      Service: [{ op: "replace", path: "/spec/ports/0/name", value: "http-synod" }],
      PodDisruptionBudget: [{ op: "remove", path: "/metadata/annotations" }],
      NetworkPolicy: [{ op: "add", path: "/spec/egress/-", value: { to: [{ ipBlock: { cidr: "192.0.2.0/24" } }] } }],
    });
    try {
      const cluster = unschedulable("z");
      await client.apply({
        ...cluster,
        spec: { ...cluster.spec, resources: { requests: { cpu: "100m" } } },
      });
      const reconciler = reconcilerWith(() => {});
      await untilQuiet(async () => void (await reconciler.pass(`${NAMESPACE}/z`)));
      const place = { namespace: NAMESPACE, name: "z" };
      const set = await client.get<V1StatefulSet>({ kind: "StatefulSet", ...place });
      expect(set?.spec?.template.spec?.containers[0]).toMatchObject({
        image: "mirror.test/synod:none",
        resources: { requests: { cpu: "500m" } },
      });
      const { status } = (await client.get<PaxosCluster>({ kind: "PaxosCluster", ...place })) ?? {};
      const degraded = status?.conditions?.find(({ type }) => type === "Degraded");
      expect(degraded).toMatchObject({ status: "True", reason: "ObjectConflict" });
      expect(degraded?.message).toContain("Service/z: spec.ports[0].name synod → http-synod");
      expect(degraded?.message).not.toMatch(/StatefulSet|NetworkPolicy|PodDisruptionBudget/);
    } finally {
      await webhook.stop();
    }
  });

  it.each([
    ["of claims only", "512Mi", {}],
    ["of claims and of their template", "256Mi", { StatefulSet: "/spec/volumeClaimTemplates/0" }],
  ])("does not keep asking for a volume size that an admission policy forbids: %s", async (_, limit, also) => {
    const namespace = `${NAMESPACE}-${randomBytes(2).toString("hex")}`;
    expect(kubectl(["create", "namespace", namespace])).toMatchObject({ ok: true });
    const places = Object.entries({ PersistentVolumeClaim: "", ...also });
    const webhook = await MutatingWebhook.start(
      namespace,
      Object.fromEntries(
        places.map(([kind, path]) => [
          kind,
          [{ op: "replace", path: `${path}/spec/resources/requests/storage`, value: limit }],
        ]),
      ),
    );
    try {
      const cluster = unschedulable("v");
      await client.apply({
        ...cluster,
        metadata: { name: "v", namespace },
        spec: { ...cluster.spec, storage: { size: "1Gi" } },
      } as PaxosCluster);
      const reconciler = reconcilerWith(() => {});
      const pass = async (): Promise<void> => void (await reconciler.pass(`${namespace}/v`));
      await pass();
      // Do not use kubectl here, because the webhook runs in this process.
      await until("there are three claims", 30_000, async () => {
        const { items } = await client.list({ kind: "PersistentVolumeClaim", namespace });
        return items.length === 3 ? null : `there are ${items.length}`;
      });
      await untilQuiet(pass);
      const found = await client.get<PaxosCluster>({ kind: "PaxosCluster", namespace, name: "v" });
      expect(found?.status?.conditions?.find(({ type }) => type === "Degraded")).toMatchObject({
        reason: "ObjectConflict",
        message: expect.stringContaining(`made it ${limit}`),
      });
    } finally {
      await webhook.stop();
      kubectl(["delete", "namespace", namespace, "--wait=false"]);
    }
  });
});

if (!HAS_CLUSTER || !HAS_HELM)
  process.stderr.write(
    "Skipping the tests of the controller with a real API server: they need helm and SYNOD_USE_KUBECTL_CONTEXT=1.\n",
  );
