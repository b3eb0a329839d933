// Finds the processes that belong to a job, by the rules in README.md: once for synod and once for its watchdog.
import { spawnSync } from "node:child_process";
import { listProcesses, ownStat, type ProcessStat, readProc } from "./process-stat.ts";
import { signalProcess } from "./signals.ts";

/** The starting points of a search for a job's processes. */
export interface JobRoots {
  /** The command's pid, which without a terminal also names a group and a session. Null once it names none of these. */
  readonly command: number | null;
  /** `pids` of the last search. On a terminal, these stay in the job if they lose SYNOD_RUN_ID and their parent. */
  readonly pids: readonly number[];
  /** The remembered sessions. Without a terminal, the command's is one of them from the start. */
  readonly sessions: readonly number[];
  /** The result of `listOwnGroup` before the command's start. It is empty unless the job is on a terminal without /proc. */
  readonly ownGroup: readonly number[];
}

export interface JobProcesses {
  /** The pids of the first session, except those that a signal to the command's own group reaches. */
  readonly pids: readonly number[];
  /** The running processes that synod must wait for. A negative pid stands for the command's group. */
  readonly all: readonly Pick<ProcessStat, "pid" | "name">[];
  /** The sessions of the job's processes, except synod's. */
  readonly sessions: readonly number[];
  /** All processes of the machine. */
  readonly table: readonly ProcessStat[];
}

/** Finds the processes of a job. `runId` is null unless the command shares synod's terminal. */
export function findProcesses(roots: JobRoots, runId: string | null): JobProcesses {
  const { command } = roots;
  const own = ownStat();
  if (own === null && runId !== null) {
    const pids = findWithShell(roots, runId) ?? (command === null ? [] : [command]);
    return { pids, all: pids.map((pid) => ({ pid, name: "process" })), sessions: [], table: [] };
  }
  const table = own === null ? [] : listProcesses();
  const children = Map.groupBy(table, ({ parent }) => parent);
  const bySession = Map.groupBy(table, ({ session }) => session);
  const isRoot = ({ pid, session }: ProcessStat): boolean => {
    if (runId === null) return session === command;
    if (pid === command) return true;
    return session === own?.session && (roots.pids.includes(pid) || readProc(pid, "environ").includes(runId));
  };
  // A loop over a Set also visits what it adds.
  const first = new Set(table.filter(isRoot));
  if (runId !== null) for (const { pid } of first) for (const child of children.get(pid) ?? []) first.add(child);
  const job = new Set([...first, ...table.filter(({ session }) => roots.sessions.includes(session))]);
  const sessions: number[] = [];
  for (const { pid, session } of job) {
    for (const child of children.get(pid) ?? []) job.add(child);
    if (session === own?.session || sessions.includes(session)) continue;
    sessions.push(session);
    for (const other of bySession.get(session) ?? []) job.add(other);
  }
  const isInGroup = ({ group }: ProcessStat): boolean => group === (runId === null ? command : own?.group);
  const pids = [...first].filter((each) => runId !== null || !isInGroup(each)).map(({ pid }) => pid);
  const all = [...job].filter((each) => each.isRunning && (isInGroup(each) || signalProcess(each.pid, 0) === "sent"));
  const found = { pids, all, sessions, table };
  // Signal 0 finds the command's group even if /proc is missing, or hides its processes, as `hidepid` can.
  if (runId !== null || command === null || table.some(isInGroup) || signalProcess(-command, 0) === "gone")
    return found;
  return { ...found, all: [...all, { pid: -command, name: "process group" }], sessions: [...sessions, command] };
}

/** The sessions that are not in the older `table`, and in which an orphan has the run id in its environment. */
export function findNewOrphans(table: readonly ProcessStat[], runId: string): number[] {
  const known = new Set([ownStat()?.session, ...table.map(({ session }) => session)]);
  const isMarked = (pid: number): boolean => readProc(pid, "environ").includes(runId);
  return (ownStat() === null ? [] : listProcesses())
    .filter(({ pid, parent, session }) => !known.has(session) && isMarked(pid) && !isMarked(parent))
    .map(({ session }) => session);
}

/** The id of synod's process group, followed by the pids in it. Empty if `ps` fails. */
export function listOwnGroup(): number[] {
  const { stdout } = spawnSync("ps", ["-A", "-o", "pid=", "-o", "pgid="], { env: scriptEnvironment() });
  const rows = [...String(stdout).matchAll(/(\d+) +(\d+)/g)].map(([, pid, group]) => ({
    pid: Number(pid),
    group: Number(group),
  }));
  const own = rows.find(({ pid }) => pid === process.pid);
  return own === undefined ? [] : [own.group, ...rows.filter(({ group }) => group === own.group).map(({ pid }) => pid)];
}

/**
 * `findProcesses` as a shell function, for the watchdog. It reads $command, $pids, $sessions, $ownGroup, $runId, and
 * synod's own $session, which is empty without /proc. It prints `PIDS:ALL:SESSIONS`, or nothing if it cannot search.
 *
 * macOS hides the environment of its own programs, such as `sh` and `gzip`, so their run id cannot be seen. An orphan
 * for which `ps` shows no PATH therefore counts as marked if it is new in synod's process group, which the command
 * shares.
 *
 * A program's name can imitate a line of /proc/PID/stat. So the pid is taken from the file's path, and only the file's
 * last line counts.
 */
export const FIND_PROCESSES = String.raw`
find_processes() {
  if [ -n "$session" ]; then
    [ -z "$runId" ] || grep -l "$runId" /proc/[0-9]*/environ
    grep -a '' /proc/[0-9]*/stat
  elif [ -n "$runId" ]; then
    ps -A -E -ww -o pid= -o state= -o ppid= -o tty= -o pgid= -o command=
  fi | awk -v command="$command" -v pids="$pids" -v sessions="$sessions" -v runId="$runId" -v own="$session" \
    -v ownGroup="$ownGroup " '
    own == "" {
      runs[$1] = $2 !~ /^Z/; parent[$1] = $3; tty[$1] = $4
      isNewOrphan = $3 == 1 && index(ownGroup, $5 " ") == 1 && !index(ownGroup, " " $1 " ")
      marked[$1] = index($0, runId) || (isNewOrphan && !index($0, " PATH="))
      next
    }
    { split($0, path, "/"); pid = path[3] }
    path[4] == "environ" { marked[pid] = 1; next }
    { sub(/.*\) /, ""); runs[pid] = $1 !~ /^[ZX]/ || $18 > 1; parent[pid] = $2; group[pid] = $3; session[pid] = $4 }
    END {
      if (NR == 0) exit
      for (count = split(pids, list); count > 0; count--) marked[list[count]] = 1
      for (count = split(sessions, list); count > 0; count--) joined[list[count]] = 1
      do {
        grew = 0
        for (pid in runs) {
          isNear = own == "" ? tty[pid] != "??" : session[pid] == own
          if (runId == "") isFirst = session[pid] == command && joined[command]
          else isFirst = pid == command || first[parent[pid]] || (marked[pid] && isNear)
          if (isFirst && !first[pid]) first[pid] = grew = 1
          if (job[pid] || !(isFirst || job[parent[pid]] || joined[session[pid]])) continue
          job[pid] = grew = 1
          if (own == "" || isNear || listed[session[pid]]++) continue
          joined[session[pid]] = 1
          allSessions = allSessions " " session[pid]
        }
      } while (grew)
      for (pid in runs) if (runs[pid] && job[pid]) {
        all = all " " pid
        if (first[pid] && (runId != "" || group[pid] != command)) firstPids = firstPids " " pid
      }
      print firstPids ":" all ":" allSessions
    }'
}
export LC_ALL=C PATH="$PATH:/usr/bin:/bin"`;

/** The environment of synod's own scripts. TMOUT, SHELLOPTS or an exported function would change what bash does. */
export function scriptEnvironment(): NodeJS.ProcessEnv {
  return { PATH: process.env["PATH"] };
}

/** Finds the first session on a terminal with `FIND_PROCESSES`. Returns null if that fails. */
export function findWithShell({ command, pids, ownGroup }: JobRoots, runId: string): number[] | null {
  const script = `runId=$1 session=$2 command=$3 pids=$4 ownGroup=$5 sessions= ${FIND_PROCESSES}; find_processes`;
  const args = [runId, String(ownStat()?.session ?? ""), String(command ?? ""), pids.join(" "), ownGroup.join(" ")];
  // Run the search script in its own session, so that it survives Ctrl-C.
  const options = { encoding: "utf8", detached: true, env: scriptEnvironment() } as const;
  const { status, stdout } = spawnSync("/bin/sh", ["-c", script, "sh", ...args], options);
  return status === 0 && stdout !== "" ? (stdout.split(":")[0]?.match(/\d+/g) ?? []).map(Number) : null;
}
