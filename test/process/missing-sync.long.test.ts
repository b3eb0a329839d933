import { readFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { checkHistory } from "../../src/simulation/linearizability/checker.ts";
import { type ClusterOptions, type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { LoadRun } from "../harness/process/load-run.ts";
import { countSkipped, type Sync } from "../harness/process/syncs.ts";

/*
 * Shows that our fault tests would detect a missing sync. The page cache survives a SIGKILL, so a test that only kills
 * processes would pass without any sync. Here the disk loses all unsynced data when a process is killed. Every member
 * skips one kind of sync, and all members are killed at once. The loss must be detected: either by the linearizability
 * checker, as a lost write, or by the members, which fence themselves because files are missing.
 */

const SMALL = { segmentBytes: 32 * 1024, snapshotBytes: 8 * 1024, retainedBytes: 4 * 1024 };
/** One segment and no snapshot, so that the members cannot detect the loss themselves. */
const LARGE = { segmentBytes: 1024 * 1024, snapshotBytes: 64 * 1024 * 1024 };
const MAX_ROUNDS = 40;

/**
 * Runs a load until every member has skipped the sync `atLeast` times, and restarts all. Returns the problem detected.
 */
async function killWithout(omitSync: Sync, atLeast: number, sizes: Partial<ClusterOptions>): Promise<string> {
  let detected = "nothing was detected";
  await withCluster({ nodes: 3, disk: "volatile", omitSync, ...sizes }, async (cluster) => {
    const load = new LoadRun(cluster, { name: `without ${omitSync}`, seed: 1, restMs: 2 });
    try {
      await load.acknowledged(100);
      for (let round = 0; !(await haveSkipped(cluster, atLeast)); round++) {
        if (round === MAX_ROUNDS) throw new Error(`a member did not skip the sync ${omitSync} ${atLeast} times`);
        await load.acknowledged(50);
      }
    } finally {
      await load.stop();
    }
    await Promise.all(cluster.names.map((name) => cluster.kill(name)));
    detected = (await refusals(cluster)) ?? (await lostWrites(cluster, load)) ?? detected;
  });
  return detected;
}

async function haveSkipped(cluster: TestCluster, atLeast: number): Promise<boolean> {
  const logs = await Promise.all(cluster.names.map((name) => readFile(cluster.logPath(name), "utf8")));
  return logs.every((log) => countSkipped(log) >= atLeast);
}

/** Why a member does not start, is fenced, or no longer belongs to the cluster; null if all members work. */
async function refusals(cluster: TestCluster): Promise<string | null> {
  const starts = await Promise.allSettled(cluster.names.map((name) => cluster.start(name)));
  const refused = starts.find((start) => start.status === "rejected");
  if (refused !== undefined)
    return refused.reason instanceof SynodError ? refused.reason.message : String(refused.reason);
  const statuses = await Promise.all(cluster.names.map((name) => cluster.status(name)));
  const fenced = statuses.find((status) => status.fence !== null);
  if (fenced !== undefined) return `fenced: ${fenced.fence?.reason}`;
  return statuses.some(({ cluster: id }) => id === null) ? "a member has forgotten its cluster" : null;
}

async function lostWrites(cluster: TestCluster, load: LoadRun): Promise<string | null> {
  await Promise.all(cluster.names.map((name) => cluster.untilServing(name)));
  await load.finish();
  const verdict = checkHistory(load.operations);
  return verdict.verdict === "violation" ? `violation: ${verdict.violations[0]?.reason ?? ""}` : null;
}

it("the linearizability checker detects that batches of the WAL are not synced", async () => {
  expect(await killWithout("wal-batch", 50, LARGE)).toMatch(/^violation: /);
});

it.each([
  ["of the WAL directory after a segment was created", "wal-directory", 1, /^fenced: .*no WAL/],
  ["of a snapshot file", "snapshot-file", 2, /^fenced: .*\.snap/],
  ["of the snapshots directory after a rename", "snapshot-directory", 4, /^fenced: .*snapshot/],
  ["of the identity file", "identity-file", 1, /^fenced: .*identity/],
  ["of the bootstrap file", "bootstrap-file", 1, /^fenced: .*bootstrap/],
  ["of the data directory after a rename", "data-directory", 2, /forgotten|^fenced: /],
] as const)("a member detects a missing sync %s", async (_what, sync, atLeast, complaint) => {
  expect(await killWithout(sync, atLeast, SMALL)).toMatch(complaint);
});
