import { hostname } from "node:os";
import { SynodClient, type Tick } from "synod";

const PARTITIONS = ["a", "b", "c", "d", "e", "f"];
const REPORT_MS = 10_000;
const { RECEIVER } = process.env;
const replica = `${hostname()}-${process.pid}`;

const synod = new SynodClient();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void synod.close());

/** The work. It takes no signal, so a deploy never interrupts it. */
async function deliver(queue: string, job: string, token: number): Promise<void> {
  console.log(`${replica} delivers ${job}.`);
  if (RECEIVER === undefined) return;
  const response = await fetch(RECEIVER, { method: "POST", body: JSON.stringify({ replica, queue, job, token }) });
  if (!response.ok) throw new Error(`The receiver has refused ${job}: ${await response.text()}`);
}

/** A job that returns is done. To give up, it must throw, as the fenced write does after a loss. */
async function report({ client, at, token }: Tick): Promise<void> {
  await deliver("reports", `reports/${at.toISOString()}`, token);
  await client.put("last-report", at.toISOString());
}

/** Ticks at the same moments in all replicas, as a cron library would. */
function scheduleReport(afterMs: number): void {
  const atMs = afterMs - (afterMs % REPORT_MS) + REPORT_MS;
  setTimeout(
    () => {
      scheduleReport(atMs);
      synod
        .oncePerTick("report", report, { everyMs: REPORT_MS, at: new Date(atMs), catchUp: true })
        .catch(console.error);
    },
    Math.max(0, atMs - Date.now()),
  ).unref();
}

scheduleReport(Date.now());
await synod.sharePartitions("workers", PARTITIONS, async ({ partition, client, signal, token }) => {
  console.log(`${replica} owns partition ${partition}.`);
  for await (const { type, key } of client.watch(`jobs/${partition}/`, { current: true, signal })) {
    if (type === "delete") continue;
    await deliver(partition, key, token);
    // This write works while the replica drains. The cluster refuses it once another replica can own the partition.
    await client.delete(key);
  }
});
