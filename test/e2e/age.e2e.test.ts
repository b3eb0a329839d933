import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { memberLabels } from "../../src/controller/manifests/labels.ts";
import { claimName } from "../../src/controller/resource/names.ts";
import { NAMES, writeOldCluster } from "../harness/age/old-cluster.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import type { Place } from "../harness/kubernetes/place.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { synod } from "../harness/process/separate-members.ts";
import { Scratch } from "../harness/program.ts";
import { useNamespace } from "./support/use-namespace.ts";

const BOUND_MS = 120_000;
const stage = useNamespace("age");

/** Creates the claim of a member, and copies a data directory into it. */
async function fillVolume(place: Place, ordinal: number, directory: string): Promise<void> {
  const name = claimName("synod", ordinal);
  const metadata = { name, namespace: place.namespace };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const container = {
    name: "main",
    image: IMAGE,
    imagePullPolicy: "IfNotPresent",
    command: ["tini", "--", "sleep", "infinity"],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name, mountPath: "/volume" }],
  };
  const securityContext = { runAsNonRoot: true, fsGroup: 65532, seccompProfile: { type: "RuntimeDefault" } };
  const volumes = [{ name, persistentVolumeClaim: { claimName: name } }];
  await apply(
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...metadata, labels: memberLabels("synod") },
      spec: claim,
    },
    { apiVersion: "v1", kind: "Pod", metadata, spec: { securityContext, containers: [container], volumes } },
  );
  await place.kubectl("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=120s");
  await place.kubectl("cp", directory, `${name}:/volume/data`);
  await place.kubectl("delete", "pod", name);
}

test("pods on the volumes of an old cluster pass `synod chaos`, and keep its data", async () => {
  const { place } = stage();
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const directory = scratch.directory();
  const addresses = new PaxosUnderTest(place.api, place.view, place.namespace, "synod").addresses(NAMES.length);
  // The slowdown also gives the lock a TTL that outlasts the test.
  const workloads = ["lock", "writer", "visitors"] as const;
  const { acknowledged } = await writeOldCluster({ directory, addresses, workloads, hours: 48, slowdown: 180 });
  await Promise.all(NAMES.map((name, ordinal) => fillVolume(place, ordinal, join(directory, name))));
  const { cluster } = await Release.apply(place);
  await cluster.untilFullStrength(BOUND_MS);
  const restarts = (): unknown[] => cluster.pods.map(({ status }) => status?.containerStatuses?.[0]?.restartCount);
  expect(restarts()).toEqual([0, 0, 0]);

  const run = async (...args: string[]): Promise<string> => {
    const { code, output } = await synod(["--kubernetes", "synod", "-n", place.namespace, ...args]);
    expect(code, output).toBe(0);
    return output;
  };
  process.stdout.write(
    await run("chaos", "--yes", "--outage", "--timeout", "120", "--report", join(directory, "chaos.html")),
  );
  await cluster.untilFullStrength(BOUND_MS);
  expect(restarts()).toEqual([0, 0, 0]);
  expect(await run("locks")).toContain("overnight");
  for (const [key, count] of Object.entries(acknowledged.counters))
    expect(Number(await run("kv", "get", key)), key).toBeOneOf([count, count + 1]);
});
