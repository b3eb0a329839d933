import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { hasControllingTerminal, ignoredSignals } from "../../base/system/nohup.ts";
import { findWithShell } from "./job-processes.ts";
import { ownStat } from "./process-stat.ts";

/**
 * Returns a random run id if the command shares synod's terminal. Such a command must also share synod's process group,
 * because Node.js can create a group only together with a new session, which has no terminal. So its processes are told
 * from their neighbors by the run id in their environment.
 *
 * Returns null if there is no terminal, and under `nohup`, where the command must outlive it. Also null without the
 * tools with which the watchdog finds the command's processes, because the command could then outlive its lock.
 */
export function terminalRunId(): string | null {
  // Stay in the session of an outer synod, which would otherwise not find the command's orphans.
  if ((ignoredSignals.has("SIGHUP") && !process.env["SYNOD_RUN_ID"]) || !hasControllingTerminal()) return null;
  const runId = randomUUID();
  return findWithShell({ command: process.pid, pids: [], sessions: [], ownGroup: [] }, runId)?.includes(process.pid)
    ? runId
    : null;
}

/** Whether the terminal sends its Ctrl-C to synod's group. */
export function isInForeground(): boolean {
  const stat = ownStat();
  if (stat !== null) return stat.group === stat.foregroundGroup;
  return String(spawnSync("ps", ["-o", "state=", "-p", String(process.pid)]).stdout).includes("+");
}
