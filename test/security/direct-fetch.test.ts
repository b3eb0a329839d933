import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { send } from "../../src/engine/calls/http-call.ts";
import { fetchWith } from "../../src/security/credentials/authenticated-fetch.ts";

/** Sends a write to a program that gives this answer to the first bytes of each connection. */
async function writeTo(scheme: string, answer: string): Promise<unknown> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => {}).once("data", () => socket.write(answer)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const url = new URL(`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`);
  return send({ method: "PUT", url, timeoutMs: 5_000, fetch: fetchWith() });
}

it("fails if the other side switches to another protocol", async () => {
  const answer = "HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n";
  await expect(writeTo("http", answer)).rejects.toMatchObject({ code: "SYNOD_ERR_OUTCOME_UNKNOWN" });
});

it("says that a write was not sent if no connection is made in time", async () => {
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const hurried = vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => timeout(ms === 10_000 ? 20 : ms));
  onTestFinished(() => hurried.mockRestore());
  await expect(writeTo("https", "")).rejects.toMatchObject({ code: "SYNOD_ERR_UNREACHABLE" });
});
