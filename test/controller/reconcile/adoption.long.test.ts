import { afterEach, beforeEach, expect, it } from "vitest";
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
  ["the folders behind new claims", /^$/, "Warning"],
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
