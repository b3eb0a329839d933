import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { encodeKeys } from "../../src/kv/revert/key-file.ts";
import { archivedKeys } from "../../src/kubernetes/archived-keys.ts";
import { Release } from "../harness/kubernetes/release.ts";
import { Person, undoLines } from "../kv/revert/person.ts";
import { BUCKET, CREDENTIALS, MINIO, S3Server } from "../backup/files/s3-server.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";

const PATIENCE = { timeout: 180_000, interval: 1_000 };
/** Together they are larger than the log that Kubernetes keeps of a pod. */
const LINES = Array.from(
  { length: 150 },
  (_, n) => `{"key":"p/${100 + n}","value":"${randomBytes(50_000).toString("hex")}"}\n`,
).join("");

const SLOW_LINK_BYTES_PER_MS = 500;

/** Reads the archive's keys as slowly as a poor connection would. The job has sent them long before they arrive. */
async function readSlowly(kubernetes: string, namespace: string): Promise<string> {
  const parts: Buffer[] = [];
  const keys = archivedKeys({ kubernetes, namespace, prefix: "p/", say: () => {} }, {}, () => {});
  for await (const part of encodeKeys(keys)) {
    parts.push(part);
    await sleep(part.length / SLOW_LINK_BYTES_PER_MS);
  }
  return Buffer.concat(parts).toString();
}

describe("a kubeconfig is enough to undo a delete whose history is gone", () => {
  const here = useNamespace("revert");
  let release: Release;
  beforeAll(async () => {
    release = await Release.apply(here().place, { cluster: { replicas: 1 } });
    await release.cluster.untilFullStrength(PATIENCE.timeout);
  });

  /** `object` is what the archive needs in the namespace. */
  async function deleteAndRevert(object: object, backup: object): Promise<void> {
    const person = new Person({});
    const { cluster } = release;
    const kubectl = (words: string) => person.run(`kubectl -n ${here().place.namespace} ${words}`);
    const where = `--kubernetes ${cluster.name} -n ${here().place.namespace}`;
    const archivers = () => kubectl("get pods -o name -l synod.dev/role=archiver");
    const earlier = (await archivers()).trim() || "none";
    await kubectl(`apply -f - <<< '${JSON.stringify({ apiVersion: "v1", metadata: { name: "archive" }, ...object })}'`);
    await kubectl(`patch synod/${cluster.name} --type merge -p '${JSON.stringify({ spec: { backup } })}'`);
    await expect.poll(archivers, PATIENCE).not.toContain(earlier);
    writeFileSync(join(person.directory, "keys"), `${LINES}{"exportedKeys":150,"revision":1}`);
    await person.run(`synod ${where} kv import keys`);
    const isArchived = async () =>
      (await cluster.statuses()).some((status) => status?.archive?.revision === status?.revision);
    await expect.poll(isArchived, PATIENCE).toBe(true);
    expect((await readSlowly(cluster.name, here().place.namespace)).slice(-80)).toMatch(/"exportedKeys":150.*\n$/);

    const [undo = ""] = undoLines(await person.run(`synod ${where} kv del --prefix p/`));
    expect(await person.run(`synod kv history p/ ${where}`)).toMatch(/Author: serviceAccount:.*in all 150 deleted/s);
    await person.run(`synod ${where} compact`);
    const older = await person.run(
      `synod kv history p/ --since 1h --limit 100 ${where} --service-account ${here().place.namespace}/default`,
    );
    expect(older).toMatch(/in all 150 deleted.*created p\/100.*the archive gave \d/s);
    const refusal = await person.run(`synod status ${where} --service-account kube-public/default`, 1);
    expect(refusal).toMatch(/FORBIDDEN: serviceAccount:kube-public\/default.*--service-account NAMESPACE\/NAME/s);
    expect(await person.run(undo)).toMatch(/no longer has.*Chose revision.*Reverted 150 keys/s);
    await person.run(`synod ${where} kv export > reverted`);
    expect(readFileSync(join(person.directory, "reverted"), "utf8").startsWith(LINES)).toBe(true);
    expect(await person.run(`synod ${where} kv revert p/ --time 2001-01-01T00:00Z`, 1)).toMatch(
      /^SYNOD_ERR_NO_RESTORE_POINT/m,
    );
    expect(await kubectl("get jobs -o name")).toBe("");
  }

  test("from a claim", () => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    return deleteAndRevert({ kind: "PersistentVolumeClaim", spec }, { claimName: "archive" });
  });

  test("from a bucket", async ({ skip }) => {
    needs("pod addresses", skip);
    skip(MINIO === null, "minio is not installed");
    const server = await S3Server.start(release.cluster.pod("synod-0").status?.hostIP);
    onTestFinished(() => server.stop());
    const stringData = {
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
    };
    const s3 = { bucket: BUCKET, endpoint: server.endpoint, credentialsSecret: "archive" };
    await deleteAndRevert({ kind: "Secret", stringData }, { claimName: null, s3 });
  });
});
