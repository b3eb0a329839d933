import { constants } from "node:os";

/** Signals by which people, shells and Kubernetes end a process. */
const STOP_SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"] as const;

export type StopSignal = (typeof STOP_SIGNALS)[number];

/** Calls `listener` for each such signal, which then does not end this process. Returns a function that stops this. */
export function onStopSignal(listener: (signal: StopSignal) => void): () => void {
  for (const signal of STOP_SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of STOP_SIGNALS) process.off(signal, listener);
  };
}

/**
 * Lets signals end this process if it is process 1 of a container. Linux ignores them there unless there is a handler,
 * so Ctrl-C would do nothing, and Kubernetes would wait for 30 s before it kills the container.
 */
export function endOnSignalsAsProcess1(): void {
  if (process.pid !== 1) return;
  for (const signal of STOP_SIGNALS)
    process.on(signal, () => {
      const isOnlyListener = process.listenerCount(signal) === 1;
      if (isOnlyListener) process.exit(exitCodeOf(signal));
    });
}

/** The exit code by which shells report that a signal ended a command. */
export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
