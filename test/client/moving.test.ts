import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { connectionsTo, eventually, startApi } from "../server/http/fixture.ts";
import { start } from "./start.ts";

/** Two members behind one address. The client's first attempt to move meets the member that stops again. */
async function startBalanced() {
  const { service, connect } = await start();
  const [{ api: old }, { api: next }] = [await startApi({}, service), await startApi({}, service)];
  const targets = [old, old];
  const balancer = createServer((socket) => (targets.shift() ?? next).server.emit("connection", socket));
  await once(balancer.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void balancer.close());
  const client = connect({ endpoints: [`127.0.0.1:${(balancer.address() as AddressInfo).port}`] });
  const events: string[] = [];
  for (const event of ["connected", "disconnected", "warning"] as const) client.on(event, () => events.push(event));
  const sockets = () => new Promise((resolve) => balancer.getConnections((_, count) => resolve(count)));
  return { service, client, old, events, sockets };
}

it("a client behind a load balancer takes its lock, its watch and an open write to another member", async () => {
  const { service, client, old, events, sockets } = await startBalanced();
  const mirror = await client.mirror("key");
  await client.withLock("lock", async () => {
    const { requests } = service;
    service.holding = true;
    const open = client.put("key", "before");
    await eventually(() => service.requests > requests, "the write");
    void old.dismissClients();
    await eventually(() => events.length > 1, "the move");
    service.holding = false;
    service.release();
    await open;
    await eventually(async () => (await sockets()) === 1, "the end of the old connection");
    await old.close();
    await client.put("key2", "after");
  });
  await eventually(() => mirror.size === 2, "both changes");
  expect(events).toEqual(["connected", "connected"]);
});

it("a client with nowhere to go is served on, and does not hold the stop up", async () => {
  const { client, api, port } = await start();
  await client.put("key", "before");
  await api.dismissClients();
  await client.put("key", "after");
  await client.close();
  await eventually(() => connectionsTo(port).length === 0, "the end of all connections");
});
