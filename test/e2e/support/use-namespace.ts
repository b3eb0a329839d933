import { afterAll, afterEach, beforeAll, type TestContext, TestRunner } from "vitest";
import { kubernetesCluster } from "../../harness/kubernetes/cluster/chosen.ts";
import type { Ability } from "../../harness/kubernetes/cluster/kubernetes-cluster.ts";
import { Place } from "../../harness/kubernetes/place.ts";

/**
 * Creates a namespace before the tests of a file, and deletes it afterwards. Returns a function, because the namespace
 * exists only while tests run. If a test fails, the state of the namespace is saved.
 */
export function useNamespace(name: string): () => { readonly place: Place } {
  let place: Place | undefined;
  let failed = false;
  beforeAll(async () => {
    place = await Place.make(name);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state !== "fail" || place === undefined) return;
    failed = true;
    process.stdout.write(`state at the failure: ${await place.keepEvidence()}\n`);
  });
  afterAll(() => place?.remove(failed));
  return () => {
    if (place === undefined) throw new Error("the namespace exists only while tests run");
    return { place };
  };
}

/** Skips a test if the cluster lacks an ability, and says why. */
export function needs(ability: Ability, skip: TestContext["skip"]): void {
  const reason = kubernetesCluster.lacks[ability];
  if (reason === undefined) return;
  // tools/suites/run-suite.ts reads this, because CI counts every other skipped test as a failure.
  Object.assign(TestRunner.getCurrentTest()?.meta ?? {}, { clusterLacks: ability });
  skip(reason);
}
