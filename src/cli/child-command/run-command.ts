import { ProcessGroup } from "./process-group.ts";
import { findTerminal } from "./terminal.ts";

/** How long processes that the command left behind may take to exit, in milliseconds. */
export const LEFT_BEHIND_MS = 5_000;

/**
 * Runs a command, and resolves with its exit code once all its processes have exited. Signals are forwarded to the
 * command. If `failure` rejects first, terminates the command and rejects too.
 */
export async function runCommand(command: readonly string[], failure: Promise<never>): Promise<number> {
  const group = new ProcessGroup(command, {}, findTerminal());
  const forget = group.forwardSignals();
  try {
    return await Promise.race([group.exitCode, failure]);
  } finally {
    await group.end(LEFT_BEHIND_MS);
    forget();
  }
}
