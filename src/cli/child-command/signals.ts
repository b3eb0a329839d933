import { convertProcessSignalToExitCode } from "node:util";
import { hasControllingTerminal, ignoredSignals } from "../../base/system/nohup.ts";

/** The signals that users, shells and Kubernetes send to stop a process. */
const STOP_SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"] as const;

/** The signals whose meaning each program defines for itself, such as "reopen the log". */
export const USER_SIGNALS = ["SIGUSR1", "SIGUSR2"] as const;

export type StopSignal = (typeof STOP_SIGNALS)[number];

/** The signals that `treatHangupAsReload` has taken out of the stop signals. */
export const reloadSignals: StopSignal[] = [];

/**
 * Makes SIGHUP a reload of `command`, as for nginx. It stays a stop signal if there is no command, or if this process
 * has a terminal, whose closing sends that signal too. Call this before `onStopSignal`.
 */
export function treatHangupAsReload(command: readonly string[]): void {
  if (command.length === 0 || hasControllingTerminal()) return;
  reloadSignals.push("SIGHUP");
  onSignals(reloadSignals, () => {});
}

/**
 * Calls `listener` on each stop signal, instead of letting the signal terminate this process. Returns a function that
 * removes the listener.
 */
export function onStopSignal(listener: (signal: StopSignal) => void): () => void {
  const signals = STOP_SIGNALS.filter((signal) => !reloadSignals.includes(signal));
  return onSignals(signals, listener);
}

/** Ignores SIGUSR1, on which Node.js would open a debugger to all local users, and SIGUSR2, on which it would exit. */
export function ignoreUserSignals(): void {
  onSignals(USER_SIGNALS, () => {});
}

/** Like `onStopSignal`, for the given signals. */
export function onSignals<S extends NodeJS.Signals>(signals: readonly S[], listener: (signal: S) => void): () => void {
  for (const signal of signals) if (!ignoredSignals.has(signal)) process.on(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}

/**
 * Lets signals terminate this process when it runs as PID 1 in a container. Linux ignores signals sent to PID 1 unless
 * there is a handler, so Ctrl-C would do nothing, and Kubernetes would wait for 30 s before it kills the container.
 */
export function endOnSignalsAsProcess1(): void {
  if (process.pid !== 1) return;
  for (const signal of STOP_SIGNALS)
    process.on(signal, () => {
      const isOnlyListener = process.listenerCount(signal) === 1;
      if (isOnlyListener) process.exit(convertProcessSignalToExitCode(signal));
    });
}

/** Sends a signal to a process, or to a process group if `pid` is negative. Signal 0 only checks the permission. */
export function signalProcess(pid: number, signal: NodeJS.Signals | 0): "sent" | "denied" | "gone" {
  try {
    process.kill(pid, signal);
    return "sent";
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM" ? "denied" : "gone";
  }
}
