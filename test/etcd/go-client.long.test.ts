import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { checkHistory } from "../../src/simulation/linearizability/checker.ts";
import type { Operation } from "../../src/simulation/linearizability/operation.ts";
import { type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { buildGoProgram, hasGo } from "../support/go-program.ts";

interface Records {
  readonly operations: Operation[];
  readonly watches: { revision: number; key: string; value?: string }[][];
  /** How often a client got the mutex while another one held it. */
  readonly overlaps: number;
}

const FAULTS = [
  ["kill", "leader"],
  ["pause", "leader"],
  ["kill", "follower"],
  ["pause", "follower"],
  ["stop", "leader"],
] as const;

/** Each fault lasts until the clients have made progress without the member. */
async function runUnderFaults(program: string, cluster: TestCluster): Promise<Records> {
  const urls = cluster.list().flatMap(({ etcd }) => etcd ?? []);
  const child = spawn(program, urls, { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const more = async (what: "writes" | "locks"): Promise<void> => {
    child.stdin.write(`${what}\n`);
    expect((await lines.next()).value).toBe(what);
  };
  await more("writes");
  for (const [fault, role] of FAULTS) {
    const leader = (await cluster.leader()).name;
    const name = role === "leader" ? leader : (cluster.names.find((other) => other !== leader) as string);
    await cluster[fault](name);
    await more("writes");
    await (fault === "pause" ? cluster.resume(name) : cluster.start(name));
    await cluster.untilServing(name);
    await more("locks");
  }
  child.stdin.end();
  return JSON.parse((await lines.next()).value as string) as Records;
}

function expectGaplessWatches({ operations, watches: [events = [], ...others] }: Records): void {
  for (const other of others) expect(other).toEqual(events);
  // Each write changes one key, so each revision has one event.
  const first = events[0]?.revision ?? 0;
  expect(events.map(({ revision }) => revision)).toEqual(events.map((_, index) => first + index));
  for (const operation of operations) {
    if (operation.outcome !== "ok" || operation.result.is !== "written") continue;
    const { revision } = operation.result;
    const value = "value" in operation ? operation.value : undefined;
    expect(events[revision - first]).toEqual({ revision, key: operation.key, value });
  }
}

it.skipIf(!hasGo())("keeps its guarantees to etcd's Go client while members fail (needs `go` on PATH)", async () => {
  const program = await buildGoProgram(join(import.meta.dirname, "go-client"));
  await withCluster({ nodes: 3, disk: "volatile", etcd: true }, async (cluster) => {
    const records = await runUnderFaults(program, cluster);
    expect(checkHistory(records.operations)).toEqual({ verdict: "ok", operations: expect.any(Number), keys: 8 });
    expectGaplessWatches(records);
    expect(records.overlaps).toBe(0);
  });
});
