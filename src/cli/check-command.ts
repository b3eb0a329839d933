import { randomUUID } from "node:crypto";
import { Command } from "commander";
import { SynodClient } from "../client/client.ts";
import { SynodError } from "../errors/synod-error.ts";
import { chooseEndpoint } from "./endpoint.ts";
import { type EndpointFlags, withEndpoint } from "./options.ts";
import { parseSeconds, toMs } from "./values.ts";

interface CheckFlags extends EndpointFlags {
  readonly wait: number;
}

export function checkCommand(): Command {
  return withEndpoint(new Command("check"))
    .description("write, read and delete a test key")
    .option("--wait <seconds>", "how long to wait for the cluster to serve", parseSeconds, 30)
    .action(check);
}

async function check({ endpoint, wait }: CheckFlags): Promise<void> {
  const client = new SynodClient({ endpoints: [await chooseEndpoint(endpoint)], session: true });
  const key = `synod/check/${randomUUID()}`;
  try {
    // The client retries until the call times out, so a long timeout on the first write waits for a cluster that is
    // starting.
    const { revision } = await timed("wrote", key, () =>
      client.put(key, key, { prevRevision: 0, timeoutMs: toMs(wait) }),
    );
    const record = await timed("read", key, () => client.get(key));
    if (record?.modRevision !== revision || Buffer.from(record.value).toString() !== key) {
      throw new SynodError(
        "SYNOD_ERR_INTERNAL",
        `Stale read: ${key} was written at revision ${revision}, but a later read did not return that write.`,
      );
    }
    await timed("deleted", key, () => client.delete(key, { prevRevision: revision }));
  } finally {
    await client.close();
  }
}

async function timed<T>(done: string, key: string, call: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  const result = await call();
  process.stdout.write(`${done} ${key} in ${(performance.now() - startMs).toFixed(1)} ms\n`);
  return result;
}
