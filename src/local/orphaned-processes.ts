import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { SynodError } from "../base/errors/synod-error.ts";
import type { DevDirectory } from "./dev-directory.ts";
import { readJson } from "./json-file.ts";

const EXIT_TIMEOUT_MS = 5_000;
const POLL_MS = 10;

/**
 * Kills node processes left behind by a manager that was killed; a paused node cannot notice that its manager has died.
 * The caller must hold the directory's lock. The pid may belong to another program by now, so a process counts only if
 * its command line names a node's data directory in `directory`. Returns the pids that were killed.
 */
export async function killOrphans(directory: DevDirectory): Promise<number[]> {
  const ours: number[] = [];
  for (const { name, pid } of recordedNodes(directory)) {
    if ((await commandLine(pid)).includes(` --data ${directory.dataOf(name)} --listen `)) ours.push(pid);
  }
  for (const pid of ours) killQuietly(pid);
  await Promise.all(ours.map((pid) => untilGone(pid)));
  return ours;
}

function recordedNodes(directory: DevDirectory): { name: string; pid: number }[] {
  const value = readJson(directory.clusterFile) as { nodes?: unknown } | null;
  const rows = Array.isArray(value?.nodes) ? (value.nodes as { name?: unknown; pid?: unknown }[]) : [];
  return rows.flatMap(({ name, pid }) =>
    typeof name === "string" && typeof pid === "number" && Number.isInteger(pid) && pid > 1 ? [{ name, pid }] : [],
  );
}

/** The arguments of a process, joined by spaces because `ps` prints them so. Empty if the process has ended. */
async function commandLine(pid: number): Promise<string> {
  if (existsSync("/proc/self/cmdline")) {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
    } catch {
      return "";
    }
  }
  return promisify(execFile)("ps", ["-ww", "-o", "command=", "-p", String(pid)]).then(
    ({ stdout }) => stdout.trim(),
    () => "",
  );
}

function killQuietly(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Waits for a process to end. It polls, because only a parent is notified of that. */
async function untilGone(pid: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < EXIT_TIMEOUT_MS; waitedMs += POLL_MS) {
    if ((await commandLine(pid)) === "") return;
    await pause(POLL_MS);
  }
  throw new SynodError(
    "SYNOD_ERR_NODE_STATE",
    `Process ${pid}, left over from an earlier run, is still running after SIGKILL.`,
  );
}
