import { convertProcessSignalToExitCode } from "node:util";
import type { Lock } from "../../client/coordination/held-lock.ts";
import { EitherSignal, untilAborted } from "../../base/time/abort-signals.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { pause } from "../../base/time/clock.ts";
import { printNotice } from "../output.ts";
import { CommandThread } from "./command-thread.ts";
import { endJob, waitForJob } from "./job-end.ts";
import { Job } from "./job.ts";
import { onStopSignal } from "./signals.ts";
import { terminalRunId } from "./terminal.ts";
import { Watchdog } from "./watchdog.ts";

/**
 * After each renewal, the watchdog is set to kill the job once this fraction of the lock's remaining time has passed.
 * That is about halfway between `KeptLease` reporting the loss and another process being able to take the lock.
 */
const KILL_AFTER = 0.925;

/** The exit code if the job outlasts the wait after its command's success. `timeout` has the same for its limit. */
const CUT_OFF = 124;

/** How long after the command's exit a stop signal still counts: pm2 signals the command first, and then synod. */
const LATE_SIGNAL_MS = 250;

export type HeldLock = Pick<Lock, "key" | "token" | "graceMs" | "lost" | "confirm" | "onRenewed">;

/** The exit code for synod, or null if the lock was lost. */
export type Outcome = number | null;

/** The conditions of a success, besides the command's exit code 0. */
interface SuccessRules {
  /** The rest of the job ends by itself. synod waits for that. */
  readonly waitsForJob?: boolean;
  /**
   * No stop signal came before the command's exit, or just after it. Many scripts exit with 0 from their `trap`, with
   * the work undone.
   */
  readonly failsIfStopped?: boolean;
}

/**
 * Runs a command while the lock is held. Resolves once its whole job has ended; the caller must still release the lock.
 *
 * If the lock is lost, the job is ended before anybody else can take the lock. Signals are forwarded to the command.
 */
export async function runWhileHeld(
  lock: HeldLock,
  command: readonly string[],
  { waitsForJob = false, failsIfStopped = false }: SuccessRules = {},
): Promise<Outcome> {
  const runId = terminalRunId();
  const thread = new CommandThread();
  const watchdog = new Watchdog(lock.key, runId);
  const extend = (): void => watchdog.extend(KILL_AFTER * lock.graceMs);
  const stop = new AbortController();
  using interrupted = new EitherSignal(stop.signal, lock.lost);
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => thread.close());
  cleanUp.defer(() => watchdog.stop());
  cleanUp.defer(lock.onRenewed(extend));
  cleanUp.defer(onStopSignal((signal) => stop.abort(signal)));
  extend();
  // Wait for the watchdog, which kills the job before the lock expires even if synod hangs or dies.
  await Promise.all([watchdog.ready, thread.ready]);
  // Check that the lock is still held, because this process may have been suspended since it took the lock.
  const isHeld = await isConfirmed(lock);
  if (stop.signal.aborted) return convertProcessSignalToExitCode(stop.signal.reason);
  if (!isHeld) return null;
  const variables = { SYNOD_LOCK_KEY: lock.key, SYNOD_FENCING_TOKEN: String(lock.token) };
  const job = new Job(command, runId, variables, (roots) => watchdog.guard(roots), thread);
  extend();
  cleanUp.defer(job.forwardSignals());
  let outcome = await Promise.race([job.exitCode, untilAborted(lock.lost).then(() => null)]);
  if (failsIfStopped && outcome === 0) await pause(systemClock, LATE_SIGNAL_MS, interrupted.signal);
  if (failsIfStopped && outcome === 0 && stop.signal.aborted) {
    printNotice(
      `synod: the command exited with 0, but synod got ${stop.signal.reason}. That is no success, so it may run again.\n`,
    );
    outcome = convertProcessSignalToExitCode(stop.signal.reason);
  }
  if (waitsForJob && outcome === 0 && !stop.signal.aborted) {
    const hasEnded = await waitForJob(job, interrupted.signal);
    if (!hasEnded) outcome = stop.signal.aborted ? convertProcessSignalToExitCode(stop.signal.reason) : CUT_OFF;
    if (watchdog.hasFired) outcome = null;
  }
  // Use the exit code only if the lock is still held. If synod was suspended, the watchdog may have killed the job.
  if (!(await isConfirmed(lock))) outcome = null;
  await endJob(job, lock);
  return outcome;
}

function isConfirmed(lock: HeldLock): Promise<boolean> {
  return lock.confirm().then(
    () => true,
    () => false,
  );
}
