import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { WebSocketServer } from "ws";
import { NameLookup } from "../../../src/net/name-lookup.ts";
import { idOf } from "./member.ts";
import { startedMembers } from "./started-members.ts";

const { member } = startedMembers();

async function serve(prepare: (server: Server) => unknown): Promise<string> {
  const server = createServer().listen(0, "127.0.0.1");
  prepare(server);
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function lookup(host: string): Promise<string[]> {
  if (host !== "twice.test") throw new Error(`ENOTFOUND ${host}`);
  return ["127.0.0.1", "::1"];
}

it.each<[string, () => Promise<string> | string, RegExp]>([
  ["has no address", () => "", /no valid address/],
  ["has an unknown name", () => "gone.test:1", /ENOTFOUND gone.test/],
  ["is down", () => "127.0.0.1:1", /ECONNREFUSED/],
  ["is down at both of its addresses", () => "twice.test:1", /connect .*, connect /],
  ["is frozen", () => serve(() => {}), /does not answer/],
  ["is another program", () => serve((server) => server.on("request", (_, to) => to.writeHead(404).end())), /404/],
  [
    "ends the handshake",
    () => serve((server) => new WebSocketServer({ server }).on("connection", (ws) => ws.close(1001, "going away"))),
    /going away/,
  ],
])("names the peer and the cause if it %s", async (_what, find, cause) => {
  const one = await member({ number: 1, names: new NameLookup({ system: lookup, servers: lookup }) });
  const address = await find();
  one.addresses.set(idOf(2), address);
  one.transport.setPeers([{ id: idOf(2), name: "m2", address }]);
  await one.until(() => one.unreachable.some((line) => line.startsWith("m2: ") && cause.test(line)));
  expect(one.refusals).toEqual([]);
});
