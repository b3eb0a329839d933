import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";
import { apply, kubectl } from "../harness/kubernetes/kubectl.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { synod } from "../harness/process/separate-members.ts";
import { BUCKET, CREDENTIALS, MINIO, S3Server } from "../backup/files/s3-server.ts";
import { type Acknowledged, CheckedWriter } from "./support/checked-writer.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";

const MAX_LOSS_MS = 5_000;
const POLL = { interval: 1_000, timeout: 180_000 };

describe("a cluster whose namespace is deleted", () => {
  const [here, outside] = [useNamespace("lost"), useNamespace("clients")];
  let server: S3Server;
  let cluster: PaxosUnderTest;
  let writer: CheckedWriter;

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

  const untilDegraded = (text: string) =>
    expect.poll(() => cluster.condition("Degraded")?.message, POLL).toContain(text);

  /**
   * Deletes the namespace under load, calls `reinstall` in a new one, and checks the state against the acknowledged
   * writes.
   */
  async function survive(reinstall: () => Promise<unknown>): Promise<void> {
    await expect.poll(() => cluster.condition("BackedUp")?.status, POLL).toBe("True");
    // These take longer than the loss that is allowed.
    await writer.untilMore(120);
    const oldId = cluster.resource.status?.clusterId;
    await kubectl(["delete", "namespace", cluster.namespace], { timeoutMs: 180_000 });
    const before = await writer.acknowledged();
    await here().place.create();
    const startMs = Date.now();
    const elapsed = (): number => Date.now() - startMs;
    const probe = () => cluster.ask("synod-0", "/v1/kv/probe", { method: "PUT", body: Buffer.from("x") });
    const [installMs, writeMs] = await Promise.all([reinstall().then(elapsed), vi.waitFor(probe, POLL).then(elapsed)]);
    await writer.untilMore(1);

    const { origin } = cluster.resource.status ?? {};
    expect(origin).toMatchObject({ how: "restored", cluster: oldId });
    expect(cluster.condition("Restored")?.message).toContain(`revision ${origin?.revision} `);
    const missed = before.filter(({ revision }) => revision > (origin?.revision ?? 0));
    for (const { key } of missed) writer.lost.add(key);
    const all = await writer.acknowledged();
    await writer.check(all);
    const [last, first] = all.slice(before.length - 1) as [Acknowledged, Acknowledged];
    expect(first.token).toBeGreaterThan(Math.max(...before.map(({ token }) => token)));
    const ageMs = last.atMs - (before.findLast(({ key }) => !writer.lost.has(key))?.atMs ?? 0);
    process.stdout.write(
      `The state was ${ageMs} ms old, and lacked ${missed.length} of ${before.length} writes. Helm took ` +
        `${installMs} ms. From its start, the first write took ${writeMs} ms, and the running client's ${first.atMs - startMs} ms.\n`,
    );
    expect(ageMs).toBeLessThanOrEqual(MAX_LOSS_MS);
  }

  test("starts empty the first time", async () => {
    const { api, view, namespace } = here().place;
    cluster = new PaxosUnderTest(api, view, namespace, "synod");
    const address = 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}';
    server = await S3Server.start(await kubectl(["get", "nodes", "-o", address]));
    writer = await CheckedWriter.prepare(outside().place, namespace);
    await createSecret();
    await install();
    expect(cluster.condition("Restored")?.message).toContain("The archive was empty");
    await writer.start(cluster, 50);
  });

  test("comes back with the same values", () => survive(() => createSecret().then(() => install())));

  test("waits for a late Secret, and for a bucket that cannot be read", () => {
    const fix = async (): Promise<void> => {
      server.faults = { GET: Array<number>(10_000).fill(403) };
      await untilDegraded("The Secret s3 in spec.restoreFrom");
      await createSecret();
      await untilDegraded("SYNOD_ERR_BUCKET");
      expect(cluster.pods).toEqual([]);
      server.faults = {};
    };
    return survive(() => Promise.all([install(), fix()]));
  });

  test("refuses the revision of an earlier restore", () => {
    const { revision } = cluster.resource.status?.origin ?? {};
    const fix = async (): Promise<void> => {
      await createSecret();
      await untilDegraded("would leave out cluster");
      expect(cluster.pods).toEqual([]);
      await cluster.patchSpec({ restoreFrom: { revision: null } });
    };
    return survive(() => Promise.all([install({ revision }), fix()]));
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
    const before = await writer.acknowledged();
    expect(await synod([...command.split(" "), "--yes"])).toEqual({
      code: 0,
      output: expect.stringContaining("All members are ready"),
    });
    await expect.poll(() => cluster.condition("Restored")?.message, POLL).toContain(`revision ${revision} `);
    await writer.untilMore(1);
    for (const write of before) if (write.revision > revision) writer.lost.add(write.key);
    await writer.check(before);
  });
});
