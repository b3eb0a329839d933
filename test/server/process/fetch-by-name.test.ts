import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it } from "vitest";
import { fetchByName } from "../../../src/server/process/peer-transport.ts";
import { NameLookup } from "../../../src/net/name-lookup.ts";

it("every call reaches a member that listens on only one address of its name", async () => {
  await using server = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const both = async () => ["::1", "127.0.0.1"];
  const fetch = fetchByName(new NameLookup({ system: both, servers: both }), null);
  const url = `http://member:${(server.address() as AddressInfo).port}`;
  expect([(await fetch(url, {})).status, (await fetch(url, {})).status]).toEqual([200, 200]);
});
