import type { TestCluster } from "../harness/process/cluster.ts";
import type { LoadRun } from "../harness/process/load-run.ts";

/** Whether the cluster still has a quorum without one member. */
function toleratesLoss(cluster: TestCluster): boolean {
  return cluster.names.length - 1 > cluster.names.length / 2;
}

/** Kills the leader, waits for a new one if the others are a quorum, and starts it again; `times` times. */
export async function killLeader(cluster: TestCluster, load: LoadRun, times: number): Promise<void> {
  for (let time = 0; time < times; time++) {
    const { name } = await cluster.leader();
    await cluster.kill(name);
    if (toleratesLoss(cluster)) {
      await cluster.leader();
      await load.acknowledged(10);
    }
    await cluster.start(name);
    await cluster.untilServing(name);
    await load.acknowledged(10);
  }
}

/**
 * Pauses the leader with SIGSTOP until the others have elected a new one, then resumes it while most requests go to it.
 * So the first thing that it sees are old reads and writes in its sockets, before it can know that it no longer leads.
 */
export async function pauseLeader(cluster: TestCluster, load: LoadRun, times: number): Promise<void> {
  for (let time = 0; time < times; time++) {
    const { name, url } = await cluster.leader();
    await cluster.pause(name);
    if (toleratesLoss(cluster)) {
      await cluster.leader();
      await load.acknowledged(10);
    }
    load.prefer(url);
    await load.unanswered(1, url);
    await cluster.resume(name);
    await Promise.all([load.answeredReads(10, url), load.acknowledged(10, url)]);
    load.prefer(null);
    await cluster.untilServing(name);
  }
}

/** Kills all members at the same time and starts them again; `times` times. */
export async function restartAll(cluster: TestCluster, load: LoadRun, times: number): Promise<void> {
  for (let time = 0; time < times; time++) {
    await Promise.all(cluster.names.map((name) => cluster.kill(name)));
    await Promise.all(cluster.names.map((name) => cluster.start(name)));
    await Promise.all(cluster.names.map((name) => cluster.untilServing(name)));
    await load.acknowledged(20);
  }
}

/** Stops each member gracefully, and starts it again before the next one. */
export async function stopEachInTurn(cluster: TestCluster, load: LoadRun): Promise<void> {
  for (const name of cluster.names) {
    await cluster.stop(name);
    if (toleratesLoss(cluster)) await load.acknowledged(10);
    await cluster.start(name);
    await cluster.untilServing(name);
    await load.acknowledged(10);
  }
}
