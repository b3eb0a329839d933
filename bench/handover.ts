import { setTimeout as pause } from "node:timers/promises";
import { changeLeader } from "../test/harness/kubernetes/change-leader.ts";
import type { PaxosUnderTest } from "../test/harness/kubernetes/paxos-under-test.ts";
import { Place } from "../test/harness/kubernetes/place.ts";
import { prepareCluster } from "../test/harness/kubernetes/prepare.ts";
import { Release } from "../test/harness/kubernetes/release.ts";
import { until } from "../test/harness/kubernetes/until.ts";

/*
 * `npm run bench handover` measures changes of leader on the Kubernetes of the end-to-end tests. It exits with 1 if it
 * misses a goal.
 */

const ROUNDS = 5;
const DELETIONS = 9;
const UPDATES = 3;
/** The writer reports within this time. */
const REPORT_MS = 5_500;
const START_BOUND_MS = 120_000;

function report(what: string, ms: number, goalMs: number): void {
  process.stdout.write(`${what}: ${Math.round(ms)} ms (goal: below ${goalMs} ms, ${ms < goalMs ? "met" : "missed"})\n`);
  if (ms >= goalMs) process.exitCode = 1;
}

const median = (times: readonly number[]): number =>
  times.toSorted((a, b) => a - b)[Math.floor(times.length / 2)] as number;

/** The pauses in the log of the demo's writer. It reports the longest one every five seconds. */
async function reportedPauses(cluster: PaxosUnderTest): Promise<number[]> {
  const log = await cluster.kubectl("logs", `deployment/${cluster.name}-demo-writer`);
  return Array.from(log.matchAll(/longest pause: (\d+) ms/g), ([, ms]) => Number(ms));
}

/** The writer's longest pause from the start of `change` until the cluster is whole again. */
async function pauseDuring(cluster: PaxosUnderTest, change: () => Promise<void>): Promise<number> {
  const before = (await reportedPauses(cluster)).length;
  await change();
  await cluster.untilFullStrength(START_BOUND_MS);
  await pause(REPORT_MS);
  return Math.max(...(await reportedPauses(cluster)).slice(before));
}

async function measurePauses(cluster: PaxosUnderTest): Promise<void> {
  const measure = async (what: string, rounds: number, goalMs: number, change: (round: number) => Promise<void>) => {
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) times.push(await pauseDuring(cluster, () => change(round)));
    report(`The demo writer's pause ${what}, median of ${times.join(", ")}`, median(times), goalMs);
  };
  await until("the writer's first report", START_BOUND_MS, async () =>
    (await reportedPauses(cluster).catch(() => [])).length > 0 ? null : "there is none",
  );
  await measure("without a fault", UPDATES, 100, async () => {});
  await measure("when the leader's pod is deleted", DELETIONS, 200, async () =>
    cluster.deletePod(await cluster.leader()),
  );
  await measure("in a rolling update", UPDATES, 400, (round) =>
    cluster.patchSpec({ podAnnotations: { round: `${round}` } }),
  );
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
  // The standby waits 15 s for the Lease.
  report("The same, when the active controller dies too", publishMs, 17_000);
}

await prepareCluster();
const place = await Place.make("handover");
try {
  const release = await Release.apply(place, { controller: { replicas: 2 }, demo: { enabled: true } });
  await release.cluster.kubectl("delete", "deployment", "synod-demo-grafana", "synod-demo-prometheus");
  await release.cluster.untilFullStrength(START_BOUND_MS);
  await measurePauses(release.cluster);
  await measurePublishing(release);
} finally {
  await place.remove(false);
}
