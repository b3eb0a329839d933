import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import type { LoadProcess } from "./load/process.ts";
import type { SynodSystem } from "./systems/synod.ts";

const CLIENTS = 1_000;
const CONNECTIONS = 100;

/** Runs 1,000 clients while a busy loop occupies each core. Returns a report. Throws if the leader changed. */
export async function runStability(system: SynodSystem, load: LoadProcess, minutes: number): Promise<string> {
  const leader = await system.leader();
  const before = await system.elections();
  const work = { op: "put", urls: system.urls(), connections: CONNECTIONS, clients: CLIENTS } as const;
  const result = await withBusyCores(() =>
    load.load({ ...work, ops: Number.MAX_SAFE_INTEGER, durationMs: minutes * 60_000 }),
  );
  if (result.ops === 0) throw new Error("the load generator did not complete any operation");
  const changes = (await system.elections()) - before;
  const facts = `${result.ops.toLocaleString("en")} writes, ${result.failures} failed, p99 ${result.p99Ms.toFixed(1)} ms, max ${result.maxMs.toFixed(0)} ms`;
  const report = `${minutes} minutes with ${CLIENTS.toLocaleString("en")} clients and ${availableParallelism()} busy loops: ${changes} elections or leader changes.\n${facts}`;
  if (changes > 0 || (await system.leader()) !== leader) throw new Error(report);
  return report;
}

/** Runs `task` while a busy loop occupies each core. */
export async function withBusyCores<T>(task: () => Promise<T>): Promise<T> {
  using busy = new DisposableStack();
  for (let core = 0; core < availableParallelism(); core++)
    busy.use(spawn(process.execPath, ["-e", "for (;;);"], { stdio: "ignore" }));
  return await task();
}
