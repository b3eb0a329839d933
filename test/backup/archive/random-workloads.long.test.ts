import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { SynodClient } from "../../../src/client/client.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { openStore, readBackup } from "../../../src/backup/archive/backup-location.ts";
import { problemsOf, readCatalog } from "../../../src/backup/archive/catalog.ts";
import { keyToText } from "../../../src/store/key.ts";
import { NO_LEASE } from "../../../src/store/records.ts";
import { type TestCluster, withCluster } from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { SEED } from "../../harness/seed.ts";
import { listKeys } from "../../store/helpers.ts";
import { MINIO, S3Server } from "../files/s3-server.ts";

const PATIENCE = { timeout: 120_000 };
const scratch = new Scratch();
afterEach(() => scratch.clean().finally(() => vi.unstubAllEnvs()));

/** The keys of each revision, as a watch of the running cluster saw them. */
class Witness {
  readonly keysAt = new Map<number, Record<string, unknown>>([[1, {}]]);
  revision = 1;

  async watchUntil(client: SynodClient, lastKey: string): Promise<void> {
    const keys: Record<string, unknown> = {};
    for await (const change of client.watch({ prefix: "k/" }, { from: 2 })) {
      if (change.type === "delete") delete keys[change.key];
      else keys[change.key] = [change.value, change.createRevision, change.revision, change.version, !!change.lease];
      this.keysAt.set((this.revision = change.revision), { ...keys });
      if (change.key === lastKey) return;
    }
  }
}

async function writeAtRandom(client: SynodClient, random: SeededRandom): Promise<unknown> {
  const [key, other] = [0, 1].map(() => `k/${random.below(4)}/${random.below(8)}`) as [string, string];
  const value = String(random.next());
  switch (random.pick(["put", "delete", "transaction", "expire", "expire", "revoke"] as const)) {
    case "put":
      return client.put(key, value);
    case "delete":
      return client.delete(key);
    case "transaction":
      return client.transaction({
        if: [{ key, exists: true }],
        then: [{ delete: { prefix: other.slice(0, 4) } }],
        else: [key, `${other}+`].map((put) => ({ put, value })),
      });
    case "expire": {
      const { id: lease } = await client.grantLease({ ttlMs: 1_000 });
      // On a busy machine, the lease may end first.
      return client
        .put(`k/brief/${value}`, value, { lease })
        .catch((error: unknown) => expect(error).toMatchObject({ code: "SYNOD_ERR_NO_SUCH_LEASE" }));
    }
    case "revoke": {
      const { id: lease } = await client.grantLease({ ttlMs: 600_000 });
      await client.put(key, value, { lease });
      return client.revokeLease(lease);
    }
  }
}

async function startArchiver(cluster: TestCluster, archive: string): Promise<Program> {
  const flags = ["--endpoint", cluster.urls.join(), "--scratch", scratch.directory()];
  const archiver = new Program([...SYNOD, "backup", "run", archive, ...flags]);
  scratch.onClean(() => kill(archiver));
  await archiver.says(/Archiving cluster/);
  return archiver;
}

function kill({ child, ended }: Program): Promise<unknown> {
  child.kill("SIGKILL");
  return ended;
}

async function restoresEveryRevision(cluster: TestCluster, archive: string, seed: number): Promise<void> {
  const [random, witness] = [new SeededRandom(seed), new Witness()];
  const first = await startArchiver(cluster, archive);
  await first.says(/Saved and checked/);
  const client = new SynodClient({ endpoints: cluster.urls, timeoutMs: PATIENCE.timeout });
  const watching = witness.watchUntil(client, "k/last");
  const killLeader = async (): Promise<unknown> => {
    const { name } = await cluster.leader();
    await cluster.kill(name);
    await client.put("k/killed", name);
    return cluster.start(name);
  };
  for (const event of [
    () => startArchiver(cluster, archive),
    killLeader,
    () => cluster.add(),
    () => kill(first),
    async () => cluster.remove((await cluster.leader()).name),
    killLeader,
  ]) {
    const writers = Array.from({ length: 8 }, () => random.fork()).map(async (own) => {
      for (let done = 0; done < 8; done++) await writeAtRandom(client, own);
    });
    await Promise.all([event(), ...writers]);
    const { revision } = await client.put("k/round", "");
    await expect.poll(() => witness.revision, PATIENCE).toBeGreaterThanOrEqual(revision);
    await client.compact(revision - 1);
  }
  await expect
    .poll(() => Object.keys(witness.keysAt.get(witness.revision) ?? {}).join(), PATIENCE)
    .not.toMatch("brief");
  const last = await client.put("k/last", "");
  await watching;
  await expect.poll(async () => (await client.status()).archive?.revision, PATIENCE).toBe(last.revision);
  await client.close();

  expect((await readCatalog(await openStore(archive))).timelines.flatMap(problemsOf)).toEqual([]);
  expect(witness.keysAt.size).toBe(last.revision);
  const slots = new Set<number>();
  for (const [revision, expected] of witness.keysAt) {
    const { state } = await readBackup(archive, { revision });
    state.checkForeign();
    slots.add(state.slot);
    const found = listKeys(state).items.map(({ key, value, createRevision, modRevision, version, lease }) => [
      keyToText(key),
      [keyToText(value), createRevision, modRevision, version, lease !== NO_LEASE],
    ]);
    expect([state.revision, Object.fromEntries(found)]).toEqual([revision, expected]);
  }
  console.log(`Restored ${last.revision} revisions in ${slots.size} slots.`);
  expect(slots.size).toBeLessThan(last.revision);
}

it("restores every revision of a random workload from a directory", { timeout: 600_000 }, () =>
  withCluster({ nodes: 3, disk: "real" }, (cluster) =>
    restoresEveryRevision(cluster, join(scratch.directory(), "a"), SEED),
  ),
);

it.skipIf(MINIO === null)(
  "restores every revision of a random workload from a bucket",
  { timeout: 600_000 },
  async () => {
    const server = await S3Server.start();
    scratch.onClean(() => server.stop());
    server.stubEnvironment();
    server.faults = { PUT: [503, "lose response"] };
    await withCluster({ nodes: 3, disk: "real" }, (cluster) =>
      restoresEveryRevision(cluster, "s3://backups/a", SEED + 1),
    );
  },
);
