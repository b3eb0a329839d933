// A client that outlives its cluster. It runs in a pod, and notes each of its writes.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { SynodClient } from "synod";
import { CONTROL_PORT, type LoadSettings } from "../../harness/kubernetes/load/settings.ts";

/** A write of a new key. Without a revision, it was not acknowledged. */
export interface Write {
  readonly key: string;
  /** The fencing token of the lock that the writer held. It is also the key's value. */
  readonly token: number;
  revision?: number;
  atMs: number;
}

const WRITES_PER_LOCK = 10;
const { endpoints, prefix, restMs } = JSON.parse(process.env["LOAD"] ?? "") as LoadSettings;
const client = new SynodClient({ endpoints, timeoutMs: 3_000 });
const writes: Write[] = [];

async function entries(): Promise<object[]> {
  const all = [];
  for await (const { key, value, modRevision: revision } of client.list(prefix))
    all.push({ key, token: Number(value), revision });
  return all;
}

createServer({ keepAliveTimeout: 0 }, ({ url }, response) => {
  Promise.resolve(url === "/entries" ? entries() : url === "/writes" ? writes : []).then(
    (result) => response.end(JSON.stringify(result)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(CONTROL_PORT);

async function writeSome({ token }: { readonly token: number }): Promise<void> {
  for (let count = 0; count < WRITES_PER_LOCK; count++) {
    const write: Write = { key: `${prefix}${writes.length}`, token, atMs: Date.now() };
    writes.push(write);
    write.revision = (await client.put(write.key, String(token))).revision;
    write.atMs = Date.now();
    await sleep(restMs);
  }
}

for (;;) {
  await client.withLock("writer-lock", writeSome).catch((error: unknown) => console.error(new Date(), String(error)));
  await sleep(restMs);
}
