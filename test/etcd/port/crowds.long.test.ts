import { once } from "node:events";
import { createSecureContext } from "node:tls";
import { expect, test } from "vitest";
import { root } from "../../support/chain.ts";
import { logIn, OWN, protect } from "../logins/users.ts";
import { dial, freeAddresses, grpcAt, HttpClient, PortMember } from "./port-member.ts";

const trust = { secureContext: createSecureContext({ ca: root.cert }) };
const times = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);

async function start(): Promise<string> {
  const member = new PortMember();
  const url = `https://${(await freeAddresses(1)).join()}`;
  await member.start({ ...member.tlsFlags, "listen-client-urls": url, "memory-mib": 512 });
  await protect(grpcAt(url));
  return url;
}

test("400 logins at once, each on a new TLS connection, are served", async () => {
  const url = await start();
  const plain = times(400, () => dial(url.replace("https", "http")));
  await Promise.all(plain.map((socket) => once(socket, "connect")));
  // The member accepts connections in order, so it has all of them after this.
  await new HttpClient(url, "h2").ask("GET /version");
  const clients = plain.map((socket) => grpcAt(url, { ...trust, socket }));
  await Promise.all(clients.map(async (client) => client.call("KV/Put", OWN, await logIn(client, "alice"))));
});

test("callers that never finish their handshakes keep nobody out, and cannot send without end", async () => {
  const url = await start();
  const stall = () => {
    const socket = dial(url.replace("https", "http")).resume();
    socket.write(Buffer.of(0x16, 3, 1));
    return socket;
  };
  const stalled = times(200, stall);
  await Promise.all(stalled.map((socket) => once(socket, "connect")));
  const flood = stall();
  expect(await new Promise((resolve) => flood.write(Buffer.alloc(64 * 2 ** 20), resolve))).toBeInstanceOf(Error);
  await logIn(grpcAt(url, trust), "alice");
  expect(stalled.at(-1)?.destroyed).toBe(false);
});
