import { spawn } from "node:child_process";
import type { Duplex } from "node:stream";
import { printNotice } from "../output.ts";
import { FIND_PROCESSES, type JobRoots, scriptEnvironment } from "./job-processes.ts";
import { ownStat } from "./process-stat.ts";
import { signalProcess } from "./signals.ts";

/**
 * Turns synod's lines into events for `signal_job`. `job:COMMAND:PIDS:SESSIONS:OWN_GROUP` names the job.
 * `timer:SECONDS` sets the time at which the job is killed, and is answered once that timer is running. EOF means that
 * synod has died.
 *
 * A search can be slow or hang. So a timer stops the command's group and descendants by itself, without `grep` and
 * `awk`. It kills them only after 5 s, because the search needs them to find their sessions. A search that still runs a
 * minute later is given up. If synod dies before its first timer, it has started no command, and the script ends.
 *
 * ALRM cancels a timer. The trap makes a canceled timer wait for its `sleep`. Otherwise each renewal would orphan a
 * process, which PID 1 of a container may never reap.
 */
const RUN_TIMERS = `
signal_tree() {
  for file in /proc/$2/task/*/children; do
    children=; read -r children < "$file"; for child in $children; do signal_tree "$1" "$child"; done
  done
  kill -s "$1" "$2"
}
signal_command() { [ "$runId" ] || signal_group STOP && [ "$session" ] && signal_tree $1 "$command"; signal_group $1; }
run_timers() {
  while IFS=: read -r event value rest; do
    if [ "$event" = job ]; then command=$value; echo "job:$value:$rest"; continue; fi
    [ -z "$timer" ] || kill -s ALRM "$timer"
    (trap exit ALRM; sleep "$value"; trap '' ALRM; echo kill; signal_command STOP; sleep 5; signal_command KILL) &
    timer=$!; echo >&3
  done
  echo terminate
  while sleep 1; do echo search; done &
  [ -z "$timer" ] || { wait $timer; sleep 60; }; kill -s KILL 0
}`;

/**
 * Takes the steps 3 and 4 of `job-end.ts`. After synod's death it searches each second, to forget empty sessions, and
 * to end the watchdog once the job has ended. SIGTERM waits half a second for the search, with the group stopped.
 * SIGKILL takes several rounds, because a process can start another between a search and the signal.
 *
 * synod can die after it has started the command, and before it has named the job. On Linux, `find_command` then finds
 * it by the lock's key in its environment. $id is the random part of that key. The command's descendants have that key
 * too, so $command then lists them all, and each is signaled as a process group. `forget_groups` drops the empty
 * groups, because the system may give their ids to other programs.
 */
const SIGNAL_JOB = `
find_command() {
  [ -z "$isNamed$isFound$runId" ] || return
  command=$(echo $(grep -l "SYNOD_LOCK_KEY=.*/$id" /proc/[0-9]*/environ | cut -d / -f 3))
  sessions=$command isFound=$command
}
forget_groups() {
  [ -z "$isFound" ] || command=$(echo $(for group in $command; do kill -0 "-$group" && echo $group; done))
}
search() {
  find_command
  found=$(find_processes) && [ -n "$found" ] || return
  pids=\${found%%:*} sessions=\${found##*:} all=\${found#*:}; all=\${all%:*}
}
terminate_group() { signal_group TERM; signal_group CONT; }
signal_job() {
  while IFS=: read -r event value newPids newSessions rest; do
    case $event in
      job) isNamed=yes command=$value pids=$newPids sessions=$newSessions ownGroup=$rest ;;
      terminate)
        find_command
        signal_group STOP
        (sleep 0.5; terminate_group) & fallback=$!
        search && kill -s TERM $pids
        kill -s KILL $fallback && terminate_group ;;
      kill)
        for signal in STOP KILL KILL KILL KILL; do search; [ -n "$all" ] || break; kill -s $signal $all; done
        signal_command KILL ;;
      search) forget_groups; before=$all; search && [ -z "$before$all" ] && ! signal_group 0 && kill -s KILL 0 ;;
    esac
  done
}`;

/**
 * The script talks to synod on descriptor 3. It works in the background, so that it is no part of an outer job.
 * `signal_group` has no `--`, because BusyBox's `kill` fails with it.
 */
const SCRIPT = `
trap '' HUP INT QUIT TERM PIPE USR1 USR2
id=$1 runId=$2 session=$3 timer= isNamed= isFound= command= pids= sessions= ownGroup= all=
${FIND_PROCESSES}
signal_group() { [ -z "$runId" ] && [ -n "$command" ] && for group in $command; do kill "-$1" "-$group"; done; }
${RUN_TIMERS}
${SIGNAL_JOB}
run_timers <&3 | signal_job &`;

/**
 * A shell script that ends a job in time even if synod cannot, because synod itself was stopped or killed. Where there
 * is no shell, the job has no such protection.
 */
export class Watchdog {
  readonly #group: number | undefined;
  readonly #socket: Duplex | undefined;
  /** Resolves once the timer of the first `extend` is running, or if there is no shell. */
  readonly ready: Promise<void>;
  #isGuarding = false;
  #firesAtMs = Infinity;

  /** `lockKey` is the SYNOD_LOCK_KEY of the command, which starts once the watchdog is ready. */
  constructor(lockKey: string, runId: string | null = null) {
    // The watchdog's command line avoids the word "synod", so that it survives `pkill -9 -f synod`.
    const id = lockKey.slice(lockKey.lastIndexOf("/") + 1).replace("~synod", "~");
    const args = [id, runId ?? "", String(ownStat()?.session ?? "")];
    // Start the watchdog in its own process group, so that a signal to synod's group does not reach it.
    const shell = spawn("/bin/sh", ["-c", SCRIPT, "job-watchdog", ...args], {
      detached: true,
      env: scriptEnvironment(),
      stdio: ["ignore", "ignore", "ignore", "pipe"],
    });
    this.#group = shell.pid;
    this.#socket = shell.stdio?.[3] as Duplex | undefined;
    this.ready = new Promise((resolve) => {
      for (const event of ["data", "error", "close"]) this.#socket?.on(event, () => resolve());
      shell.once("error", ({ message }) => {
        printNotice(
          `synod: no watchdog: if this process is killed, its command keeps running without the lock. ${message}\n`,
        );
        resolve();
      });
    });
  }

  /** Whether a timer has expired, so that the job may have been killed. A late renewal can still save the lock. */
  get hasFired(): boolean {
    return this.#isGuarding && performance.now() >= this.#firesAtMs;
  }

  /** Names the job. Call `extend` after the first time, because a running timer does not learn of the group. */
  guard({ command, pids, sessions, ownGroup }: JobRoots): void {
    this.#socket?.write(`job:${command ?? ""}:${pids.join(" ")}:${sessions.join(" ")}:${ownGroup.join(" ")}\n`);
    this.#isGuarding = true;
  }

  /** Resets the timer, so that the job is killed `ms` milliseconds from now. */
  extend(ms: number): void {
    if (!this.hasFired) this.#firesAtMs = performance.now() + ms;
    this.#socket?.write(`timer:${(Math.max(0, ms) / 1000).toFixed(3)}\n`);
  }

  /** Call this only when the job has ended. */
  stop(): void {
    if (this.#group !== undefined && this.#socket?.closed === false) signalProcess(-this.#group, "SIGKILL");
  }
}
