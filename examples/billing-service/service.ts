import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import type { SynodClient } from "synod";
import { z } from "zod";

/** Runs one replica until `synod` is closed. */
export async function runReplica(synod: SynodClient, name: string): Promise<void> {
  const shop = synod.namespace("shop/");
  using config = await shop.json(z.number().positive()).mirror("config/");
  using replicas = await shop.namespace("replicas/").mirror("");
  const counters = shop.json(z.object({ visits: z.number() }));

  await using server = createServer((_request, response) => {
    counters
      .update("counters", (old) => ({ visits: (old?.visits ?? 0) + 1 }))
      .then(
        ({ value }) => response.end(JSON.stringify({ ...value, config, replicas })),
        (error) => response.writeHead(503).end(JSON.stringify(error)),
      );
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  await shop.register(`replicas/${name}`, url);
  console.log(`${name} serves ${url}`);

  await shop.json<{ number: number; by: string }>().whileLeading("billing", async ({ client, signal }) => {
    for (;;) {
      const { value } = await client.update("billing/last-invoice", (last) => ({
        number: (last?.number ?? 0) + 1,
        by: name,
      }));
      console.log(`${name} wrote invoice ${value.number}`);
      await pause(config.get("config/every-ms") ?? 1_000, null, { signal });
    }
  });
}
