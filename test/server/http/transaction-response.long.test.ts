import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { expect, it } from "vitest";
import { startCluster } from "../../../src/local/testing/index.ts";

it("a slow reader gets the whole result of a guarded transaction, although its history is compacted", async () => {
  await using cluster = await startCluster({ members: 1 });
  const { client, endpoints } = cluster;
  const keys = Array.from({ length: 40 }, (_, index) => `jobs/${100 + index}`);
  for (const key of keys) await client.put(key, "x".repeat(1_000_000));
  const { revision: token } = await client.put("lock", "held");
  const body = { guard: { key: "lock", token }, then: [{ delete: { prefix: "jobs/" }, returnPrevious: true }] };
  const sent = request(new URL("/v1/transactions", endpoints[0]), { method: "POST" }).end(JSON.stringify(body));
  const [response] = (await once(sent, "response")) as [IncomingMessage];

  await client.compact((await client.put("later", "1")).revision);
  await expect(client.get("jobs/100", { revision: token })).rejects.toMatchObject({ code: "SYNOD_ERR_COMPACTED" });
  expect(response.headers["synod-cluster"]).toHaveLength(32);
  expect(await json(response)).toMatchObject({
    succeeded: true,
    repeated: false,
    results: [{ type: "delete", deleted: keys.length, previous: keys.map((key) => ({ key })) }],
  });
});
