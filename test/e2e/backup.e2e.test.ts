import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { VERSION } from "../../src/server/process/version.ts";
import { BUCKET, CREDENTIALS, MINIO, S3Server } from "../backup/files/s3-server.ts";
import { IMAGE } from "../harness/kubernetes/images.ts";
import { Keys } from "./support/keys.ts";
import { PaxosUnderTest } from "../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { blocksIn, Terminal } from "./support/terminal.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";

const START_BOUND_MS = 120_000;

const commandsIn = (heading: string): string => blocksIn("docs/how-to/backups.md", heading).join("");

/** Writes a key, and resolves with its revision once the archive has it. */
async function archiveTreasure(cluster: PaxosUnderTest, value: string): Promise<number> {
  const call = { method: "PUT", body: Buffer.from(value), timeoutMs: 30_000 } as const;
  const { revision } = await cluster.ask<{ revision: number }>(`${cluster.name}-0`, "/v1/kv/treasure", call);
  await expect.poll(async () => (await cluster.statuses())[0]?.archive?.revision, { interval: 250 }).toBe(revision);
  return revision;
}

describe("backups, as their page says", () => {
  const here = useNamespace("backup");
  let release: Release;
  let terminal: Terminal;

  beforeAll(async () => {
    const { place } = here();
    terminal = await Terminal.open(place.namespace);
    release = await Release.apply(place, { cluster: { replicas: 1 } });
    await release.cluster.untilFullStrength(START_BOUND_MS);
  });
  afterAll(() => terminal.close());

  const type = (commands: string): Promise<string> => terminal.type(commands.replaceAll(`synod:${VERSION}`, IMAGE));

  test("the archiver writes to a volume", async () => {
    const commands = commandsIn("Archive to a volume");
    expect(await type(commands.replaceAll("demo", release.cluster.name))).toContain("condition met");
    expect(release.cluster.condition("BackedUp")).toMatchObject({ status: "True", reason: "AsExpected" });
  });

  /** A cluster of this name that is about to start. */
  const started = async (name: string): Promise<PaxosUnderTest> => {
    const { api, namespace, view } = here().place;
    const cluster = new PaxosUnderTest(api, view, namespace, name);
    await cluster.untilFullStrength(START_BOUND_MS);
    return cluster;
  };

  test("a new cluster starts from the end of that archive", async () => {
    await archiveTreasure(release.cluster, "gold");
    await type(commandsIn("Restore into a new cluster").replaceAll("demo", release.cluster.name));
    const copy = await started("copy");
    expect(await new Keys(copy).get("treasure")).toBe("gold");
    expect(copy.condition("Restored")).toMatchObject({ status: "True" });
  });

  test("a backup from another machine can be restored, too", async () => {
    await type("kubectl exec synod-0 -- synod backup save - --key-dir /etc/synod/key > demo.backup");
    await type(commandsIn("From your machine to a volume"));
    const restoreFrom = { claimName: "backups", path: "demo.backup" };
    const demo = { apiVersion: "synod.dev/v1alpha1", kind: "PaxosCluster", metadata: { name: "demo" } };
    await writeFile(
      join(terminal.directory, "demo.yaml"),
      JSON.stringify({ ...demo, spec: { replicas: 1, image: IMAGE, restoreFrom } }),
    );
    await type("kubectl apply -f demo.yaml");
    expect(await new Keys(await started("demo")).get("treasure")).toBe("gold");
  });

  test("a cluster starts from a revision in a bucket, with its access rules, and an empty one must be chosen", async ({
    skip,
  }) => {
    needs("pod addresses", skip);
    skip(MINIO === null, "minio is not installed");
    const { place } = here();
    const { namespace } = place;
    const server = await S3Server.start(release.cluster.pod("synod-0").status?.hostIP);
    onTestFinished(() => server.stop());
    const s3 = { bucket: BUCKET, endpoint: server.endpoint, credentialsSecret: "s3" };
    const create = async (name: string, more: object): Promise<PaxosUnderTest> => {
      const spec = { replicas: 1, image: IMAGE, ...more };
      const resource = { apiVersion: "synod.dev/v1alpha1", kind: "PaxosCluster", metadata: { name }, spec };
      await type(`echo '${JSON.stringify(resource)}' | kubectl apply -f -`);
      return started(name);
    };
    await type(
      `kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=${CREDENTIALS.accessKeyId} ` +
        `--from-literal=AWS_SECRET_ACCESS_KEY=${CREDENTIALS.secretAccessKey}`,
    );
    await type("kubectl delete --ignore-not-found synod/copy synod/demo");
    const rule = { namespace: "shop", prefix: "locks/", may: "write" };
    const lost = await create("lost", { backup: { s3 }, security: { access: [rule] } });
    const revision = await archiveTreasure(lost, "silver");
    await archiveTreasure(lost, "a mistake");

    const found = await create("found", { restoreFrom: { s3, path: `${namespace}/lost`, revision } });
    expect(found.resource.status?.origin).toMatchObject({ revision, cluster: lost.resource.status?.clusterId });
    expect(await new Keys(found).get("treasure")).toBe("silver");
    const enforced = async () => JSON.parse(await type("kubectl exec found-0 -- cat /etc/synod/key/access.json"));
    const access = { clients: "Require", rules: [rule, { namespace, serviceAccount: "lost-backup", may: "backup" }] };
    expect(await enforced()).toMatchObject(access);

    // The rules belong to the data, which outlives its PaxosCluster.
    await type("kubectl delete synod/found --cascade=foreground");
    expect(await new Keys(await create("found", {})).get("treasure")).toBe("silver");
    expect(await enforced()).toMatchObject(access);

    // An install without a restore is no successor, until a person says so.
    await type("kubectl delete synod/found synod/lost --cascade=foreground; kubectl delete pvc data-lost-0");
    const again = await create("lost", { backup: { s3 } });
    await expect.poll(() => again.condition("BackedUp")?.reason).toBe("Contested");
    const choose = /kubectl exec .*/.exec(again.condition("BackedUp")?.message ?? "")?.[0] ?? "false";
    expect(await type(`! ${choose} < /dev/null`)).toMatch(/gives:\n.*with 0 keys\n.*leaves out.*\n.*with 1 key\n/);
    await type(`${choose} --yes < /dev/null`);
    await expect.poll(() => again.condition("BackedUp")?.status).toBe("True");
  });
});
