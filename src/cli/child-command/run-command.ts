import { CommandThread } from "./command-thread.ts";
import { endJob } from "./job-end.ts";
import { Job } from "./job.ts";
import { terminalRunId } from "./terminal.ts";

/**
 * Runs a command, and resolves with its exit code once its whole job has ended. Signals are forwarded to the command.
 * If `failure` rejects first, ends the job and rejects too. If `stop` is aborted before the start, throws its reason.
 */
export async function runCommand(
  command: readonly string[],
  failure: Promise<never>,
  stop: AbortSignal,
): Promise<number> {
  const thread = new CommandThread();
  await Promise.race([thread.ready.then(() => stop.throwIfAborted()), failure]).catch((error: unknown) => {
    thread.close();
    throw error;
  });
  const job = new Job(command, terminalRunId(), {}, undefined, thread);
  const forget = job.forwardSignals();
  try {
    return await Promise.race([job.exitCode, failure]);
  } finally {
    await endJob(job);
    forget();
  }
}
