// The process behind `writeOldCluster`. Its memory holds only the cluster, and it ends as if it were killed.
import { appendFileSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { withBounds } from "../../../src/base/codec/bound.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { FastClock } from "./fast-clock.ts";
import { type FastMember, startMembers } from "./fast-members.ts";
import { type Acknowledged, WORKLOADS } from "./workloads.ts";
import type { AgePlan, Hour, OldCluster } from "./old-cluster.ts";

const HOUR_MS = 3_600_000;
/** Scrubs and saves of the progress would take most of the time. They add nothing to a directory, so they can be rare. */
const RARER: Readonly<Record<string, number>> = { scrubRestTicks: 100, ticksPerProgressSave: 100 };

const plan = { slowdown: 1, untilSlot: 0, ...JSON.parse(process.argv[2] ?? "") } as Required<AgePlan>;
const { directory, workloads, hours, slowdown, untilSlot } = plan;
const clock = new FastClock();
// Logins read the date.
Date.now = clock.wallMs;
process.stdin.on("end", () => process.exit(1)).resume();
await withBounds((name, usual) => usual * (RARER[name] ?? 1), age);
process.exit(0);

async function age(): Promise<void> {
  const members: FastMember[] = [];
  void startMembers(clock, plan).then((started) => members.push(...started));
  await runUntil("the members are ready", 1, () => members.length > 0);
  const member = members.find(({ service }) => service.member?.leads)?.service.member as StoreMember;
  const acknowledged: Acknowledged = { counters: {} };
  for (const workload of workloads) void WORKLOADS[workload]({ clock, member, slowdown, acknowledged });
  for (let hour = 0; hour < hours; hour++) {
    await clock.run(HOUR_MS);
    record({ memoryBytes: memoryBytes(), members: await Promise.all(members.map(measure)) });
  }
  let asked = 0;
  for (const { storage } of members) storage.writeSnapshot = () => new Promise(() => (asked += 1));
  await runUntil("each member wants a snapshot", 72, () => asked === members.length && member.appliedSlot >= untilSlot);
  record({ acknowledged, slot: member.appliedSlot, logTimeMs: member.state.logTimeMs });
}

async function runUntil(what: string, mostHours: number, holds: () => boolean): Promise<void> {
  await clock.run(mostHours * HOUR_MS, holds);
  if (!holds()) throw new Error(`Timed out after ${mostHours} h, waiting until ${what}.`);
}

function record(line: Hour | Omit<OldCluster, "hours">): void {
  appendFileSync(join(directory, "age.jsonl"), `${JSON.stringify(line)}\n`);
}

function memoryBytes(): number {
  gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function measure({ storage, service }: FastMember): Promise<Hour["members"][number]> {
  const { snapshotBytes, bytesSinceSnapshot, recordsSinceSnapshot } = storage.stats();
  const files = readdirSync(join(directory, storage.identity.name), { recursive: true, withFileTypes: true });
  return {
    diskBytes: files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0),
    restartBytes: snapshotBytes + bytesSinceSnapshot,
    restartRecords: recordsSinceSnapshot,
    metrics: (await service.memberMetrics.scrape()).text.replaceAll(/^(?!synod_).*\n/gm, ""),
  };
}
