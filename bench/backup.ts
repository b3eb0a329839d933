import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { OWN_PROGRAM } from "../src/local/own-program.ts";
import type { LoadResult } from "./load/job.ts";
import type { LoadProcess } from "./load/process.ts";
import type { SynodSystem } from "./systems/synod.ts";
import { compareWindows, fill, oneWindow, quietWindows } from "./write-windows.ts";

/**
 * Measures how much `synod backup save` from the leader slows down writes, and returns a report. The command and its
 * scratch member share the cores and the disk with the cluster, so the result includes their work.
 */
export async function runBackup(
  system: SynodSystem,
  load: LoadProcess,
  directory: string,
  mib: number,
): Promise<string> {
  await fill(system.urls()[0] as string, mib);
  const before = await quietWindows(system, load);
  const leader = system.urls()[system.members.indexOf(await system.leader())] as string;
  const startedAtMs = performance.now();
  const args = [OWN_PROGRAM, "backup", "save", join(directory, "bench.backup"), "--endpoint", leader];
  const ended = new AbortController();
  const save = async (): Promise<number> => {
    await promisify(execFile)(process.execPath, args).finally(() => ended.abort());
    return (performance.now() - startedAtMs) / 1_000;
  };
  const during: LoadResult[] = [];
  const write = async (): Promise<void> => {
    while (!ended.signal.aborted) during.push(await oneWindow(system, load));
  };
  const [seconds] = await Promise.all([save(), write()]);
  return compareWindows(`A backup of ${mib} MiB was saved and checked in ${seconds.toFixed(1)} s`, before, during);
}
