import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { archiverLabels, backupLabels } from "../../../src/controller/manifests/labels.ts";
import { logLevelOf } from "../../../src/controller/plan/warnings.ts";
import type { Reconciler } from "../../../src/controller/reconcile/reconciler.ts";
import { CLUSTERS, CORE, Fixture, pod } from "./fixture.ts";

const EVENTS = "/apis/events.k8s.io/v1/namespaces/n/events";
const NAMES = ["x-0", "x-1", "x-2"];
let fixture: Fixture;
let reconciler: Reconciler;
/** The conditions that were degraded, or that the log warns of. */
let alarming: Set<string>;

beforeEach(async () => {
  fixture = await Fixture.start(3);
  // The fake API server gives its objects this creation time.
  fixture.clock.advance(Date.parse("2026-01-01T00:00:00Z") - fixture.clock.wallMs());
  reconciler = fixture.reconciler();
  alarming = new Set();
});
afterEach(() => fixture.close());

const put = (path: string, object: object): void => void fixture.server.put(path, object);
const condition = (type: string) => fixture.cluster.status?.conditions?.find((each) => each.type === type);
const warnings = () => fixture.events.filter(({ type }) => type === "Warning").map(({ message }) => message);
const setSpec = (spec: object) => put(CLUSTERS, { ...fixture.cluster, spec: { ...fixture.cluster.spec, ...spec } });

async function stallForAnHour(): Promise<void> {
  for (const ms of [0, 3_600_000]) {
    fixture.clock.advance(ms);
    await reconciler.pass("n/x");
    for (const each of fixture.cluster.status?.conditions ?? [])
      if (logLevelOf(each) === "warn" || (each.type === "Degraded" && each.status === "True")) alarming.add(each.type);
  }
}

/** The state of a pod, or null if there is none, and the latest event of Kubernetes. */
interface Stage {
  readonly pod: { readonly spec?: object; readonly status: object } | null;
  readonly event?: readonly [type: string, reason: string, note: string];
}
const unscheduled = (reason?: string, message?: string) => ({
  spec: { containers: [], volumes: [{ persistentVolumeClaim: { claimName: "backups" } }] },
  status: { phase: "Pending", conditions: reason && [{ type: "PodScheduled", status: "False", reason, message }] },
});
const scheduled = (phase: string, state: object, more: object = {}) => ({
  spec: { containers: [], nodeName: "node" },
  status: { phase, containerStatuses: ["synod", "backup"].map((name) => ({ name, state })), ...more },
});
const waiting = (reason: string, message?: string) => scheduled("Pending", { waiting: { reason, message } });
const UNBOUND = unscheduled("Unschedulable", "pod has unbound immediate PersistentVolumeClaims");
const RUNNING = { pod: scheduled("Running", { running: {} }, { podIP: "10.0.0.1" }) };
const READY = {
  pod: { ...RUNNING.pod, status: { ...RUNNING.pod.status, conditions: [{ type: "Ready", status: "True" }] } },
};

const SLOW: Record<string, Stage> = {
  creation: { pod: null },
  gate: { pod: unscheduled("SchedulingGated", "Scheduling is blocked due to non-empty scheduling gates") },
  scheduler: { pod: unscheduled() },
  volume: { pod: UNBOUND, event: ["Normal", "ExternalProvisioning", "Waiting for a volume"] },
  image: { pod: waiting("ContainerCreating"), event: ["Normal", "Pulling", "Pulling image"] },
  process: { pod: scheduled("Running", { running: {} }) },
};
/** By the words that name the fault. */
const FAULTS: Record<string, Stage> = {
  "exceeded quota": { pod: null, event: ["Warning", "FailedCreate", "exceeded quota"] },
  "Insufficient memory": { pod: unscheduled("Unschedulable", "3 Insufficient memory") },
  "no storage class": { pod: UNBOUND, event: ["Normal", "FailedBinding", "no storage class is set"] },
  "out of disks": { pod: unscheduled(), event: ["Warning", "ProvisioningFailed", "out of disks"] },
  "cannot mount": { pod: waiting("ContainerCreating"), event: ["Warning", "FailedMount", "cannot mount"] },
  image: { pod: waiting("ImagePullBackOff", "Back-off pulling image") },
};

function enter(stage: Stage, names: readonly string[], metadata: object = {}): void {
  const creationTimestamp = new Date(fixture.clock.wallMs()).toISOString();
  for (const name of names) {
    put(`${CORE}/pods`, {
      ...pod(name),
      ...stage.pod,
      metadata: { ...pod(name).metadata, creationTimestamp, ...metadata },
    });
    if (stage.pod === null) fixture.server.remove(`${CORE}/pods`, name);
  }
  const [type, reason, note] = stage.event ?? [];
  put(EVENTS, { apiVersion: "events.k8s.io/v1", kind: "Event", metadata: { name: "latest" }, type, reason, note });
}

async function startMembers(): Promise<void> {
  put("/api/v1/nodes", { metadata: { name: "node" }, status: { conditions: [{ type: "Ready", status: "True" }] } });
  await reconciler.pass("n/x");
  fixture.runPods();
  fixture.mountKeys();
}

function useBackups(field: string): void {
  put(`${CORE}/persistentvolumeclaims`, { metadata: { name: "backups" } });
  setSpec({ [field]: { claimName: "backups" } });
}

/** Each prepares a cluster, and returns a function that brings these pods to a stage. */
const ROLES: Record<string, () => Promise<(stage: Stage) => void>> = {
  "all members": () => startMembers().then(() => (stage) => enter(stage, NAMES)),
  "one late member": async () => {
    await startMembers();
    enter(RUNNING, NAMES);
    return (stage) => enter(stage, ["x-2"]);
  },
  "the restore": async () => {
    useBackups("restoreFrom");
    await stallForAnHour();
    const { uid } = fixture.server.get("/apis/batch/v1/namespaces/n/jobs", "x-restore")?.metadata ?? {};
    const metadata = { labels: backupLabels("x"), ownerReferences: [{ uid, controller: true }] };
    return (stage) => enter(stage, ["restore"], metadata);
  },
};

async function walk(reach: (stage: Stage) => void): Promise<void> {
  for (const [name, stage] of Object.entries(SLOW)) {
    reach(stage);
    await stallForAnHour();
    expect([...warnings(), ...alarming], name).toEqual([]);
  }
}

describe.each(Object.entries(ROLES))("the first start of %s", (_, prepare) => {
  it("raises no warning, although each stage takes an hour", async () => walk(await prepare()));

  it.each(Object.entries(FAULTS))("names a fault in one warning: %s", async (words, stage) => {
    (await prepare())(stage);
    await stallForAnHour();
    expect([...warnings(), ...alarming]).toEqual([expect.stringContaining(words), "Degraded"]);
  });
});

it("a slow archiver raises no warning, but a failing one does", async () => {
  useBackups("backup");
  for (const member of fixture.members)
    member.archive = {
      name: "",
      expected: false,
      unarchivedMs: 3_600_000,
      revision: null,
      error: null,
      choose: null,
      warning: null,
    };
  await fixture.settle();
  const reach = (stage: Stage): void => enter(stage, ["archiver"], { labels: archiverLabels("x") });
  await walk(reach);
  reach({ pod: waiting("ImagePullBackOff", "Back-off pulling image") });
  await stallForAnHour();
  expect([...warnings(), ...alarming]).toEqual(["BackedUp"]);
});

it("members may take hours to find each other and to become ready, but only the first time", async () => {
  await startMembers();
  enter(RUNNING, NAMES);
  await stallForAnHour();
  await stallForAnHour();
  expect(condition("Ready")?.message).toContain("Check DNS");
  fixture.elect(0, 1);
  for (const name of NAMES) {
    reconciler = fixture.reconciler();
    await stallForAnHour();
    enter(READY, [name]);
  }
  await stallForAnHour();
  expect([condition("Ready")?.status, ...warnings(), ...alarming]).toEqual(["True"]);
  enter(RUNNING, ["x-2"]);
  await stallForAnHour();
  expect(warnings()).toEqual([expect.stringContaining("x-2 (running but not ready)")]);
});

it.each([
  ["image", {}, "ImagePullBackOff"],
  ["Secret absent", { extraEnvFrom: [{ secretRef: { name: "absent" } }] }, "CreateContainerConfigError"],
])("a fault that reaches one pod after another gives one warning: %s", async (words, spec, reason) => {
  setSpec(spec);
  await startMembers();
  enter({ pod: unscheduled() }, NAMES);
  for (const name of NAMES) {
    enter({ pod: waiting(reason) }, [name]);
    await stallForAnHour();
  }
  expect(warnings()).toEqual([expect.stringContaining(words)]);
});
