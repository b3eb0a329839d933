import { hostname } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { SynodClient } from "synod";

const name = `${hostname()}-${process.pid}`;
const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());

// In a session, a write is neither lost nor duplicated when a member of the cluster fails.
await using client = new SynodClient({ session: true });
try {
  for (;;) {
    await using leadership = await client.elect("billing", { value: name, signal: stop.signal });
    console.log(`${name} leads with the token ${leadership.token}.`);
    while (leadership.held) {
      // The work. The guard stops this write if somebody else leads by the time it arrives.
      await client.put("billing.last-run", new Date().toISOString(), { guard: leadership.guard });
      await pause(1_000, null, { signal: stop.signal });
    }
  }
} catch (error) {
  if (!stop.signal.aborted) throw error;
}
