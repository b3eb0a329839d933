import { setTimeout as pause } from "node:timers/promises";
import cron from "node-cron";
import { SynodClient, type Tick } from "synod";

const synod = new SynodClient();

async function report({ client, signal, at, attempt }: Tick): Promise<void> {
  console.log(`Begins the report of ${at.toISOString()}, attempt ${attempt}.`);
  // A job that returns is done. To give up, it must throw, as this pause does when the signal is aborted.
  await pause(2_000, null, { signal });
  await client.put("report/latest", at.toISOString());
  console.log("Done.");
}

cron.schedule("*/3 * * * * *", ({ date }) =>
  synod.oncePerTick("report", report, { everyMs: 3_000, at: date, ttlMs: 3_000 }),
);
