import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Controller } from "../../src/controller/controller.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import type { StoredObject } from "../support/fake-api-server.ts";
import { APPS, CLUSTERS, CORE, Fixture } from "./reconcile/fixture.ts";

const LEASE = "/apis/coordination.k8s.io/v1/namespaces/n/leases";

describe("the controller", () => {
  let fixture: Fixture;
  let controllers: Controller[];
  let logged: { readonly condition?: string; readonly level?: number }[];
  beforeEach(async () => {
    fixture = await Fixture.start(3);
    controllers = [];
    logged = [];
  });
  afterEach(async () => {
    await Promise.all(controllers.map((controller) => controller.stop()));
    await fixture.close();
  });

  async function start(
    identity: string,
    scope: { namespace?: string | undefined; leaseNamespace?: string } = {},
  ): Promise<Controller> {
    const { namespace, leaseNamespace = "n" } = { namespace: "n", ...scope };
    const controller = new Controller({
      config: fixture.server.config,
      namespace,
      lease: { namespace: leaseNamespace, name: "synod" },
      identity,
      listen: { host: "127.0.0.1", port: 0 },
      log: pino({}, { write: (line) => logged.push(JSON.parse(line)) }),
      plan,
      urlOf: fixture.urlOf,
    });
    await controller.start();
    controllers.push(controller);
    return controller;
  }

  const holder = (): unknown =>
    (fixture.server.get(LEASE, "synod")?.["spec"] as Record<string, unknown> | undefined)?.["holderIdentity"];
  const leaderConfigMap = (): Record<string, string> =>
    (fixture.server.get(`${CORE}/configmaps`, "x-leader")?.["data"] ?? {}) as Record<string, string>;
  const shows = (ballot: string): Promise<void> => fixture.server.until(() => leaderConfigMap()["ballot"] === ballot);

  it("creates a new cluster, follows its members, and publishes a new leader when one of them reports it", async () => {
    fixture.server.remove(CLUSTERS, "x");
    await start("a");
    await fixture.server.until(() => holder() === "a");
    fixture.server.put(CLUSTERS, {
      apiVersion: "synod.dev/v1alpha1",
      kind: "PaxosCluster",
      metadata: { name: "x" },
      spec: { replicas: 3, image: "synod:1", storage: { size: "64Mi" } },
    } as never);
    await fixture.server.until(
      () =>
        fixture.server.get(`${APPS}/statefulsets`, "x") !== undefined &&
        fixture.server.get(`${CORE}/secrets`, "x-key") !== undefined,
    );
    fixture.runPods();
    fixture.mountKeys();
    await Promise.all(fixture.members.map((member) => member.until(() => member.cluster !== null)));
    fixture.elect(0, 1);
    fixture.members[1]?.tell("leaderChanged");
    await shows("1.1599");
    await Promise.all(fixture.members.map((member) => member.until(() => member.streams > 0)));
    fixture.elect(2, 2);
    fixture.members[1]?.tell("leaderChanged");
    // The statuses keep the old leader, so no reconciliation can publish the new one.
    fixture.elect(0, 1);
    await shows("2.2799");
    fixture.elect(2, 2);
    fixture.members[2]?.tell("leaderChanged");
    await fixture.server.until(
      () => fixture.server.get(`${CORE}/pods`, "x-2")?.metadata.labels?.["synod.dev/role"] === "leader",
    );
    await fixture.server.until(
      () => fixture.server.get(`${CORE}/pods`, "x-0")?.metadata.labels?.["synod.dev/role"] === undefined,
    );
  });

  it("takes over when the holder of the Lease stops, and publishes a leader that was elected in the meantime", async () => {
    await fixture.settle();
    const first = await start("a");
    await fixture.server.until(() => holder() === "a");
    await start("b");
    await first.stop();
    controllers.shift();
    fixture.elect(1, 5);
    await shows("5.2199");
    expect(holder()).toBe("b");
  });

  it("for all namespaces leaves a cluster to the controller of its namespace, and says so in an Event", async () => {
    await fixture.settle();
    await start("local");
    await fixture.server.until(() => holder() === "local");
    await start("wide", { namespace: undefined, leaseNamespace: "operators" });
    const events = (): readonly StoredObject[] =>
      [...fixture.server.objects.values()].filter(({ kind }) => kind === "Event");
    await fixture.server.until(() => events().some((event) => event["reason"] === "ManagedElsewhere"));
    fixture.elect(1, 5);
    fixture.members[1]?.tell("leaderChanged");
    await shows("5.2199");
    const [standing] = events().filter((event) => event["reason"] === "ManagedElsewhere");
    expect(standing).toMatchObject({ reportingInstance: "wide", note: expect.stringContaining("in the namespace n") });
    expect(events().filter((event) => event["reportingInstance"] === "wide")).toHaveLength(1);
  });

  it("for all namespaces leaves a cluster to an older one, which has named itself in the status", async () => {
    await fixture.settle();
    await start("older", { namespace: undefined, leaseNamespace: "a" });
    await fixture.server.until(() => fixture.cluster.status?.controllerNamespace === "a");
    await start("newer", { namespace: undefined, leaseNamespace: "b" });
    const event = () => [...fixture.server.objects.values()].find(({ reason }) => reason === "ManagedElsewhere");
    await fixture.server.until(() => event() !== undefined);
    expect(event()).toMatchObject({ reportingInstance: "newer" });
  });

  it("serves health, metrics, and readiness once the initial lists are complete", async () => {
    fixture.server.fault = ({ path }) => (path.endsWith("/pods") ? { status: 503 } : null);
    const controller = await start("a");
    const ask = async (path: string): Promise<Response> => fetch(new URL(path, controller.url));
    expect((await ask("/healthz")).status).toBe(200);
    expect((await ask("/readyz")).status).toBe(503);
    expect((await ask("/teapot")).status).toBe(404);
    fixture.server.fault = () => null;
    await fixture.server.until(() => holder() === "a");
    expect((await ask("/readyz")).status).toBe(200);
    const metrics = await (await ask("/metrics")).text();
    for (const name of [
      "queue_depth",
      "reconcile_duration_seconds_count",
      "reconciles_total",
      "lease_held",
      "event_streams",
    ]) {
      expect(metrics).toContain(`synod_controller_${name}`);
    }
  });

  it("logs each condition that changes, and warns once", async () => {
    await fixture.settle();
    const spec = { ...fixture.cluster.spec, imagePullSecrets: [{ name: "absent" }] };
    fixture.server.put(CLUSTERS, { ...fixture.cluster, spec } as never);
    await start("a");
    await fixture.server.until(() => logged.some(({ condition }) => condition === "Degraded"));
    const line = { cluster: "n/x", msg: "The Secret absent in spec.imagePullSecrets does not exist." };
    expect(logged.filter(({ condition }) => condition === "Degraded" || condition === "Quorate")).toMatchObject([line]);
    await expect.poll(() => logged.filter(({ level }) => level === 40)).toMatchObject([line]);
  });

  it("releases its Lease when it stops, and sends no more requests", async () => {
    await fixture.settle();
    const controller = await start("a");
    await fixture.server.until(() => holder() === "a" && fixture.server.watchCount > 0);
    await controller.stop();
    controllers = [];
    expect(holder()).toBeUndefined();
    const asked = fixture.server.requests.length;
    fixture.server.put(CLUSTERS, { ...fixture.cluster, spec: { ...fixture.cluster.spec, replicas: 5 } } as never);
    await fixture.server.until(() => fixture.server.watchCount === 0);
    expect(fixture.server.requests).toHaveLength(asked);
  });
});
