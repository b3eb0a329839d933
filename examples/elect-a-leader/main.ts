import { hostname } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { SynodClient } from "synod";

const synod = new SynodClient();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void synod.close());

await synod.whileLeading("billing", async ({ client, signal, token }) => {
  console.log(`${hostname()}-${process.pid} leads with the token ${token}.`);
  for (;;) {
    // The work. The cluster refuses this write if somebody else leads by the time it arrives.
    await client.put("billing/last-run", new Date().toISOString());
    await pause(1_000, null, { signal });
  }
});
