import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Result } from "../../../src/chaos/result.ts";
import { Program } from "../../harness/program.ts";
import { HISTORY_DIRECTORY, MAIN } from "../../harness/paths.ts";
import { timeLimit } from "../../harness/time-limit.ts";
import { kubectl } from "../../harness/kubernetes/kubectl.ts";
import { LoadRun } from "../../harness/kubernetes/load-run.ts";
import type { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";
import { Release } from "../../harness/kubernetes/release.ts";
import { useNamespace } from "../support/use-namespace.ts";

const BOUND_MS = 120_000;
/** The longest allowed pause of writes for each fault. */
const PAUSES_MS: Readonly<Record<string, number>> = {
  "delete the leader": 2_000,
  "delete a majority": Infinity,
  "delete all members by force": Infinity,
  "drain the node of the leader": 5_000,
  "delete the leader with its volume": 10_000,
  "delete a follower by force": 10_000,
  "delete the leader by force": 10_000,
  "delete a follower": 2_000,
};

const stage = useNamespace("command");
let cluster: PaxosUnderTest;

beforeAll(async () => {
  mkdirSync(HISTORY_DIRECTORY, { recursive: true });
  ({ cluster } = await Release.apply(stage().place));
  await cluster.untilFullStrength(BOUND_MS);
});

function synod(...args: readonly string[]): Program {
  const program = new Program([process.execPath, MAIN, "--kubernetes", "synod", "-n", cluster.namespace, ...args]);
  onTestFinished(async () => void (program.child.kill(), await program.ended));
  return program;
}

const chaos = (...args: readonly string[]): Program =>
  synod("chaos", "--json", "--timeout", "120", "--report", join(HISTORY_DIRECTORY, "chaos.html"), ...args);

async function outputOf(program: Program, exitCode = 0): Promise<string> {
  expect(await program.ended, program.output).toBe(exitCode);
  return program.output;
}

const resultIn = (output: string): Result => JSON.parse(/^\{$.*^\}$/ms.exec(output)?.[0] ?? output) as Result;
const cordoned = (): Promise<string> =>
  kubectl(["get", "nodes", "--field-selector=spec.unschedulable=true", "--output=name"]);

test("`synod status` shows all members as healthy from outside", async () => {
  expect(
    (await outputOf(synod("status"))).match(/^synod-\d +(leader|follower)(, ready \(reported\))? {2}/gm),
  ).toHaveLength(3);
});

test("`synod chaos --watch` judges the user's own `kubectl delete pod`", async () => {
  const leader = await cluster.leader();
  const program = chaos("--yes", "--watch", "--faults", "1");
  await program.says(/watching/);
  await cluster.kubectl("delete", "pod", leader);
  const { faults, leaders } = resultIn(await outputOf(program));
  expect(faults).toMatchObject([{ members: [leader] }]);
  expect([leaders[0]?.name, leaders.at(-1)?.name]).toEqual([leader, await cluster.leader()]);
});

test("`synod chaos` refuses a cluster whose pod could not come back", async () => {
  await cluster.untilFullStrength(BOUND_MS);
  const node = cluster.pods[0]?.spec?.nodeName ?? "";
  await kubectl(["cordon", node]);
  onTestFinished(async () => void (await kubectl(["uncordon", node])));
  expect(await outputOf(chaos("--yes"), 1)).toMatch(new RegExp(`SYNOD_ERR_UNHEALTHY.*${node}`));
});

test("`synod chaos` injects all its faults, and leaves other pods, keys and nodes as they were", async () => {
  await cluster.untilFullStrength(BOUND_MS);
  const bystander = await LoadRun.start(cluster, { seed: 1, workers: 2 });
  const otherPods = (): Promise<string> =>
    cluster.kubectl("get", "pods", "-l", "app.kubernetes.io/component!=member", "-o", "jsonpath={..metadata.uid}");
  const before = await otherPods();
  const output = await outputOf(chaos("--yes", "--outage", "--drain", "--delete-volumes"));
  process.stdout.write(output.replace(/^\{$.*^\}$/ms, ""));
  expect(output).toContain(`context ${(await kubectl(["config", "current-context"])).trim()}.`);
  const { faults } = resultIn(output);
  expect(faults.map(({ name }) => name)).toEqual(Object.keys(PAUSES_MS));
  expect(faults.filter(({ name, pauseMs }) => pauseMs > timeLimit(PAUSES_MS[name] ?? 0))).toEqual([]);
  expect([await otherPods(), await cordoned()]).toEqual([before, ""]);
  await bystander.end();
  expect(await outputOf(synod("kv", "list", "synod/"))).not.toContain("synod/chaos");
});

test("`synod chaos` uncordons the node after Ctrl-C", async () => {
  await cluster.untilFullStrength(BOUND_MS);
  const program = chaos("--yes", "--drain");
  await program.says(/fault 2, drain/);
  await expect.poll(cordoned, { timeout: 10_000 }).not.toBe("");
  program.child.kill("SIGINT");
  expect(resultIn(await outputOf(program, 130)).verdict).toBe("interrupted");
  expect(await cordoned()).toBe("");
});

test("`synod chaos` deletes no volume while no controller runs", async () => {
  await cluster.untilFullStrength(BOUND_MS);
  await cluster.kubectl("wait", "synod/synod", "--for=condition=Degraded=false");
  await cluster.kubectl("wait", "synod/synod", "--for=condition=Reconciling=false");
  await cluster.kubectl("delete", "deployment", "synod-controller", "--cascade=foreground");
  const claims = (): Promise<string> => cluster.kubectl("get", "pvc", "-o", "jsonpath={..metadata}");
  const before = await claims();
  expect(resultIn(await outputOf(chaos("--yes", "--delete-volumes"), 1))).toMatchObject({
    verdict: "undecided",
    reason: expect.stringContaining("No volume was deleted"),
    faults: [{ name: "delete the leader" }],
  });
  expect(await claims()).toBe(before);
});
