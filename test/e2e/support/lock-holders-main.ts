// Clients of one address that each write under a lock. They run in a pod, and are spread evenly over three members.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { SynodClient } from "synod";
import { CONTROL_PORT, type LoadSettings } from "../../harness/kubernetes/load/settings.ts";

/** The record of one client. */
export interface Holder {
  /** The member that it reached first. */
  readonly member: string;
  lastWriteMs: number;
  longestPauseMs: number;
  /** The error that ended its work under the lock. */
  error: string | null;
}

const { endpoints, prefix, workers, restMs } = JSON.parse(process.env["LOAD"] ?? "") as LoadSettings;
const holders: Holder[] = [];

/** Dials until the address leads to the member with this ordinal. */
async function connectTo(ordinal: number): Promise<{ client: SynodClient; member: string }> {
  for (;;) {
    const client = new SynodClient({ endpoints });
    const { name: member } = await client.status();
    if (member.endsWith(`-${ordinal}`)) return { client, member };
    await client.close();
  }
}

for (let index = 0; index < workers; index++) {
  const { client, member } = await connectTo(index % 3);
  const holder: Holder = { member, lastWriteMs: Date.now(), longestPauseMs: 0, error: null };
  holders.push(holder);
  client
    .withLock(`${prefix}lock-${index}`, async ({ client: fenced }) => {
      for (; ; await sleep(restMs)) {
        await fenced.put(`${prefix}${index}`, "");
        holder.longestPauseMs = Math.max(holder.longestPauseMs, Date.now() - holder.lastWriteMs);
        holder.lastWriteMs = Date.now();
      }
    })
    .catch((error: unknown) => (holder.error = String(error)));
}

createServer((_request, response) => response.end(JSON.stringify(holders))).listen(CONTROL_PORT);
