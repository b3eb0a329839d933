import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import type { ApiOptions } from "../../../src/server/http/server.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { connectionsTo, eventually, rawSocket, type Running, startApi } from "./fixture.ts";

const CREDENTIALS = selfSigned();
const PEERS = "/peer";

/** The first bytes of a ClientHello. The rest never arrives. */
const HALF_HELLO = Buffer.from("1603010200010001fc0303", "hex");

/** An API that also accepts TLS, and greets peers. */
function startTlsApi(options: Partial<ApiOptions> = {}): Promise<Running> {
  const accept = (_request: unknown, socket: { end(text: string): void }): void => {
    socket.end("HTTP/1.1 400 Welcome\r\n\r\n");
  };
  return startApi({ credentials: CREDENTIALS, peers: { path: PEERS, accept }, ...options });
}

async function dial(port: number, path: string): Promise<string> {
  const ws = new WebSocket(`wss://127.0.0.1:${port}${path}`, { rejectUnauthorized: false });
  const [error] = (await once(ws, "error")) as [Error];
  return error.message;
}

/** The status and the body of a GET over HTTPS. */
async function getOverTls(port: number, path: string): Promise<string> {
  const sent = request({ host: "127.0.0.1", port, path, rejectUnauthorized: false, agent: false }).end();
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

describe("a member's port", () => {
  it("accepts plain HTTP and TLS", async () => {
    const { port, url } = await startTlsApi();
    expect(await (await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "x".repeat(100_000) })).json()).toHaveProperty(
      "revision",
    );
    expect(await dial(port, PEERS)).toContain("400");
  });

  it("serves only peers over TLS, and says so to others", async () => {
    const { port } = await startTlsApi();
    for (const path of ["/v1/kv/a", "/healthz"]) expect(await getOverTls(port, path)).toMatch(/^400 .*Use http:/s);
    expect(await dial(port, "/v1/client")).toContain("400");
  });

  it("refuses TLS before version 1.3, and data that only looks like TLS", async () => {
    const { port } = await startTlsApi();
    const old = connect({ host: "127.0.0.1", port, rejectUnauthorized: false, maxVersion: "TLSv1.2" });
    await expect(once(old, "secureConnect")).rejects.toMatchObject({ code: "ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION" });
    const garbage = await rawSocket(port);
    garbage.resume().write(Buffer.alloc(1_000, 0x16));
    await once(garbage, "close");
    await eventually(() => connectionsTo(port).length === 0, "both connections are closed");
  });

  it.each([
    ["sends nothing", "", ""],
    ["stops in the middle of the TLS handshake", HALF_HELLO, ""],
    ["sends a byte of HTTP now and then", "GET /", "a"],
    ["sends a byte of TLS now and then", HALF_HELLO, "\0"],
  ])("closes a connection that %s", async (_, first, later) => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const headersTimeoutMs = 60_000;
    const { port } = await startTlsApi({ headersTimeoutMs });
    const socket = await rawSocket(port);
    await eventually(() => connectionsTo(port).length === 1, "the connection is accepted");
    const accepted = connectionsTo(port)[0] as Socket;
    for (const bytes of [first + later, later]) {
      expect(accepted.destroyed).toBe(false);
      socket.resume().write(bytes);
      await eventually(() => accepted.destroyed || accepted.bytesRead === socket.bytesWritten, "the bytes arrive");
      vi.advanceTimersByTime(headersTimeoutMs * 0.9);
    }
    expect(accepted.destroyed).toBe(true);
    await eventually(() => connectionsTo(port).length === 0, "the connection is closed");
  });

  it("frees the room of a client that hangs up during its handshake", async () => {
    const accounting = new MemoryAccounting(64 * 1024 * 1024);
    const socket = await rawSocket((await startTlsApi({ accounting })).port);
    socket.resume().write(HALF_HELLO);
    await eventually(() => accounting.used >= 64 * 1024, "the handshake begins");
    socket.end();
    await eventually(() => accounting.used === 0, "its memory is free");
  });

  it("closes the oldest of too many unfinished handshakes, so that peers get through", async () => {
    let limits = 0;
    const { port, url } = await startTlsApi({ accounting: new MemoryAccounting(64 * 1024 * 1024, () => limits++) });
    const half: Socket[] = [];
    for (let number = 0; number < 300; number++) {
      const socket = await rawSocket(port);
      socket.resume().write(HALF_HELLO);
      half.push(socket);
    }
    await eventually(() => connectionsTo(port).length === 256, "256 are left");
    expect(half[0]?.closed).toBe(true);
    expect(half.at(-1)?.closed).toBe(false);
    expect(limits).toBe(300 - 256);
    expect(await dial(port, PEERS)).toContain("400");
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
  });
});

describe("a self-signed certificate", () => {
  it("is valid at any time, belongs to its key, and differs from all others", () => {
    const certificate = new X509Certificate(CREDENTIALS.cert);
    expect(certificate.verify(certificate.publicKey)).toBe(true);
    expect(certificate.validFromDate.getUTCFullYear()).toBe(2000);
    expect(certificate.validToDate.getUTCFullYear()).toBe(9999);
    expect(selfSigned().key).not.toBe(CREDENTIALS.key);
  });
});
