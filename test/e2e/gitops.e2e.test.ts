import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { filesOf } from "../../src/controller/credentials/files.ts";
import { startClientPod } from "../harness/kubernetes/client-pod.ts";
import { CHART } from "../harness/kubernetes/helm.ts";
import { IMAGE, MISSING_IMAGE } from "../harness/kubernetes/images.ts";
import { kubectl } from "../harness/kubernetes/kubectl.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { run } from "../harness/kubernetes/run-command.ts";
import { inTemporaryDirectory } from "../../tools/programs.ts";
import { CREDENTIALS, S3Server } from "../backup/files/s3-server.ts";
import { argoCdHealth } from "../support/argo-cd.ts";
import { addRules } from "./support/cut.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";

const POLL = { interval: 500 };
/** Busy neighbours must not cause an election, because that could change a condition. */
const timings = { electionTimeoutMs: 3_000 };

/** The section `cluster` of values.yaml, with its examples uncommented. An example is indented below an empty key. */
function uncommentedExamples() {
  const text = readFileSync(join(CHART, "values.yaml"), "utf8");
  const uncommented = text.replaceAll(/(?<=^ {2}\w+:\n)( {4}# .*\n)+\n/gm, (example) => example.replaceAll("# ", ""));
  return (load(uncommented) as { cluster: { backup: { s3: object } } }).cluster;
}

// Like Argo CD, these tests apply the output of `helm template`, and judge the result by helm/argo-cd.yaml.
describe("a cluster under GitOps, with the examples of values.yaml", () => {
  const here = useNamespace("gitops");
  const examples = uncommentedExamples();
  let release: Release;
  let bucket: S3Server;

  const health = () => argoCdHealth(release.cluster.resource);
  const untilHealth = (status: string) => expect.poll(health, POLL).toMatchObject({ status });

  /** Resolves once the controller has seen the new spec. */
  async function sync(changes: object = {}): Promise<void> {
    release = await Release.apply(here().place, { cluster: { ...examples, timings, ...changes } });
    const generation = Number(await here().place.kubectl("get", "synod/synod", "-ojsonpath={.metadata.generation}"));
    await expect.poll(() => release.cluster.resource.status?.observedGeneration).toBe(generation);
  }

  beforeEach(({ skip }) => needs("pod addresses", skip));
  afterAll(() => bucket?.stop());

  test("starts after its first sync has asked for too much memory", async () => {
    const address = 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}';
    bucket = await S3Server.start(await kubectl(["get", "nodes", "-o", address]));
    Object.assign(examples.backup.s3, { endpoint: bucket.endpoint });
    const keys = [
      `AWS_ACCESS_KEY_ID=${CREDENTIALS.accessKeyId}`,
      `AWS_SECRET_ACCESS_KEY=${CREDENTIALS.secretAccessKey}`,
    ];
    await here().place.kubectl("create", "secret", "generic", "s3", ...keys.map((key) => `--from-literal=${key}`));
    await sync({ resources: { requests: { memory: "256Gi" }, limits: { memory: "256Gi" } } });
    await expect.poll(() => JSON.stringify(release.cluster.pods)).toContain("Insufficient memory");
    await sync();
    await untilHealth("Healthy");
  });

  test("has backups, an etcd port and the access rules", async () => {
    const { place } = here();
    const { cluster } = release;
    await expect.poll(() => cluster.condition("BackedUp"), POLL).toMatchObject({ status: "True" });

    const exec = await startClientPod(place, IMAGE, cluster);
    await exec("synod", "kv", "put", "app/colour", "green");
    await expect(exec("synod", "kv", "put", "other", "red")).rejects.toThrow("SYNOD_ERR_FORBIDDEN");

    const files = filesOf(JSON.parse(await place.kubectl("get", "secret/synod-etcd-patroni", "-ojson")));
    const printed = await inTemporaryDirectory((directory) => {
      const flags = Object.entries({ cacert: "ca.crt", cert: "tls.crt", key: "tls.key" }).map(([flag, name]) => {
        writeFileSync(join(directory, name), files[name] ?? "");
        return `--${flag}=${join(directory, name)}`;
      });
      // The server's certificate names Services, which this machine cannot resolve.
      const endpoint = [
        `--endpoints=https://${cluster.pod("synod-0").status?.podIP}:2379`,
        "--insecure-skip-tls-verify",
      ];
      return run("etcdctl", [...flags, ...endpoint, "get", "app/colour"]);
    });
    expect(printed).toBe("app/colour\ngreen\n");
  });

  test("keeps its conditions when the controller loses a SYN to each member", async () => {
    const { cluster, controller } = release;
    const transitions = () => cluster.resource.status?.conditions?.map((each) => [each.type, each.lastTransitionTime]);
    const before = transitions();
    const source = cluster.pod(await controller.active());
    const dropOne = "-p tcp --syn --dport 7400 -m limit --limit 1/day --limit-burst 1 -j DROP".split(" ");
    const rules = cluster.pods.map(({ status }) => [
      "-s",
      `${source.status?.podIP}`,
      "-d",
      `${status?.podIP}`,
      ...dropOne,
    ]);
    onTestFinished(await addRules([source], rules));
    await sync({ replaceAfterSeconds: 600 });
    expect(transitions()).toEqual(before);
  });

  test.for([
    [{ image: MISSING_IMAGE }, "Reconciling", "do not have the image"],
    [{ resources: { requests: { memory: "1Gi" } } }, "Stalled", "less than or equal to memory limit"],
  ] as const)("heals after the bad value %j is corrected", async ([values, type, cause]) => {
    await sync(values);
    const message = expect.stringContaining(cause);
    await expect.poll(() => release.cluster.condition(type)).toMatchObject({ status: "True", message });
    expect(health()).toEqual({ status: "Degraded", message });
    await sync();
    await untilHealth("Healthy");
  });

  test("is Degraded while somebody has scaled its StatefulSet down, and advises no recovery", async () => {
    const { cluster } = release;
    await sync({ paused: true });
    expect(health().status).toBe("Suspended");
    await cluster.kubectl("scale", "statefulset/synod", "--replicas=1");
    await untilHealth("Degraded");
    expect(JSON.stringify(cluster.resource.status?.conditions)).not.toMatch(/synod (recover|backup restore)/);
    await sync();
    await untilHealth("Healthy");
  });
});
