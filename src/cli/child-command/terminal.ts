import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { hasControllingTerminal, ignoredSignals } from "../../base/system/nohup.ts";
import { statOf } from "./process-stat.ts";

/**
 * Identifies the processes of a child command that runs on a terminal. Such a command must share synod's process group,
 * because Node.js can create a group only together with a new session, which has no terminal.
 */
export interface Terminal {
  /** A random part of the variable SYNOD_RUN_ID, which the command's processes inherit. */
  readonly runId: string;
  /** The id of synod's session. It is empty on systems other than Linux. */
  readonly session: string;
}

/**
 * A shell function that prints the pids of a child command: $group, the processes of $session that are in $pids or have
 * $runId, and all their descendants. It is in shell because the watchdog needs it when synod is dead.
 *
 * A program's name can imitate a line of /proc/PID/stat. So the pid is taken from the file's path, and only the file's
 * last line counts.
 */
export const FIND_PROCESSES = String.raw`
find_processes() {
  if [ -n "$session" ]; then
    grep -l "$runId" /proc/[0-9]*/environ
    grep -a '' /proc/[0-9]*/stat
  else
    ps -A -E -ww -o pid= -o state= -o ppid= -o tty= -o command=
  fi | awk -v command="$group" -v pids="$(echo $pids)" -v runId="$runId" -v session="$session" '
    session == "" { state[$1] = $2; parent[$1] = $3; near[$1] = $4 != "??"; marked[$1] = index($0, runId); next }
    { split($0, path, "/"); pid = path[3] }
    path[4] == "environ" { marked[pid] = 1; next }
    { sub(/.*\) /, ""); state[pid] = $1; parent[pid] = $2; near[pid] = $4 == session }
    END {
      for (count = split(pids, known); count > 0; count--) marked[known[count]] = 1
      ours[command] = 1
      do {
        grew = 0
        for (pid in state) if (!ours[pid] && (ours[parent[pid]] || (marked[pid] && near[pid]))) ours[pid] = grew = 1
      } while (grew)
      for (pid in state) if (ours[pid] && state[pid] !~ /^[ZX]/) print pid
    }'
}
export LC_ALL=C PATH="$PATH:/usr/bin:/bin"`;

/**
 * The terminal to share with a command. Null if there is none, and under `nohup`, where the command must outlive it.
 * Also null without the tools to find the command's processes, because the command could then outlive its lock.
 */
export function findTerminal(): Terminal | null {
  // Stay in the session of an outer synod, which would otherwise not find the command's orphans.
  if ((ignoredSignals.has("SIGHUP") && !process.env["SYNOD_RUN_ID"]) || !hasControllingTerminal()) return null;
  const terminal = { runId: randomUUID(), session: String(statOf("self")?.session ?? "") };
  return findProcesses(terminal, process.pid, [])?.includes(process.pid) === true ? terminal : null;
}

/** The command's SYNOD_RUN_ID. It keeps the run id of an outer synod, whose lock covers this command too. */
export function runIdVariable({ runId }: Terminal): Record<string, string> {
  return { SYNOD_RUN_ID: `${process.env["SYNOD_RUN_ID"] ?? ""} ${runId}`.trim() };
}

/** Runs `FIND_PROCESSES`. Returns null if that fails. */
export function findProcesses(
  { runId, session }: Terminal,
  command: number,
  known: readonly number[],
): number[] | null {
  const script = `runId=$1 session=$2 group=$3 pids=$4 ${FIND_PROCESSES}; find_processes`;
  // Run the search script in its own session, so that it survives Ctrl-C and does not list itself.
  const options = { encoding: "utf8", detached: true } as const;
  const { status, stdout } = spawnSync(
    "/bin/sh",
    ["-c", script, "sh", runId, session, String(command), known.join(" ")],
    options,
  );
  return status === 0 ? (stdout.match(/\d+/g) ?? []).map(Number) : null;
}

/** Whether the terminal sends its Ctrl-C to synod's group. */
export function isInForeground(): boolean {
  const stat = statOf("self");
  if (stat !== null) return stat.group === stat.foregroundGroup;
  return String(spawnSync("ps", ["-o", "state=", "-p", String(process.pid)]).stdout).includes("+");
}
