import { closeSync, constants, openSync } from "node:fs";
import { isatty } from "node:tty";

const ignore = (): void => {};

/**
 * Ignores SIGHUP if the process has a controlling terminal, but none of its standard streams is a terminal. That is how
 * `nohup` starts a program. `nohup` ignores SIGHUP too, but Node.js resets that at its start.
 */
export function ignoreHangupUnderNohup(): void {
  if (![0, 1, 2].some((fd) => isatty(fd)) && hasControllingTerminal()) process.on("SIGHUP", ignore);
}

/** Whether `ignoreHangupUnderNohup` has ignored this signal, so that no other listener may act on it. */
export function isIgnored(signal: NodeJS.Signals): boolean {
  return process.listeners(signal).includes(ignore);
}

export function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
