import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesListObject, KubernetesObject } from "@kubernetes/client-node";
import { expect } from "vitest";
import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { imageValues } from "../../harness/kubernetes/helm.ts";
import { IMAGE } from "../../harness/kubernetes/images.ts";
import { kubectl } from "../../harness/kubernetes/kubectl.ts";
import { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";
import type { Place } from "../../harness/kubernetes/place.ts";
import { BUCKET, CREDENTIALS, S3Server } from "../../backup/files/s3-server.ts";
import { CheckedWriter } from "../support/checked-writer.ts";
import { nodeNames } from "../support/nodes.ts";
import { blocksIn, Terminal } from "../support/terminal.ts";

export const BOUND_MS = 240_000;
export const POLL = { interval: 1_000, timeout: BOUND_MS };
export const CHART_PAGE = "helm/synod/README.md";

const KINDS =
  "synod,deployment,statefulset,job,pod,service,pvc,secret,configmap,serviceaccount,role,rolebinding,netpol,pdb";
/** Helm's history, the volumes of removed members, and those that a recovery has set aside. */
const MAY_STAY = /^Secret\/sh\.helm\.|^PersistentVolumeClaim\/data-synod-([34]|\d-replaced-\d+)$/;

/** One install with backups and a checked load, and the terminal of its operator. */
export interface Installation {
  readonly cluster: PaxosUnderTest;
  readonly terminal: Terminal;
  readonly writer: CheckedWriter;
  readonly bucket: S3Server;
  readonly random: SeededRandom;
  readonly helm: string;
  /** The node of the load. It never fails. */
  readonly home: string;
  readonly others: readonly string[];
}

/** The commands of the docs, with this cluster's name. `names` replaces their other examples. */
export function printed(page: string, heading: string, names: Record<string, string> = {}, block = 0): string {
  const text = (blocksIn(page, heading)[block] ?? "false").replaceAll(/\bdemo\b/g, "synod");
  return Object.entries(names).reduce((result, [example, name]) => {
    expect(result).toContain(example);
    return result.replaceAll(example, name);
  }, text.trim());
}

export async function openInstallation(
  place: Place,
  clients: Place,
  helm: string,
  random: SeededRandom,
): Promise<Installation> {
  const { api, view, namespace } = place;
  const [home = "", ...others] = await nodeNames();
  const address = 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address}';
  const bucket = await S3Server.start(await kubectl(["get", "node", home, "-o", address]));
  const terminal = await Terminal.open(namespace, helm);
  const writer = await CheckedWriter.prepare(clients, namespace);
  const s3 = { bucket: BUCKET, endpoint: bucket.endpoint, credentialsSecret: "s3" };
  const security = { access: [namespace, clients.namespace].map((each) => ({ namespace: each, may: "write" })) };
  const values = {
    ...imageValues(IMAGE),
    cluster: { security, backup: { s3 }, restoreFrom: { s3, allowEmpty: true } },
  };
  writeFileSync(join(terminal.directory, "values.json"), JSON.stringify(values));
  const cluster = new PaxosUnderTest(api, view, namespace, "synod");
  return { cluster, terminal, writer, bucket, random, helm, home, others };
}

export function setBucketKey({ terminal }: Installation, key = CREDENTIALS.secretAccessKey): Promise<string> {
  const keys = `--from-literal=AWS_ACCESS_KEY_ID=${CREDENTIALS.accessKeyId} --from-literal=AWS_SECRET_ACCESS_KEY=${key}`;
  return terminal.type(`kubectl create secret generic s3 ${keys} --dry-run=client -o json | kubectl apply -f -`);
}

export function install({ terminal }: Installation): Promise<string> {
  const [line, wait] = printed(CHART_PAGE, "The Helm chart").split("\n");
  return terminal.type(`${line} --skip-crds --values values.json\n${wait}`);
}

/** Resolves once the archive has a write that begins now, and returns its revision. */
export async function untilArchived({ cluster, writer }: Installation): Promise<number> {
  const { revision = NaN } = (await writer.untilMore(2)).at(-1) ?? {};
  const archived = async () => Math.max(...(await cluster.statuses()).map(({ archive }) => archive?.revision ?? 0));
  await expect.poll(archived, POLL).toBeGreaterThanOrEqual(revision);
  return revision;
}

/** The cluster is ready and backed up, and has every write whose loss no command has announced. */
export async function expectHealthy(installation: Installation): Promise<void> {
  const { cluster, writer } = installation;
  await cluster.untilFullStrength(BOUND_MS);
  await untilArchived(installation);
  await expect.poll(() => cluster.condition("BackedUp"), POLL).toMatchObject({ status: "True" });
  await writer.check(await writer.acknowledged());
}

/** Names the install's objects, and the annotations of its PaxosCluster. It leaves out the parts that always change. */
export async function inventory({ cluster }: Installation): Promise<string[]> {
  const { items }: KubernetesListObject<KubernetesObject> = JSON.parse(await cluster.kubectl("get", KINDS, "-ojson"));
  const global = await kubectl(["get", "clusterrole,clusterrolebinding", "-lapp.kubernetes.io/name=synod", "-oname"]);
  return [
    ...items.map(({ kind, metadata }) =>
      `${kind}/${metadata?.name}`.replace(/^(Pod\/synod-(backup|controller))-.*/, "$1"),
    ),
    ...global.split("\n").filter((name) => name.includes(cluster.namespace)),
    ...Object.keys(cluster.resource.metadata.annotations ?? {}),
  ]
    .filter((name) => !MAY_STAY.test(name))
    .sort();
}
