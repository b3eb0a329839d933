import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { Ledger, SMALL_SERVER_BYTES } from "../../../src/net/ledger/ledger.ts";
import { listenOn } from "../../../src/net/listen.ts";
import { HandshakeQueue } from "../../../src/net/listener/handshake-queue.ts";

it.each([
  ["waits on a port with logins", true],
  ["begins at once on a port for peers", false],
])("while strangers hold much memory, a handshake %s", async (_, waitsForLogins) => {
  const server = createServer();
  const stranger = connect(await listenOn(server, { host: "127.0.0.1", port: 0 }));
  const [caller] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void [stranger.destroy(), caller.destroy(), server.close()]);
  const ledger = new Ledger(SMALL_SERVER_BYTES);
  ledger.of(stranger).charge(ledger.unauthenticatedLimit * 0.75);

  let hasBegun = false;
  new HandshakeQueue(ledger, waitsForLogins).add(caller, () => (hasBegun = true));
  await nextTurn();
  expect(hasBegun).toBe(!waitsForLogins);
});
