// How a job ends: the four steps in README.md. `watchdog.ts` takes the last two if synod cannot.
import { setImmediate, setTimeout } from "node:timers/promises";
import { systemClock } from "../../base/system/system-clock.ts";
import { printable } from "../../base/text/printable.ts";
import { pause } from "../../base/time/clock.ts";
import type { Lock } from "../../client/coordination/held-lock.ts";
import { printNotice } from "../output.ts";
import type { Job } from "./job.ts";
import { ownStat } from "./process-stat.ts";

/** The limit of the wait after a success, so that a forgotten helper such as `tail -f &` cannot block later runs. */
const WAIT_MS = 5 * 60_000;
const NOTICE_AFTER_MS = 5_000;
const LAST_LINES_MS = 1_000;
/** The time between SIGTERM and SIGKILL. After a loss, it is a fraction of the time until a rival can get the lock. */
const TERMINATE_MS = 5_000;
const TERMINATE_AFTER_LOSS = 1 / 2;
/** The pauses between two searches: during the long wait after a success, and during the other steps. */
const SLOW_POLL_MS = 250;
const POLL_MS = 50;
const MAX_NAMES = 10;

const NEVER = new AbortController().signal;

/** Step 1: waits for the job to end by itself. Resolves with false if the time limit or `interrupted` came first. */
export async function waitForJob(job: Job, interrupted: AbortSignal): Promise<boolean> {
  if (await endsWithin(job, NOTICE_AFTER_MS, interrupted, SLOW_POLL_MS)) return true;
  if (!interrupted.aborted)
    printNotice(
      `synod: the command has succeeded. The lock is held until the rest of its job has ended: ${namesOf(job)}.\n` +
        "synod: to keep the success, end those processes, not synod. After five minutes synod ends them, and fails.\n" +
        `synod: the script can \`wait\` for a helper, end it, or start it with \`${detacher()} helper >/dev/null 2>&1\`.\n`,
    );
  return await endsWithin(job, WAIT_MS - NOTICE_AFTER_MS, interrupted, SLOW_POLL_MS);
}

/** A command that starts a daemon. A system without /proc, such as macOS, has no `setsid` program, but has Perl. */
function detacher(): string {
  return ownStat() === null ? "perl -MPOSIX -e 'fork and exit; setsid; exec @ARGV'" : "setsid -f";
}

/** Steps 2 to 4: ends the job, and hurries if the lock is lost. Resolves once all its processes have exited. */
export async function endJob(job: Job, lock: Pick<Lock, "lost" | "graceMs"> = { lost: NEVER, graceMs: 0 }) {
  if (job.hasExited && !lock.lost.aborted) {
    if (await endsWithin(job, LAST_LINES_MS, lock.lost)) return;
    printNotice(`synod: the command has exited, so synod ends the rest of its job: ${namesOf(job)}.\n`);
  }
  if (!lock.lost.aborted || lock.graceMs > 0) job.terminate();
  if (await endsWithin(job, TERMINATE_MS, lock.lost)) return;
  if (lock.lost.aborted && (await endsWithin(job, TERMINATE_AFTER_LOSS * lock.graceMs, NEVER))) return;
  job.signalAll("SIGSTOP");
  while (job.signalAll("SIGKILL")) await setTimeout(POLL_MS);
}

/** Whether all processes of the job exit within `limitMs`, and before `interrupted` is aborted. */
async function endsWithin(job: Job, limitMs: number, interrupted: AbortSignal, pollMs = POLL_MS): Promise<boolean> {
  const untilMs = performance.now() + limitMs;
  while (!interrupted.aborted && performance.now() < untilMs) {
    // Handle a signal that has arrived during the search. If it went to the whole service, it has also ended the job.
    if (job.search().all.length === 0) return await setImmediate().then(() => !interrupted.aborted);
    await pause(systemClock, Math.min(pollMs, Math.max(0, untilMs - performance.now())), interrupted);
  }
  return false;
}

/** The processes that the last search found, such as `gzip (4711), tail (4712)`. */
function namesOf({ processes }: Job): string {
  const names = processes.slice(0, MAX_NAMES).map(({ name, pid }) => `${printable(name)} (${Math.abs(pid)})`);
  return names.join(", ") + (processes.length > MAX_NAMES ? ` and ${processes.length - MAX_NAMES} more` : "");
}
