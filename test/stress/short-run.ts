import { join } from "node:path";
import { CommandError, run } from "../harness/kubernetes/run-command.ts";
import { SEED } from "../harness/seed.ts";
import { ROOT } from "../harness/paths.ts";

/** A run that takes this long hangs. */
export const HANGS_MS = 10 * 60_000;
/** A busy machine can stall a member for seconds, and that must not fail a test. */
const TTL_MS = 30_000;

/** Runs `npm run check stress` for two minutes, and prints its output. Rejects with the harm that it has found. */
export async function shortRun(options: readonly string[] = [], env: Record<string, string> = {}): Promise<void> {
  const command = [join(ROOT, "test/stress/main.ts"), "--seed", String(SEED), "--ttl-ms", String(TTL_MS), ...options];
  try {
    process.stdout.write(await run(process.execPath, command, { env, timeoutMs: HANGS_MS }));
  } catch (error) {
    if (!(error instanceof CommandError) || !error.stdout.includes("FAILED")) throw error;
    process.stdout.write(error.stdout);
    // CI's summary keeps only the start of a message.
    throw new Error(error.stdout.slice(error.stdout.indexOf("FAILED")), { cause: error });
  }
}
