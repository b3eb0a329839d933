import type { V1StatefulSet } from "@kubernetes/client-node";
import { expect, it, onTestFinished } from "vitest";
import { APPS, CLUSTERS, CORE, Fixture } from "./fixture.ts";

it("adds, changes and removes the labels and annotations of existing and of future claims", async () => {
  const fixture = await Fixture.start(1);
  onTestFinished(() => fixture.close());
  const reconciler = await fixture.settle();
  const claim = () => fixture.server.get(`${CORE}/persistentvolumeclaims`, "data-x-0")?.metadata;
  const before = claim();
  for (const given of [{ a: "1", b: "2" }, { a: "3" }, {}] as Record<string, string>[]) {
    const storage = { size: "64Mi", labels: given, annotations: given };
    fixture.server.put(CLUSTERS, { ...fixture.cluster, spec: { ...fixture.cluster.spec, storage } } as never);
    const set = () => fixture.server.get(`${APPS}/statefulsets`, "x") as V1StatefulSet;
    const uid = set().metadata?.uid;
    for (let pass = 0; pass < 3; pass++) await reconciler.pass("n/x");
    // Kubernetes refuses any change of a claim template.
    expect(set().metadata?.uid).not.toBe(uid);
    for (const metadata of [claim(), set().spec?.volumeClaimTemplates?.[0]?.metadata])
      for (const { a, b } of [metadata?.labels ?? {}, metadata?.annotations ?? {}]) expect({ a, b }).toEqual(given);
  }
  expect([claim()?.labels, claim()?.annotations]).toEqual([before?.labels, before?.annotations]);
});
