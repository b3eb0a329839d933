import type { V1Pod } from "@kubernetes/client-node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { CORE, Fixture, planOf, pod } from "./fixture.ts";

const NODES = "/api/v1/nodes";
const CLAIMS = `${CORE}/persistentvolumeclaims`;

describe("a pass over a cluster whose members share the node a", () => {
  let fixture: Fixture;
  const schedule = (name: string, spec: { nodeName?: string }): unknown =>
    fixture.server.put(`${CORE}/pods`, { ...pod(name), spec: { containers: [], ...spec } } as V1Pod);
  const reasons = (): unknown => fixture.cluster.status?.conditions?.map(({ reason }) => reason);

  beforeEach(async () => {
    fixture = await Fixture.start(3);
    await fixture.settle();
    for (const { name } of fixture.members) schedule(name, { nodeName: "a" });
    for (const name of "abc") {
      const status = { conditions: [{ type: "Ready", status: "True" }] };
      const node = { metadata: { name, labels: { "kubernetes.io/os": "linux" } }, status };
      fixture.server.put(NODES, node);
    }
  });
  afterEach(() => fixture.close());

  it("lists the other nodes once, but reads that node each time", async () => {
    const reconciler = fixture.reconciler();
    await reconciler.pass("n/x");
    expect(reasons()).toContain("PoorlySpread");
    fixture.server.remove(NODES, "a");
    await reconciler.pass("n/x");
    expect(reasons()).toContain("NodeDown");
    expect(fixture.server.requests.filter(({ path }) => path === NODES)).toHaveLength(1);
  });

  it("works without permission to read nodes, and does not take them for deleted", async () => {
    fixture.server.fault = ({ path }) => (path.startsWith(NODES) ? { status: 403 } : null);
    await fixture.reconciler().pass("n/x");
    expect(reasons()).toEqual(expect.arrayContaining(["AsExpected", "AsExpected", "CannotTell"]));
    expect(fixture.server.get(CLAIMS, "data-x-0")?.metadata.annotations).toMatchObject({ "synod.dev/node": "a" });
  });

  it("abandons a claim only if its node is still gone and its pod has found no other", async () => {
    const uid = fixture.server.get(CLAIMS, "data-x-2")?.metadata.uid ?? "";
    const reconciler = fixture.reconciler(planOf({ type: "abandonClaim", ordinal: 2, uid, node: "a" }));
    schedule("x-2", {});
    await expect(reconciler.pass("n/x")).rejects.toThrow("has changed");
    fixture.server.remove(NODES, "a");
    schedule("x-2", { nodeName: "b" });
    await expect(reconciler.pass("n/x")).rejects.toThrow("has changed");
    schedule("x-2", {});
    await reconciler.pass("n/x");
    expect(fixture.server.get(CLAIMS, "data-x-2")).toBeUndefined();
  });
});
