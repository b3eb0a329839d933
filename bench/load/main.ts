import { CALLERS } from "./callers.ts";
import { inTurn, withClients } from "./clients.ts";
import { fill } from "./fill.ts";
import type { Job, RecordedWritesResult, LoadJob, LoadResult, WatchResult } from "./job.ts";
import { RecordedWrites } from "./recorded-writes.ts";
import { runLockLoad } from "./lock-load.ts";
import { runCallers } from "./run.ts";
import { runWatchLoad } from "./watch-load.ts";

/*
 * The load generator process. It receives one job at a time from its parent, and replies with the result or an error.
 */

/** The connections of loads that do not say how many they want. */
const CONNECTIONS = 10;

const recordedWrites = new RecordedWrites();

process.on("message", (job: Job) => {
  void run(job).then(
    (result) => process.send?.({ result }),
    (error: unknown) => process.send?.({ error: error instanceof Error ? error.message : String(error) }),
  );
});

async function run(job: Job): Promise<LoadResult | RecordedWritesResult | WatchResult | number> {
  switch (job.type) {
    case "recordedWrites":
      return recordedWrites.result();
    case "load":
      return await runLoad(job);
    case "lock":
      return await withClients(job, job.contenders, (clients) => runLockLoad(clients, job));
    case "watch":
      return await withClients(job, CONNECTIONS, (clients) => runWatchLoad(clients, job));
    case "fill":
      await withClients(job, CONNECTIONS, (clients) => fill(clients, job.keys));
      return job.keys;
  }
}

function runLoad(job: LoadJob): Promise<LoadResult> {
  return withClients(job, job.connections, async (clients) => {
    const callers = Array.from({ length: job.clients }, async (_, index) =>
      CALLERS[job.op](inTurn(clients, index), index, recordedWrites),
    );
    return runCallers(await Promise.all(callers), job);
  });
}
