import { endJob } from "./job-end.ts";
import { Job } from "./job.ts";
import { terminalRunId } from "./terminal.ts";

/**
 * Runs a command, and resolves with its exit code once its whole job has ended. Signals are forwarded to the command.
 * If `failure` rejects first, ends the job and rejects too.
 */
export async function runCommand(command: readonly string[], failure: Promise<never>): Promise<number> {
  const job = new Job(command, terminalRunId());
  const forget = job.forwardSignals();
  try {
    return await Promise.race([job.exitCode, failure]);
  } finally {
    await endJob(job);
    forget();
  }
}
