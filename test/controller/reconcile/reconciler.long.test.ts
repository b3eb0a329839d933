import type { KubernetesObject } from "@kubernetes/client-node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { fingerprintOf } from "../../../src/controller/member-api/cluster-keys.ts";
import type { Action, Plan } from "../../../src/controller/plan/actions.ts";
import type { Observed } from "../../../src/controller/plan/observed.ts";
import { APPS, claim, CLUSTERS, CORE, memberIdOf, planOf, pod, Fixture } from "./fixture.ts";

describe("the reconciler", () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await Fixture.start(3);
  });
  afterEach(() => fixture.close());

  const keyIn = (field: string): string =>
    Buffer.from(
      ((fixture.server.get(`${CORE}/secrets`, "x-key")?.["data"] ?? {}) as Record<string, string>)[field] ?? "",
      "base64",
    ).toString("utf8");

  it("creates the objects, the key and the bootstrap record of a cluster, and publishes its leader", async () => {
    await fixture.settle();
    const bootstrap = fixture.server.get(`${CORE}/configmaps`, "x-bootstrap");
    expect(bootstrap).toMatchObject({ immutable: true });
    expect(bootstrap?.metadata.ownerReferences).toBeUndefined();
    const { cluster = "" } = (bootstrap?.["data"] ?? {}) as Record<string, string>;
    expect(fixture.members.map((member) => member.cluster)).toEqual([cluster, cluster, cluster]);
    expect(fixture.server.get(`${CORE}/configmaps`, "x-leader")?.["data"]).toMatchObject({
      leader: "x-0",
      ballot: "1.1599",
      cluster,
    });
    expect(fixture.server.get(`${CORE}/pods`, "x-0")?.metadata.labels).toMatchObject({ "synod.dev/role": "leader" });
    expect(fixture.cluster.status).toMatchObject({ ready: "3/3", leader: "x-0", clusterId: cluster });
    expect(fixture.events.map(({ action }) => action)).toContain("Bootstrap");
  });

  it("authorizes its requests to members with the cluster's key", async () => {
    await fixture.settle();
    const [call] = fixture.members[0]?.calls ?? [];
    expect(call).toMatchObject({
      path: "/v1/bootstrap",
      key: fingerprintOf(keyIn("current")),
    });
  });

  it("writes nothing while there is nothing to do", async () => {
    const reconciler = await fixture.settle();
    const writes = fixture.server.writes.length;
    const calls = fixture.members.flatMap((member) => member.calls).length;
    const events = fixture.events.length;
    for (let pass = 0; pass < 10; pass++) {
      fixture.clock.advance(60_000);
      expect(await reconciler.pass("n/x")).toBe(30_000);
    }
    expect(fixture.server.writes.slice(writes).map(({ method, path }) => `${method} ${path}`)).toEqual([]);
    expect(fixture.members.flatMap((member) => member.calls)).toHaveLength(calls);
    expect(fixture.events).toHaveLength(events);
  });

  it("writes the new addresses of members into the configuration", async () => {
    await fixture.settle();
    await fixture.reconciler(undefined, "corp.test").pass("n/x");
    expect(fixture.members[0]?.calls.at(-1)).toMatchObject({
      path: "/v1/members",
      body: { address: "x-0.x-members.n.svc.corp.test:7400", id: memberIdOf(0) },
    });
    expect(fixture.events.at(-1)).toMatchObject({ action: "ChangeAddress" });
  });

  it("neither lists nor watches Secrets", async () => {
    await fixture.settle();
    const secrets = fixture.server.requests.filter(({ path }) => path.includes("/secrets"));
    expect([...new Set(secrets.map(({ method, path }) => `${method} ${path}`))].toSorted()).toEqual([
      `GET ${CORE}/secrets/x-ca`,
      `GET ${CORE}/secrets/x-key`,
      `POST ${CORE}/secrets`,
    ]);
  });

  it("carries out actions until one fails, reports it, and rejects", async () => {
    await fixture.settle();
    const uid = fixture.server.get(`${CORE}/pods`, "x-2")?.metadata.uid ?? "";
    const reconciler = fixture.reconciler(
      planOf(
        { type: "labelLeader", pod: "x-1", leads: true },
        { type: "labelLeader", pod: "x-9", leads: true },
        { type: "deletePod", name: "x-2", uid },
      ),
    );
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ code: "SYNOD_ERR_KUBERNETES", outcome: "notFound" });
    expect(fixture.server.get(`${CORE}/pods`, "x-1")?.metadata.labels).toMatchObject({ "synod.dev/role": "leader" });
    expect(fixture.server.get(`${CORE}/pods`, "x-2")).toBeDefined();
    expect(fixture.events.at(-1)).toMatchObject({ type: "Warning", reason: "ActionFailed" });
  });

  it("does not fail if a pod is gone before it loses the leader's label", async () => {
    await fixture.settle();
    const events = fixture.events.length;
    await fixture.reconciler(planOf({ type: "labelLeader", pod: "x-9", leads: false })).pass("n/x");
    expect(fixture.events).toHaveLength(events);
  });

  it("writes no Event for a membership change with an unknown outcome, because the next pass repeats it", async () => {
    await fixture.settle();
    const events = fixture.events.length;
    const reconciler = fixture.reconciler(
      planOf({ type: "removeMember", id: memberIdOf(2), name: "x-2", configuration: 1 }),
    );
    for (const member of fixture.members) member.refuse = () => ({ status: 504, code: "SYNOD_ERR_CHANGE_UNKNOWN" });
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_UNKNOWN" });
    for (const member of fixture.members) member.refuse = () => "lost";
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_UNKNOWN" });
    expect(fixture.events).toHaveLength(events);
  });

  it("makes Kubernetes schedule a pod again by changing its claim", async () => {
    await fixture.settle();
    fixture.server.put(`${CORE}/persistentvolumeclaims`, {
      ...claim("data-x-1"),
      status: { phase: "Bound" },
    } as KubernetesObject);
    fixture.server.put(`${CORE}/pods`, {
      ...pod("x-1"),
      status: {
        phase: "Pending",
        conditions: [
          {
            type: "PodScheduled",
            status: "False",
            reason: "Unschedulable",
            message: "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found",
          },
        ],
      },
    } as KubernetesObject);
    const seen: Observed[] = [];
    const reconciler = fixture.reconciler((observed) => {
      seen.push(observed);
      return planOf({ type: "touchClaim", name: "data-x-1", at: "2026-01-01T00:00:00Z" })();
    });
    await reconciler.pass("n/x");
    await reconciler.pass("n/x");
    expect(seen.map(({ pods }) => pods.map(({ unscheduledForVolume }) => unscheduledForVolume))).toEqual([
      [false, true, false],
      [false, true, false],
    ]);
    expect(seen.map(({ claims }) => claims[1])).toMatchObject([
      { bound: true, schedulingRetriedMs: null },
      { bound: true, schedulingRetriedMs: Date.UTC(2026, 0, 1) },
    ]);
  });

  it("continues after an action that Kubernetes rejects permanently, and observes the rejection until a pass succeeds", async () => {
    await fixture.settle();
    const uid = fixture.server.get(`${CORE}/pods`, "x-2")?.metadata.uid ?? "";
    const seen: (string | null)[] = [];
    const steps: Action[] = [
      { type: "labelLeader", pod: "x-1", leads: true },
      { type: "deletePod", name: "x-2", uid },
    ];
    const reconciler = fixture.reconciler(({ rejection }) => {
      seen.push(rejection?.message ?? null);
      return { actions: steps.splice(0), notices: [], status: null, againMs: null };
    });
    fixture.server.fault = ({ method }) => (method === "PATCH" ? { status: 422 } : null);
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ outcome: "invalid" });
    expect(fixture.server.get(`${CORE}/pods`, "x-2")).toBeUndefined();
    expect(fixture.events.filter(({ reason }) => reason === "ActionFailed")).toEqual([]);
    await reconciler.pass("n/x");
    await reconciler.pass("n/x");
    expect(seen).toEqual([null, "the server said Faulty", null]);
  });

  it("soon says why Kubernetes rejects a changed spec, even after many failures", async () => {
    await fixture.settle();
    const reconciler = fixture.reconciler(planOf({ type: "labelLeader", pod: "x-1", leads: true }));
    fixture.server.fault = ({ method }) => (method === "PATCH" ? { status: 422 } : null);
    for (let failures = 0; failures < 3; failures++)
      await expect(reconciler.pass("n/x")).rejects.toMatchObject({ outcome: "invalid" });
    const { metadata, ...cluster } = fixture.cluster;
    fixture.server.put(CLUSTERS, { ...cluster, metadata: { ...metadata, generation: 2 } } as KubernetesObject);
    expect(await reconciler.pass("n/x")).toBeLessThan(1_000);
    await expect(reconciler.pass("n/x")).rejects.toMatchObject({ outcome: "invalid" });
  });

  it("is Stalled while Kubernetes rejects a spec, and not for a moment after its correction", async () => {
    const reconciler = await fixture.settle();
    const progressAfter = async (generation: number, passes: number) => {
      const { metadata, spec } = fixture.cluster;
      const changes = { metadata: { ...metadata, generation }, spec: { ...spec, image: `synod:${generation}` } };
      fixture.server.put(CLUSTERS, { ...fixture.cluster, ...changes } as never);
      for (let pass = 0; pass < passes; pass++) await reconciler.pass("n/x").catch(() => {});
      return fixture.cluster.status?.conditions?.filter(({ type }) => type === "Stalled" || type === "Reconciling");
    };
    fixture.server.fault = ({ method, path }) => (method === "PATCH" && path.startsWith(APPS) ? { status: 422 } : null);
    expect(await progressAfter(2, 2)).toMatchObject([{ type: "Stalled", status: "True", reason: "SpecRefused" }]);
    fixture.server.fault = () => null;
    expect(await progressAfter(3, 1)).toMatchObject([{ type: "Reconciling", status: "True" }]);
  });

  it("changes nothing that its plan does not name", async () => {
    await fixture.settle();
    const spec = { ...fixture.cluster.spec, security: { access: [{ namespace: "shop", may: "read" }] } };
    fixture.server.put(CLUSTERS, { ...fixture.cluster, spec } as never);
    await fixture.reconciler().pass("n/x");
    fixture.elect(1, 2);
    const writes = fixture.server.writes.length;
    await fixture.reconciler(planOf()).pass("n/x");
    expect(fixture.server.writes.slice(writes)).toEqual([]);
  });

  it("warns about a client's namespace that does not exist, and stays rolled out and idle", async () => {
    const reconciler = await fixture.settle();
    const spec = { ...fixture.cluster.spec, security: { access: [{ namespace: "later", may: "read" }] } };
    fixture.server.put(CLUSTERS, { ...fixture.cluster, spec } as never);
    fixture.server.fault = ({ path }) => (path.includes("/later/") ? { status: 404 } : null);
    for (let pass = 0; pass < 3; pass++) await reconciler.pass("n/x");
    expect(await reconciler.pass("n/x")).toBe(30_000);
    expect(fixture.events.filter(({ type }) => type === "Warning")).toMatchObject([{ reason: "SpecUnmet" }]);
  });

  it.each([
    ["Service/x", `${CORE}/services`, "x", { spec: { type: "NodePort" } }],
    ["ConfigMap/x-connect", `${CORE}/configmaps`, "x-connect", { data: {} }],
    ["PersistentVolumeClaim/data-x-0", `${CORE}/persistentvolumeclaims`, "data-x-0", claim("data-x-0")],
  ])(
    "backs off while somebody keeps changing %s back, even a moment later",
    async (object, collection, name, change) => {
      const reconciler = await fixture.settle();
      const degraded = () => fixture.cluster.status?.conditions?.find(({ type }) => type === "Degraded");
      const writes = () => fixture.server.writes.filter(({ path }) => path === `${collection}/${name}`).length;
      fixture.clock.advance(60_000);
      const secondsWithWrite: number[] = [];
      for (let second = 0; second < 17; second++, fixture.clock.advance(1_000)) {
        const before = writes();
        fixture.server.put(collection, { ...fixture.server.get(collection, name), ...change });
        await reconciler.pass("n/x");
        if (writes() === before) continue;
        secondsWithWrite.push(second);
        // The controller's own write triggers this pass, which still finds everything in order.
        await reconciler.pass("n/x");
      }
      expect(secondsWithWrite).toEqual([0, 1, 2, 4, 8, 16]);
      expect(degraded()).toMatchObject({
        reason: "ObjectConflict",
        message: expect.stringContaining(`${object} back`),
      });
      fixture.clock.advance(60_000);
      await reconciler.pass("n/x");
      expect(degraded()?.status).toBe("False");
    },
  );

  it.each([
    ["Reconciling", 500, 'Internal error occurred: failed calling webhook "policy.test": connection refused'],
    ["Reconciling", 403, 'services "x" is forbidden: exceeded quota: small, requested: services=1'],
    ["Reconciling", 403, 'services "x" is forbidden: status unknown for quota: small, resources: services'],
    ["Reconciling", 401, "Unauthorized"],
    ["Stalled", 403, 'admission webhook "policy.test" denied the request: no Services'],
  ])("is %s if the API server answers an apply with %i %s", async (type, status, message) => {
    const reconciler = await fixture.settle();
    fixture.server.fault = ({ method, path }) =>
      method === "PATCH" && path.endsWith("/services/x") ? { status, body: { kind: "Status", message } } : null;
    fixture.server.remove(`${CORE}/services`, "x");
    await expect(reconciler.pass("n/x")).rejects.toThrow(message);
    await expect(reconciler.pass("n/x")).rejects.toThrow(message);
    const said = { status: "True", message: expect.stringContaining(message) };
    for (const expected of [{ type }, { type: "Degraded", reason: "SpecRefused" }])
      expect(fixture.cluster.status?.conditions).toContainEqual(expect.objectContaining({ ...expected, ...said }));
  });

  it.each([
    ["the key", `${CORE}/secrets`, "x-key", { current: Buffer.from("hunter2").toString("base64") }, "64 hex digits"],
    ["the bootstrap record", `${CORE}/configmaps`, "x-bootstrap", { cluster: "mine" }, "valid bootstrap record"],
  ])("says that %s is malformed, and changes nothing until it is deleted", async (_, collection, name, data, why) => {
    const reconciler = await fixture.settle();
    const degraded = (): unknown => fixture.cluster.status?.conditions?.find(({ type }) => type === "Degraded");
    fixture.server.put(collection, { ...fixture.server.get(collection, name), data } as KubernetesObject);
    fixture.server.remove(`${CORE}/services`, "x");
    const writes = fixture.server.writes.length;
    for (let pass = 0; pass < 3; pass++) await reconciler.pass("n/x");
    expect(fixture.server.writes.slice(writes).map(({ path }) => path)).toEqual([`${CLUSTERS}/x/status`]);
    expect(degraded()).toMatchObject({ reason: "Blocked", message: expect.stringContaining(why) });
    expect(fixture.events.filter(({ reason }) => reason === "Blocked")).toMatchObject([
      { type: "Warning", message: expect.stringMatching(new RegExp(`${name} .*delete`, "i")) },
    ]);
    fixture.server.remove(collection, name);
    for (let pass = 0; pass < 3; pass++) await reconciler.pass("n/x").catch(() => {});
    expect(degraded()).toMatchObject({ status: "False" });
    expect(fixture.server.get(collection, name)?.["data"]).not.toEqual(data);
    expect(fixture.server.get(`${CORE}/services`, "x")).toBeDefined();
  });

  it("does not mistake the proxy of a service mesh for a running member", async () => {
    await fixture.settle();
    const crashing = { waiting: { reason: "CrashLoopBackOff" } };
    const containerStatuses = [
      { name: "istio-proxy", state: { running: {} } },
      { name: "synod", state: crashing },
    ];
    fixture.server.put(`${CORE}/pods`, { ...pod("x-1"), status: { containerStatuses } } as KubernetesObject);
    const seen: Observed[] = [];
    const reconciler = fixture.reconciler((observed) => {
      seen.push(observed);
      return planOf()();
    });
    await reconciler.pass("n/x");
    expect(seen[0]?.pods[1]).toMatchObject({ running: false, waiting: "CrashLoopBackOff" });
  });

  it("reports a lasting problem once, and again only after it went away", async () => {
    let notices: Plan["notices"] = [{ type: "Warning", reason: "SpecRefused", message: "why" }];
    const reconciler = fixture.reconciler(() => ({ actions: [], notices, status: null, againMs: null }));
    const refusals = (): number => fixture.events.filter(({ reason }) => reason === "SpecRefused").length;
    await reconciler.pass("n/x");
    await reconciler.pass("n/x");
    expect(refusals()).toBe(1);
    const lasting = notices;
    notices = [];
    await reconciler.pass("n/x");
    notices = lasting;
    await reconciler.pass("n/x");
    expect(refusals()).toBe(2);
  });

  it("writes nothing after it lost the Lease, even in the middle of a pass", async () => {
    await fixture.settle();
    const uid = fixture.server.get(`${CORE}/pods`, "x-2")?.metadata.uid ?? "";
    const reconciler = fixture.reconciler((): Plan => {
      fixture.held = false;
      return {
        actions: [{ type: "deletePod", name: "x-2", uid }],
        notices: [],
        status: { ready: "0/3" },
        againMs: null,
      };
    });
    const writes = fixture.server.writes.length;
    await expect(reconciler.pass("n/x")).rejects.toThrow("not held");
    expect(fixture.server.writes).toHaveLength(writes);
  });

  it("forgets a deleted cluster", async () => {
    const reconciler = await fixture.settle();
    fixture.server.remove(CLUSTERS, "x");
    expect(await reconciler.pass("n/x")).toBeNull();
  });

  describe("deletes only the planned object", () => {
    it.each([
      ["pod", `${CORE}/pods`, "x-1", pod, (uid: string): Action => ({ type: "deletePod", name: "x-1", uid })],
      [
        "claim",
        `${CORE}/persistentvolumeclaims`,
        "data-x-1",
        claim,
        (uid: string): Action => ({ type: "deleteClaim", name: "data-x-1", uid }),
      ],
    ] as const)("a %s that was recreated in the meantime stays", async (_, collection, name, make, deletion) => {
      await fixture.settle();
      const action = deletion(fixture.server.get(collection, name)?.metadata.uid ?? "");
      fixture.server.remove(collection, name);
      fixture.server.put(collection, make(name));
      await expect(fixture.reconciler(planOf(action)).pass("n/x")).rejects.toMatchObject({ outcome: "conflict" });
      expect(fixture.server.get(collection, name)).toBeDefined();
      const present = deletion(fixture.server.get(collection, name)?.metadata.uid ?? "");
      await fixture.reconciler(planOf(present)).pass("n/x");
      expect(fixture.server.get(collection, name)).toBeUndefined();
    });

    it("the bootstrap record stays while there is a volume or a StatefulSet", async () => {
      await fixture.settle();
      const uid = fixture.server.get(`${CORE}/configmaps`, "x-bootstrap")?.metadata.uid ?? "";
      const reconciler = fixture.reconciler(planOf({ type: "deleteBootstrap", uid }));
      fixture.server.remove(`${APPS}/statefulsets`, "x");
      await expect(reconciler.pass("n/x")).rejects.toMatchObject({ outcome: "conflict" });
      for (const { name } of fixture.members) fixture.server.remove(`${CORE}/persistentvolumeclaims`, `data-${name}`);
      await reconciler.pass("n/x");
      expect(fixture.server.get(`${CORE}/configmaps`, "x-bootstrap")).toBeUndefined();
    });
  });

  describe("adds or resets a member only after checking its pod and its id again", () => {
    const podUid = (): string => fixture.server.get(`${CORE}/pods`, "x-2")?.metadata.uid ?? "";
    const addLearner = (uid: string): Action => ({
      type: "addLearner",
      ordinal: 2,
      podUid: uid,
      memberId: memberIdOf(2),
      address: "x-2:7400",
      configuration: 7,
    });
    const changes = (): string[] =>
      fixture.members
        .flatMap(({ calls }) => calls.map(({ method, path }) => `${method} ${path}`))
        .filter((call) => !call.endsWith("bootstrap"));

    it("adds it with the configuration that the change was planned for", async () => {
      await fixture.settle();
      await fixture.reconciler(planOf(addLearner(podUid()))).pass("n/x");
      expect(changes()).toEqual(["POST /v1/members"]);
      expect(fixture.members[0]?.calls.at(-1)?.body).toEqual({
        address: "x-2:7400",
        id: memberIdOf(2),
        configuration: 7,
      });
    });

    it("does not add it if the pod was recreated after the plan", async () => {
      await fixture.settle();
      const planned = podUid();
      fixture.server.remove(`${CORE}/pods`, "x-2");
      fixture.server.put(`${CORE}/pods`, pod("x-2"));
      await expect(fixture.reconciler(planOf(addLearner(planned))).pass("n/x")).rejects.toMatchObject({
        outcome: "conflict",
      });
      expect(changes()).toEqual([]);
    });

    it("does not add it if the pod now runs another member", async () => {
      await fixture.settle();
      const reconciler = fixture.reconciler((): Plan => {
        if (fixture.members[2] !== undefined) fixture.members[2].memberId = "f".repeat(32);
        return planOf(addLearner(podUid()))();
      });
      await expect(reconciler.pass("n/x")).rejects.toMatchObject({ outcome: "conflict" });
      expect(changes()).toEqual([]);
    });

    it("resets it in its own pod and by its member id", async () => {
      await fixture.settle();
      await fixture
        .reconciler(planOf({ type: "resetMember", ordinal: 2, podUid: podUid(), memberId: memberIdOf(2) }))
        .pass("n/x");
      expect(fixture.members[2]?.calls.at(-1)).toMatchObject({
        path: "/v1/reset",
        body: { memberId: memberIdOf(2), force: true },
      });
    });
  });

  describe("the key", () => {
    it("is replaced when its Secret is lost, and the members' old key stays valid as the previous one", async () => {
      const reconciler = await fixture.settle();
      const lost = keyIn("current");
      fixture.server.remove(`${CORE}/secrets`, "x-key");
      await reconciler.pass("n/x");
      expect(keyIn("previous")).toBe(lost);
      expect(keyIn("current")).toMatch(/^[0-9a-f]{64}$/);
      expect(keyIn("current")).not.toBe(lost);
    });

    it("is requested from the kubelets by annotating each pod once, without any other change", async () => {
      const reconciler = await fixture.settle();
      fixture.server.remove(`${CORE}/secrets`, "x-key");
      await reconciler.pass("n/x");
      const before = fixture.server.writes.length;
      for (let pass = 0; pass < 3; pass++) await reconciler.pass("n/x");
      const touched = fixture.server.writes.slice(before).filter(({ path }) => path.includes("/pods/"));
      expect(touched.map(({ method, path }) => `${method} ${path}`).toSorted()).toEqual(
        [0, 1, 2].map((ordinal) => `PATCH ${CORE}/pods/x-${ordinal}`),
      );
      expect(fixture.server.get(`${CORE}/pods`, "x-1")?.metadata.annotations).toEqual({
        "synod.dev/key-announced": `${fingerprintOf(keyIn("current"))} ${new Date(fixture.clock.wallMs()).toISOString()}`,
      });
    });

    it("falls back to the previous one for members that have not read the new one", async () => {
      await fixture.settle();
      const old = fingerprintOf(keyIn("current"));
      await fixture.reconciler(planOf({ type: "rotateKey", rotatedAt: "now" })).pass("n/x");
      await fixture.reconciler(planOf({ type: "transferLeadership", to: memberIdOf(1) })).pass("n/x");
      expect(fixture.members[0]?.calls.at(-1)).toMatchObject({ path: expect.stringContaining("transfer"), key: old });
    });

    it("is sent only to its Secret, and appears in no error", async () => {
      await fixture.settle();
      const secret = Buffer.from(keyIn("current")).toString("base64");
      const others = fixture.server.requests.filter(({ path }) => !path.includes("/secrets"));
      expect(JSON.stringify(others)).not.toContain(secret);
      fixture.server.fault = ({ path, method }) =>
        path.includes("/secrets") && method === "PATCH"
          ? { status: 422, body: { reason: "Invalid", message: `bad value ${secret}` } }
          : null;
      const failure = await fixture
        .reconciler(planOf({ type: "rotateKey", rotatedAt: "now" }))
        .pass("n/x")
        .catch((error: unknown) => error);
      expect(failure).toMatchObject({ outcome: "invalid" });
      expect(String(failure)).not.toContain(secret);
    });
  });
});
