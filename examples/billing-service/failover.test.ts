import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "synod/testing";
import { runReplica } from "./service.ts";

await test("another replica continues the invoices, without a gap or a duplicate", async () => {
  await using cluster = await startCluster({ members: 3 });
  const shop = cluster.client.namespace("shop/");
  await shop.json().put("config/every-ms", 20);
  const clients = { a: cluster.connect(), b: cluster.connect(), c: cluster.connect() };
  const replicas = Object.entries(clients).map(([name, client]) => runReplica(client, name));

  const invoices = shop.json<{ number: number; by: keyof typeof clients }>();
  const leaders = new Set<string>();
  let expected = 1;
  for await (const { value } of invoices.watch({ key: "billing/last-invoice" }, { from: 1 })) {
    assert.equal(value?.number, expected++);
    if (leaders.add(value.by).size === 3) break;
    if (value.number === 3) await cluster.kill(await cluster.leader());
    if (value.number % 10 === 0) await cluster.endLeases(clients[value.by]);
  }

  await Promise.all([...Object.values(clients).map((client) => client.close()), ...replicas]);
});
