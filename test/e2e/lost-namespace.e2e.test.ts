import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";
import { withCredentials } from "../../tools/harness/kubernetes/client-pod.ts";
import { apply, kubectl } from "../../tools/harness/kubernetes/kubectl.ts";
import { loadPod, loadProgram } from "../../tools/harness/kubernetes/load/pod.ts";
import { CONTROL_PORT } from "../../tools/harness/kubernetes/load/settings.ts";
import { PaxosUnderTest } from "../../tools/harness/kubernetes/paxos-under-test.ts";
import { Release } from "../../tools/harness/kubernetes/release.ts";
import { synod } from "../../tools/harness/process/separate-members.ts";
import { BUCKET, CREDENTIALS, MINIO, S3Server } from "../backup/files/s3-server.ts";
import type { Write } from "./support/ledger-main.ts";
import { needs, scene } from "./support/scene.ts";

const MAX_LOSS_MS = 5_000;
const POLL = { interval: 1_000, timeout: 180_000 };

type Acknowledged = Required<Write>;

describe("a cluster whose namespace is deleted", { timeout: 600_000 }, () => {
  const [here, outside] = [scene("lost"), scene("clients")];
  let server: S3Server;
  let cluster: PaxosUnderTest;
  /** The keys that the restores have left out. */
  const lost = new Set<string>();

  beforeEach(({ skip }) => {
    needs("pod addresses", skip);
    skip(MINIO === null, "minio is not installed");
  });
  afterAll(() => server?.stop());

  function install(point: object = {}): Promise<Release> {
    const s3 = { bucket: BUCKET, endpoint: server.endpoint, credentialsSecret: "s3" };
    const security = { access: [{ namespace: outside().place.namespace, may: "write" }] };
    const values = { cluster: { security, backup: { s3 }, restoreFrom: { s3, allowEmpty: true, ...point } } };
    return Release.install(here().place, { values, options: ["--wait"] });
  }

  function createSecret(): Promise<unknown> {
    const stringData = {
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
    };
    return apply({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "s3", namespace: cluster.namespace },
      stringData,
    });
  }

  async function ask<T>(what: "writes" | "entries"): Promise<T[]> {
    const { api, namespace } = outside().place;
    return JSON.parse(await api.text(`/api/v1/namespaces/${namespace}/pods/ledger:${CONTROL_PORT}/proxy/${what}`));
  }

  const acknowledged = async (): Promise<Acknowledged[]> =>
    (await ask<Acknowledged>("writes")).filter(({ revision }) => revision !== undefined);
  const untilWrites = (count: number) =>
    expect.poll(async () => (await acknowledged()).length, POLL).toBeGreaterThan(count);
  const untilDegraded = (text: string) =>
    expect.poll(() => cluster.condition("Degraded")?.message, POLL).toContain(text);

  /** Deletes the namespace under load, calls `reinstall` in a new one, and checks the state against the ledger. */
  async function survive(reinstall: () => Promise<unknown>): Promise<void> {
    await expect.poll(() => cluster.condition("BackedUp")?.status, POLL).toBe("True");
    // These take longer than the loss that is allowed.
    await untilWrites((await acknowledged()).length + 120);
    const oldId = cluster.resource.status?.clusterId;
    await kubectl(["delete", "namespace", cluster.namespace], { timeoutMs: 180_000 });
    const before = await acknowledged();
    await here().place.create();
    const startMs = Date.now();
    const elapsed = (): number => Date.now() - startMs;
    const probe = () => cluster.ask("synod-0", "/v1/kv/probe", { method: "PUT", body: Buffer.from("x") });
    const [installMs, writeMs] = await Promise.all([reinstall().then(elapsed), vi.waitFor(probe, POLL).then(elapsed)]);
    await untilWrites(before.length);

    const { origin } = cluster.resource.status ?? {};
    expect(origin).toMatchObject({ how: "restored", cluster: oldId });
    expect(cluster.condition("Restored")?.message).toContain(`revision ${origin?.revision} `);
    const missed = before.filter(({ revision }) => revision > (origin?.revision ?? 0));
    for (const { key } of missed) lost.add(key);
    const all = await acknowledged();
    await expectState(all);
    const [last, first] = all.slice(before.length - 1) as [Acknowledged, Acknowledged];
    expect(first.token).toBeGreaterThan(Math.max(...before.map(({ token }) => token)));
    const ageMs = last.atMs - (before.findLast(({ key }) => !lost.has(key))?.atMs ?? 0);
    process.stdout.write(
      `The state was ${ageMs} ms old, and lacked ${missed.length} of ${before.length} writes. Helm took ` +
        `${installMs} ms. From its start, the first write took ${writeMs} ms, and the running client's ${first.atMs - startMs} ms.\n`,
    );
    expect(ageMs).toBeLessThanOrEqual(MAX_LOSS_MS);
  }

  /** The cluster has each write that no restore left out, with its value and revision, and nothing that nobody wrote. */
  async function expectState(writes: readonly Acknowledged[]): Promise<void> {
    const entries = new Map((await ask<Write>("entries")).map((entry) => [entry.key, entry]));
    for (const { atMs: _, ...write } of writes)
      expect(entries.get(write.key)).toEqual(lost.has(write.key) ? undefined : write);
    const sent = new Set((await ask<Write>("writes")).map(({ key }) => key));
    expect([...entries.keys()].filter((key) => !sent.has(key))).toEqual([]);
  }

  test("starts empty the first time", async () => {
    const { api, view, namespace } = here().place;
    const { place } = outside();
    cluster = new PaxosUnderTest(api, view, namespace, "synod");
    const address = 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}';
    server = await S3Server.start(await kubectl(["get", "nodes", "-o", address]));
    await place.kubectl("create", "role", "connect", "--verb=get,create,patch", "--resource=configmaps");
    await place.kubectl(
      "create",
      "rolebinding",
      "connect",
      "--role=connect",
      `--group=system:serviceaccounts:${namespace}`,
    );
    await createSecret();
    await install();
    expect(cluster.condition("Restored")?.message).toContain("The archive was empty");
    const settings = { endpoints: cluster.addresses(3), prefix: "ledger/", workers: 1, seed: 1 };
    await apply(
      await loadProgram("ledger", place.namespace, join(import.meta.dirname, "support/ledger-main.ts")),
      withCredentials(loadPod("ledger", place.namespace, "100m", settings), cluster),
    );
    await place.kubectl("wait", "pod/ledger", "--for=condition=Ready", "--timeout=120s");
  });

  test("comes back with the same values", () => survive(() => createSecret().then(() => install())));

  test("waits for a late Secret, and for a bucket that cannot be read", () => {
    const mend = async (): Promise<void> => {
      server.faults = { GET: Array<number>(10_000).fill(403) };
      await untilDegraded("The Secret s3 in spec.restoreFrom");
      await createSecret();
      await untilDegraded("SYNOD_ERR_BUCKET");
      expect(cluster.pods).toEqual([]);
      server.faults = {};
    };
    return survive(() => Promise.all([install(), mend()]));
  });

  test("refuses the revision of an earlier restore", () => {
    const { revision } = cluster.resource.status?.origin ?? {};
    const mend = async (): Promise<void> => {
      await createSecret();
      await untilDegraded("would leave out the cluster");
      expect(cluster.pods).toEqual([]);
      await cluster.patchSpec({ restoreFrom: { revision: null } });
    };
    return survive(() => Promise.all([install({ revision }), mend()]));
  });

  test("says that it restores nothing over retained claims", async () => {
    const { apiVersion, kind, spec, status } = cluster.resource;
    const { name, namespace } = cluster;
    await cluster.deleteResource();
    const restoreFrom = { ...spec.restoreFrom, revision: status?.origin?.revision };
    await apply({ apiVersion, kind, metadata: { name, namespace }, spec: { ...spec, restoreFrom } });
    await untilDegraded(`synod backup restore --kubernetes synod -n ${namespace} --source restoreFrom`);
    expect(cluster.condition("Restored")).toMatchObject({ status: "False", reason: "RestoreSkipped" });
  });

  test("restores from the bucket with the command that the condition names", async () => {
    const { revision = 0 } = cluster.resource.spec.restoreFrom ?? {};
    const [command = ""] = /backup restore .* restoreFrom/.exec(cluster.condition("Degraded")?.message ?? "") ?? [];
    const before = await acknowledged();
    expect(await synod([...command.split(" "), "--yes"])).toEqual({
      code: 0,
      output: expect.stringContaining("All members are ready"),
    });
    await expect.poll(() => cluster.condition("Restored")?.message, POLL).toContain(`revision ${revision} `);
    await untilWrites((await acknowledged()).length);
    for (const write of before) if (write.revision > revision) lost.add(write.key);
    await expectState(before);
  });
});
