import { changeLeader } from "../tools/harness/kubernetes/change-leader.ts";
import { LoadRun } from "../tools/harness/kubernetes/load-run.ts";
import type { PaxosUnderTest } from "../tools/harness/kubernetes/paxos-under-test.ts";
import { Place } from "../tools/harness/kubernetes/place.ts";
import { prepareCluster } from "../tools/harness/kubernetes/prepare.ts";
import { Release } from "../tools/harness/kubernetes/release.ts";

/*
 * `npm run bench:handover` measures changes of leader on the Kubernetes of the end-to-end tests. It exits with 1 if it
 * misses a goal.
 */

const ROUNDS = 5;
const START_BOUND_MS = 120_000;

function report(what: string, ms: number, goalMs: number): void {
  process.stdout.write(`${what}: ${Math.round(ms)} ms (goal: below ${goalMs} ms, ${ms < goalMs ? "met" : "missed"})\n`);
  if (ms >= goalMs) process.exitCode = 1;
}

const median = (times: readonly number[]): number =>
  times.toSorted((a, b) => a - b)[Math.floor(times.length / 2)] as number;

/**
 * Waits until 200 writes pass without a pause of 50 ms, because pods keep the machine busy after their start. Gives up
 * after 20 s, since some machines are never calm.
 */
async function calm(load: LoadRun): Promise<void> {
  for (const endMs = performance.now() + 20_000; performance.now() < endMs;) {
    const fromNs = load.nowNs();
    await load.acknowledged(200, START_BOUND_MS);
    if ((await load.longestGapSince(fromNs)).lengthMs < 50) return;
  }
}

/** Deletes a pod. Resolves with the longest pause of writes until the pod is gone and writes continue. */
async function pauseOnDeletion(cluster: PaxosUnderTest, load: LoadRun, pod: string): Promise<number> {
  await calm(load);
  const fromNs = load.nowNs();
  await cluster.deletePod(pod);
  await load.acknowledged(50, START_BOUND_MS);
  const { lengthMs } = await load.longestGapSince(fromNs);
  await cluster.untilFullStrength(START_BOUND_MS);
  return lengthMs;
}

/** Any pod that stops and starts slows its neighbours down. So the handover costs only the difference to a follower. */
async function measurePauses(cluster: PaxosUnderTest): Promise<void> {
  // Clients that fail over end up on one member. Its deletion would then measure how long they take to reconnect.
  const load = await LoadRun.start(cluster, { seed: 5, restMs: 30, pinned: true, cpu: "500m" });
  const leaderMs: number[] = [];
  const followerMs: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    leaderMs.push(await pauseOnDeletion(cluster, load, await cluster.leader()));
    followerMs.push(await pauseOnDeletion(cluster, load, (await cluster.followers())[0] as string));
  }
  await load.end();
  report("Pause of writes when the leader's pod is deleted", median(leaderMs), 400);
  report("The same, minus the pause for a follower's pod", median(leaderMs) - median(followerMs), 100);
}

async function measurePublishing({ cluster, controller }: Release): Promise<void> {
  const kill = (pod: string): Promise<void> => cluster.delete("pod", pod, "--force", "--grace-period=0");
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    times.push((await changeLeader(cluster, kill)).publishMs);
    await cluster.untilFullStrength(START_BOUND_MS);
  }
  report(`From an election to the leader ConfigMap, median of ${times.map(Math.round).join(", ")}`, median(times), 200);
  const active = await controller.active();
  const { publishMs } = await changeLeader(cluster, (leader) => Promise.all([active, leader].map(kill)));
  report("The same, when the active controller dies too", publishMs, 6_000);
}

await prepareCluster();
const place = await Place.make("handover");
try {
  const release = await Release.apply(place, { controller: { replicas: 2 } });
  await release.cluster.untilFullStrength(START_BOUND_MS);
  await measurePauses(release.cluster);
  await measurePublishing(release);
} finally {
  await place.remove(false);
}
