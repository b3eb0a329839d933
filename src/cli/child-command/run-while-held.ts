import type { Lock } from "../../client/coordination/held-lock.ts";
import { untilAborted } from "../../base/time/abort-signals.ts";
import { ProcessGroup } from "./process-group.ts";
import { LEFT_BEHIND_MS } from "./run-command.ts";
import { exitCodeOf, onStopSignal, type StopSignal } from "./signals.ts";
import { findTerminal } from "./terminal.ts";
import { Watchdog } from "./watchdog.ts";

/**
 * After each renewal, the watchdog is set to kill the child command once this fraction of the lock's remaining time has
 * passed. That is about halfway between `KeptLease` reporting the loss and another process being able to take the
 * lock.
 */
const KILL_AFTER = 0.925;
const END_WITHIN = 1 / 2;

export type HeldLock = Pick<Lock, "key" | "token" | "graceMs" | "lost" | "confirm" | "onRenewed">;

/** The exit code of the command, or null if the lock was lost. */
export type Outcome = number | null;

/**
 * Runs a command while the lock is held. Resolves once all its processes have exited; the caller must still release the
 * lock.
 *
 * If the lock is lost, the processes get SIGTERM, and SIGKILL before anybody else can take the lock. Signals are
 * forwarded to the command.
 */
export async function runWhileHeld(lock: HeldLock, command: readonly string[]): Promise<Outcome> {
  const terminal = findTerminal();
  const watchdog = new Watchdog(lock.key, terminal);
  const extend = (): void => watchdog.extend(KILL_AFTER * lock.graceMs);
  const signals: StopSignal[] = [];
  const cleanUp = [lock.onRenewed(extend), onStopSignal((signal) => signals.push(signal)), () => watchdog.stop()];
  try {
    extend();
    // Wait for the watchdog, which kills the command before the lock expires even if synod hangs or dies.
    await watchdog.ready;
    // Check that the lock is still held, because this process may have been suspended since it took the lock.
    const isHeld = await isConfirmed(lock);
    if (signals[0] !== undefined) return exitCodeOf(signals[0]);
    if (!isHeld) return null;
    const variables = { SYNOD_LOCK_KEY: lock.key, SYNOD_FENCING_TOKEN: String(lock.token) };
    const group = new ProcessGroup(command, variables, terminal);
    if (group.id === undefined) return await group.exitCode;
    watchdog.guard(group.id);
    extend();
    cleanUp.push(group.forwardSignals());
    return await Promise.race([exited(lock, group), lost(lock, group)]);
  } finally {
    for (const step of cleanUp) step();
  }
}

async function exited(lock: HeldLock, group: ProcessGroup): Promise<Outcome> {
  const code = await group.exitCode;
  // Use the exit code only if the lock is still held. If synod was suspended, the watchdog may have killed the command.
  const outcome = (await isConfirmed(lock)) ? code : null;
  await group.end(LEFT_BEHIND_MS);
  return outcome;
}

function isConfirmed(lock: HeldLock): Promise<boolean> {
  return lock.confirm().then(
    () => true,
    () => false,
  );
}

async function lost(lock: HeldLock, group: ProcessGroup): Promise<Outcome> {
  await untilAborted(lock.lost);
  await group.end(END_WITHIN * lock.graceMs);
  return null;
}
