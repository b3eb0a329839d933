import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ETCD_PORT, MEMBER_PORT } from "../../src/base/defaults.ts";
import { filesOf } from "../../src/controller/credentials/files.ts";
import { audienceOf } from "../../src/controller/resource/access.ts";
import { HANGS_MS, shortRun } from "../stress/short-run.ts";
import { SEED } from "../harness/seed.ts";
import { apply } from "../harness/kubernetes/kubectl.ts";
import type { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import type { Place } from "../harness/kubernetes/place.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;
const PODS = ["synod-0", "synod-1", "synod-2"];

const here = useNamespace("stress");

test(
  `two minutes of the worst requests harm no pod with the chart's limit, SYNOD_SEED=${SEED}`,
  { timeout: HANGS_MS + 2 * START_BOUND_MS },
  async ({ skip }) => {
    const { place } = here();
    needs("pod addresses", skip);
    const addresses = await Promise.all(PODS.map((pod) => expose(place, pod)));
    const values = { cluster: { etcd: { clients: ["stress"] }, security: { allowedHosts: addresses } } };
    const { cluster } = await Release.apply(place, values);
    await cluster.untilFullStrength(START_BOUND_MS);
    expect(cluster.pods.map(({ spec }) => spec?.containers[0]?.resources?.limits?.["memory"])).toEqual(
      PODS.map(() => "512Mi"),
    );

    const crashes = watchCrashes(cluster);
    const urls = (port: number): string => addresses.map((address) => `https://${address}:${port}`).join(",");
    const restart = `kubectl -n ${place.namespace} delete pod "$MEMBER"`;
    try {
      await shortRun(["--endpoints", urls(MEMBER_PORT), "--etcd", urls(ETCD_PORT), "--restart", restart], {
        SYNOD_CREDENTIALS: await saveCredentials(cluster),
      });
      await cluster.untilFullStrength(START_BOUND_MS);
    } finally {
      expect.soft([...crashes]).toEqual([]);
    }
  },
);

/** Resolves with an address that reaches this pod, and also the pod that replaces it. */
async function expose(place: Place, pod: string): Promise<string> {
  const name = `to-${pod}`;
  const spec = {
    selector: { "statefulset.kubernetes.io/pod-name": pod },
    publishNotReadyAddresses: true,
    ports: [MEMBER_PORT, ETCD_PORT].map((port) => ({ name: `port-${port}`, port })),
  };
  await apply({ apiVersion: "v1", kind: "Service", metadata: { name, namespace: place.namespace }, spec });
  return place.kubectl("get", "service", name, "-o", "jsonpath={.spec.clusterIP}");
}

/** Writes a directory with a token for the members' own port, and a certificate for their etcd port. */
async function saveCredentials(cluster: PaxosUnderTest): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "synod-e2e-stress-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const audience = audienceOf(cluster.name, cluster.namespace);
  const files = {
    ...filesOf({ ...cluster.view.secrets.named("synod-etcd-stress"), kind: "Secret" }),
    token: await cluster.kubectl("create", "token", "default", `--audience=${audience}`),
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  return directory;
}

/** Collects restarts and kills of containers as they happen, because a deleted pod takes its status with it. */
function watchCrashes(cluster: PaxosUnderTest): ReadonlySet<string> {
  const crashes = new Set<string>();
  const stop = cluster.view.onChange(() => {
    for (const { metadata, status } of cluster.pods) {
      const { restartCount = 0, state, lastState } = status?.containerStatuses?.[0] ?? {};
      const reason = (state?.terminated ?? lastState?.terminated)?.reason;
      if (restartCount > 0 || reason === "OOMKilled") crashes.add(`${metadata?.name}: ${reason}`);
    }
  });
  onTestFinished(stop);
  return crashes;
}
