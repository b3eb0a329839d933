import { closeSync, constants, openSync } from "node:fs";
import { isatty } from "node:tty";

/** The signals that `ignoreHangupUnderNohup` has ignored. No other listener may act on them. */
export const ignoredSignals = new Set<NodeJS.Signals>();

/**
 * Ignores SIGHUP if the process has a controlling terminal, but none of its standard streams is a terminal. That is how
 * `nohup` starts a program. `nohup` ignores SIGHUP too, but Node.js resets that at its start.
 */
export function ignoreHangupUnderNohup(): void {
  if ([0, 1, 2].some((fd) => isatty(fd)) || !hasControllingTerminal()) return;
  ignoredSignals.add("SIGHUP");
  process.on("SIGHUP", () => {});
}

export function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
