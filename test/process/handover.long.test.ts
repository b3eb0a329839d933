import { describe, expect, it } from "vitest";
import { DiskThread } from "../../src/engine/storage/disk/disk-thread.ts";
import { ballotsEqual } from "../../src/paxos/ballot.ts";
import { type ClusterOptions, until, withCluster } from "../harness/process/cluster.ts";
import { put } from "../harness/process/http.ts";
import { LoadRun } from "../harness/process/load-run.ts";
import { type CheckedStep, replay, violations } from "./replay.ts";
import { straceWrapper, whyNoStrace } from "./strace.ts";
import { TracedRun } from "./traced-run.ts";

/*
 * Leaders stop while clients write, and the scenarios' checker judges the system calls of the processes (rule 12,
 * leadership transfer). One member has a slow disk. When it is the successor, the promises of both others arrive before
 * its own ballot is durable.
 */

const SLOW = { name: "n3", syncMs: 400 };
/** One round is enough, unless a busy machine delays a fast member for longer than the slow disk takes. */
const MAX_ROUNDS = 10;

async function stopLeader(run: TracedRun): Promise<string> {
  const { name } = await run.cluster.leader();
  await run.stop(name);
  return name;
}

/**
 * A leader names the voter that has acknowledged most, which is never the slow one. So the other follower is paused,
 * and misses a write, until the choice is made.
 */
async function handOverToSlowDisk(run: TracedRun): Promise<void> {
  const { cluster } = run;
  while ((await cluster.leader()).name === SLOW.name) await cluster.start(await stopLeader(run));
  const leader = await cluster.leader();
  const other = cluster.names.find((name) => name !== leader.name && name !== SLOW.name) as string;
  cluster.pause(other);
  await put(leader.url, "only-two-have-this", "");
  const chosen = until("the leader has chosen its successor", async () => {
    const { role } = await cluster.status(SLOW.name);
    return role === "follower" && cluster.node(leader.name).state === "running" ? `${SLOW.name} follows` : null;
  });
  await Promise.all([run.stop(leader.name), chosen.then(() => cluster.resume(other))]);
  await cluster.start(leader.name);
  await cluster.untilServing(leader.name);
}

/** Three handovers under load: to the slow disk, away from it, and between fast disks. It leaves no member running. */
async function playRound(run: TracedRun): Promise<void> {
  const { cluster } = run;
  const load = new LoadRun(cluster, { name: "handover", seed: 1, clients: 3, restMs: 20 });
  try {
    await load.acknowledged(5);
    await handOverToSlowDisk(run);
    for (let times = 0; times < 2; times++) {
      await load.acknowledged(2);
      await stopLeader(run);
    }
  } finally {
    await load.stop();
  }
  for (const { name } of cluster.reachable()) await run.stop(name);
}

/** Plays rounds until the traces show what the test is about, and returns the checker's findings in all of them. */
async function violationsUntil(
  isReached: (steps: readonly CheckedStep[]) => boolean,
  options: Partial<ClusterOptions> = {},
): Promise<string[]> {
  let steps: CheckedStep[] = [];
  const wrapper = straceWrapper(2 * DiskThread.MAX_BYTES, SLOW);
  await withCluster({ nodes: 3, disk: "real", wrapper, ...options }, async (cluster) => {
    const run = new TracedRun(cluster);
    for (let round = 1; ; round++) {
      await playRound(run);
      steps = replay(cluster.directory, run.processes);
      if (isReached(steps)) return;
      expect(round, "rounds in which the slow disk was not overtaken").toBeLessThan(MAX_ROUNDS);
      await Promise.all(cluster.names.map((name) => cluster.start(name)));
    }
  });
  return violations(steps);
}

/** Whether both other members promised some ballot before it was durable at its candidate. */
function hasEarlyQuorum(steps: readonly CheckedStep[]): boolean {
  return steps.some(({ at, durable }) => {
    if (durable?.type !== "campaign") return false;
    const early = steps.filter(
      (step) => step.at < at && step.sent?.type === "promise" && ballotsEqual(step.sent.ballot, durable.ballot),
    );
    return new Set(early.map(({ member }) => member)).size === 2;
  });
}

const unavailable = whyNoStrace();

describe.skipIf(unavailable !== null)(
  `when leaders resign and one disk is slow${unavailable === null ? "" : ` (skipped: ${unavailable})`}`,
  () => {
    it("the checker accepts the traces, although a quorum promises before the successor's ballot is durable", async () => {
      expect(await violationsUntil(hasEarlyQuorum)).toEqual([]);
    });

    it("the checker finds a successor that leads before its ballot is durable", async () => {
      const found = await violationsUntil((steps) => violations(steps).length > 0, {
        plant: "successor-leads-before-its-sync",
      });
      expect(found[0]).toMatch(/^member \d sent accept for \S+ before that ballot was durable$/);
    });
  },
);
