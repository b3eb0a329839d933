import { type ChildProcess, spawn } from "node:child_process";
import { signalGroup } from "./process-group.ts";
import { FIND_PROCESSES, type Terminal } from "./terminal.ts";

/**
 * Reads a timeout in seconds and a process group from each line, and kills the group if the time expires before the
 * next line arrives. Writes a line once the timer is running. On EOF, which means that synod has died, it asks the
 * group to terminate immediately.
 *
 * synod can die after it has started the command, and before it has named the group. On Linux, the script then finds
 * the command by the lock's key in its environment. $1 is the random end of that key.
 *
 * On a terminal, a process can start another between the search and the signal, so the script kills several times. The
 * last line kills those that lost their parent through TERM, of which the timer knows nothing.
 *
 * The trap for TERM makes a canceled timer wait for its `sleep` before it exits. Otherwise each renewal would orphan a
 * process, and as PID 1 of a container, synod would collect them as zombies.
 */
const SCRIPT = `
trap '' PIPE USR1 USR2
id=$1 runId=$2 session=$3 timer= group= pids=
${FIND_PROCESSES}
signal() {
  if [ -n "$runId" ]; then
    for round in 1 2 3 4 5; do
      pids=$(find_processes)
      kill -s "$1" $pids
      [ "$1" = KILL ] && [ -n "$pids" ] || break
    done
    return
  fi
  for pid in \${group:-$(grep -l "SYNOD_LOCK_KEY=.*/$id" /proc/[0-9]*/environ | cut -d / -f 3)}; do
    kill -s "$1" -- "-$pid"
  done
}
while read -r seconds named; do
  group=$named
  [ -z "$timer" ] || kill "$timer"
  (trap exit TERM; sleep "$seconds"; signal KILL) > /dev/null & timer=$!
  echo
done
signal TERM
wait $timer
[ -z "$pids" ] || signal KILL
wait`;

/**
 * A small shell script that kills a process group in time even if synod cannot, because synod itself was stopped or
 * killed. Where there is no shell, the group has no such protection.
 */
export class Watchdog {
  readonly #shell: ChildProcess;
  /** Resolves once the timer of the first `extend` is running, or if there is no shell. */
  readonly ready: Promise<void>;

  #group = "";

  /** `lockKey` is the SYNOD_LOCK_KEY of the command, which starts once the watchdog is ready. */
  constructor(lockKey: string, terminal: Terminal | null = null) {
    const id = lockKey.slice(lockKey.lastIndexOf("/") + 1);
    // Start the watchdog in its own process group, so that a signal to synod's group does not reach it.
    this.#shell = spawn(
      "/bin/sh",
      ["-c", SCRIPT, "synod-watchdog", id, terminal?.runId ?? "", terminal?.session ?? ""],
      {
        detached: true,
        stdio: ["pipe", "pipe", "ignore"],
      },
    );
    this.ready = new Promise((resolve) => {
      this.#shell.stdout?.on("data", () => resolve());
      this.#shell.once("exit", () => resolve());
      this.#shell.once("error", ({ message }) => {
        process.stderr.write(
          `synod: no watchdog: if this process is killed, its command keeps running without the lock. ${message}\n`,
        );
        resolve();
      });
    });
    this.#shell.stdin?.on("error", () => {});
  }

  /** Names the process group. It takes effect with the next `extend`. */
  guard(group: number): void {
    this.#group = String(group);
  }

  /** Resets the timer, so that the group is killed `ms` milliseconds from now. */
  extend(ms: number): void {
    this.#shell.stdin?.write(`${(Math.max(0, ms) / 1000).toFixed(3)} ${this.#group}\n`);
  }

  /** Call this only when the group has ended. */
  stop(): void {
    if (this.#shell.pid !== undefined) signalGroup(this.#shell.pid, "SIGKILL");
  }
}
