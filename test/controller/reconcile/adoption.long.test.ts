import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { filesOf, secretDataOf } from "../../../src/controller/credentials/files.ts";
import type { Reconciler } from "../../../src/controller/reconcile/reconciler.ts";
import { claim, CLUSTERS, CORE, Fixture } from "./fixture.ts";

let fixture: Fixture;
let reconciler: Reconciler;
const adoptions = (): string[] =>
  fixture.events.filter(({ reason }) => reason === "AdoptedData").map(({ type, message }) => `${type}: ${message}`);

beforeEach(async () => {
  fixture = await Fixture.start(1);
  reconciler = await fixture.settle();
  expect(adoptions()).toEqual([]);
});
afterEach(() => fixture.close());

it.each([
  ["kept claims", /persistentvolumeclaims|x-bootstrap|secrets/, "Normal"],
  ["the directories behind new claims", /^$/, "Warning"],
])("says once that a new PaxosCluster continues the data in %s", async (_, kept, type) => {
  const { status, ...cluster } = fixture.cluster;
  for (const path of fixture.server.objects.keys()) if (!kept.test(path)) fixture.server.objects.delete(path);
  fixture.server.put(CLUSTERS, cluster as never);
  await fixture.settle();
  expect(adoptions()).toEqual([expect.stringMatching(`^${type}: .* earlier cluster ${status?.clusterId}`)]);
});

it("says once that a member has survived the deletion of its claim", async () => {
  fixture.server.remove(`${CORE}/persistentvolumeclaims`, "data-x-0");
  await reconciler.pass("n/x");
  fixture.server.put(`${CORE}/persistentvolumeclaims`, claim("data-x-0"));
  await reconciler.pass("n/x");
  await reconciler.pass("n/x");
  expect(adoptions()).toEqual([expect.stringContaining("The claim data-x-0 is new, but its volume holds the old")]);
});

it("lets the claim, the keys and the bootstrap record follow whenDeleted, in both directions", async () => {
  const kept = { persistentvolumeclaims: ["data-x-0"], secrets: ["x-key", "x-ca"], configmaps: ["x-bootstrap"] };
  for (const whenDeleted of ["Delete", "Retain"]) {
    const { spec, metadata } = fixture.cluster;
    fixture.server.put(CLUSTERS, {
      ...fixture.cluster,
      spec: { ...spec, storage: { ...spec.storage, whenDeleted } },
    } as never);
    await reconciler.pass("n/x");
    const ownerReferences = whenDeleted === "Delete" ? [{ uid: metadata.uid }] : [];
    for (const [plural, names] of Object.entries(kept))
      for (const name of names)
        expect(fixture.server.get(`${CORE}/${plural}`, name)).toMatchObject({ metadata: { ownerReferences } });
  }
});

describe("a recreated PaxosCluster of a cluster with restored access rules", () => {
  const RESTORED = [{ namespace: "shop", prefix: "locks/", may: "write" }];
  const OWN = [{ namespace: "n", may: "read" }];
  const WITH_DATA = /persistentvolumeclaims|x-bootstrap|secrets/;
  const secret = () => fixture.server.get(`${CORE}/secrets`, "x-key") ?? null;
  const enforced = (): unknown => JSON.parse(filesOf(secret())["access.json"] ?? "").rules;

  /** Returns the rules of the members after each pass, because even a moment with the defaults opens the data. */
  async function recreate(kept: RegExp, more: object = {}): Promise<unknown[]> {
    const { status: _, spec, ...cluster } = fixture.cluster;
    for (const path of fixture.server.objects.keys()) if (!kept.test(path)) fixture.server.objects.delete(path);
    // The API server gives a new resource the default status of its CRD.
    fixture.server.put(CLUSTERS, { ...cluster, spec: { ...spec, ...more }, status: { conditions: [] } } as never);
    const seen: unknown[] = [];
    for (let pass = 0; pass < 3; pass++) seen.push(await fixture.reconciler().pass("n/x").then(enforced));
    return seen;
  }

  beforeEach(async () => {
    const status = { ...fixture.cluster.status, restoredAccess: RESTORED };
    fixture.server.put(CLUSTERS, { ...fixture.cluster, status } as never);
    await reconciler.pass("n/x");
  });

  it.each([
    ["with the same spec", WITH_DATA, {}],
    ["without the bootstrap record", /persistentvolumeclaims|secrets/, {}],
    ["if it is paused", WITH_DATA, { paused: true }],
    ["while it is stopped, and has no volumes yet", /secrets/, { replicas: 0 }],
    ["while it is paused, and has no volumes yet", /secrets/, { paused: true }],
    ["if its spec still names the backup", WITH_DATA, { restoreFrom: { claimName: "b", path: "x" } }],
  ])("keeps them %s", async (_, kept, more) => {
    expect(await recreate(kept, more)).toEqual([RESTORED, RESTORED, RESTORED]);
    expect(fixture.cluster.status?.restoredAccess).toEqual(RESTORED);
  });

  it("prefers the rules of its spec, and its successor gets no revoked permission back", async () => {
    expect(await recreate(WITH_DATA, { security: { access: OWN } })).toEqual([OWN, OWN, OWN]);
    expect(await recreate(WITH_DATA, { security: {} })).toEqual([OWN, OWN, OWN]);
  });

  it("does the same for rules that only its spec had", async () => {
    await recreate(/x-bootstrap|secrets/, { security: { access: OWN } });
    fixture.runPods();
    await recreate(WITH_DATA, { security: { access: RESTORED } });
    expect(fixture.cluster.status?.restoredAccess).toBeUndefined();
    expect(await recreate(WITH_DATA, { security: {} })).toEqual([RESTORED, RESTORED, RESTORED]);
  });

  it("forgets them for good if the volumes are gone", async () => {
    await recreate(/x-bootstrap|secrets/);
    fixture.runPods();
    for (const rules of await recreate(WITH_DATA)) expect(rules).toEqual([{ namespace: "n", may: "write" }]);
  });

  it("grants nothing if their copy is corrupt", async () => {
    const data = secretDataOf({ ...filesOf(secret()), "restored-access.json": "[{" });
    fixture.server.put(`${CORE}/secrets`, { ...secret(), data } as never);
    expect(await recreate(WITH_DATA)).toEqual([[], [], []]);
  });
});
