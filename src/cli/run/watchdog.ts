import { type ChildProcess, spawn } from "node:child_process";
import { signalGroup } from "./process-group.ts";

/**
 * Reads a timeout in seconds from each line, and kills the process group if it expires before the next line arrives.
 * Writes a line once the timer is running. On EOF, which means that synod has died, it asks the group to terminate
 * immediately.
 *
 * The trap makes a canceled timer wait for its `sleep` before it exits. Otherwise each renewal would orphan a process,
 * and as PID 1 of a container, synod would collect them as zombies.
 */
const SCRIPT = `
trap '' PIPE
timer=
while read -r seconds; do
  [ -z "$timer" ] || kill "$timer"
  (trap exit TERM; sleep "$seconds"; kill -s KILL -- "-$1") > /dev/null & timer=$!
  echo
done
kill -s TERM -- "-$1"
wait`;

/**
 * A small shell script that kills a process group in time even if synod cannot, because synod itself was stopped or
 * killed. Where there is no shell, the group has no such protection.
 */
export class Watchdog {
  readonly #shell: ChildProcess;
  /** Resolves once the timer of the first `extend` is running, or if there is no shell. */
  readonly ready: Promise<void>;

  constructor(group: number) {
    // It runs in its own group, so a signal to synod's group does not reach it.
    this.#shell = spawn("/bin/sh", ["-c", SCRIPT, "synod-watchdog", String(group)], {
      detached: true,
      stdio: ["pipe", "pipe", "ignore"],
    });
    this.ready = new Promise((resolve) => {
      this.#shell.stdout?.on("data", () => resolve());
      this.#shell.once("error", ({ message }) => {
        process.stderr.write(
          `synod: no watchdog: if this process is killed, its command keeps running without the lock. ${message}\n`,
        );
        resolve();
      });
    });
    this.#shell.stdin?.on("error", () => {});
  }

  /** Resets the timer, so that the group is killed `ms` milliseconds from now. */
  extend(ms: number): void {
    this.#shell.stdin?.write(`${(Math.max(0, ms) / 1000).toFixed(3)}\n`);
  }

  /** Call this only when the group has ended. */
  stop(): void {
    if (this.#shell.pid !== undefined) signalGroup(this.#shell.pid, "SIGKILL");
  }
}
