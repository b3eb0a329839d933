import { once } from "node:events";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { ErrorBody } from "../../../src/base/errors/synod-error.ts";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { errorOf, rawExchange, rawSocket, startApi } from "./fixture.ts";
import { clientSocket, PROTOCOL_LINE } from "../../support/client-socket.ts";

function handshake(path: string, extra = ""): string {
  return (
    `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
    `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n${extra}\r\n`
  );
}

function bodyOf(answer: string): ErrorBody {
  return JSON.parse(answer.slice(answer.indexOf("\r\n\r\n") + 4)) as ErrorBody;
}

describe("a request without a route", () => {
  it.each([
    ["GET", "/index.html"],
    ["GET", "/v1/nothing"],
    ["GET", "/v1/client"],
  ])("gets 404: %s %s", async (method, path) => {
    const { url } = await startApi();
    const refused = await errorOf(fetch(url + path, { method }));
    expect(refused).toMatchObject({
      status: 404,
      body: { code: "SYNOD_ERR_NO_ROUTE", retryable: false, outcomeUnknown: false },
    });
  });

  it.each([
    ["POST", "/v1/kv/a?lease=1", "DELETE GET HEAD PUT"],
    ["PUT", "/v1/kv", "GET HEAD"],
    ["PATCH", "/v1/status", "GET HEAD"],
    ["DELETE", "/v1/events", "GET"],
    ["OPTIONS", "/v1/kv/a", "DELETE GET HEAD PUT"],
    ["QUERY", "/v1/leases/7/renew", "POST"],
  ])("gets 405 and the methods of its path: %s %s", async (method, path, allowed) => {
    const response = await fetch((await startApi()).url + path, { method });
    expect([response.status, await response.json()]).toMatchObject([405, { code: "SYNOD_ERR_METHOD" }]);
    expect(response.headers.get("allow")?.split(", ").sort().join(" ")).toBe(allowed);
  });

  it("gets 404 with a body of any type", async () => {
    const { url } = await startApi();
    const refused = errorOf(
      fetch(`${url}/v1/nothing`, { method: "POST", body: "x", headers: { "content-type": "a/b" } }),
    );
    expect((await refused).body.code).toBe("SYNOD_ERR_NO_ROUTE");
  });
});

describe("an invalid request", () => {
  it.each([
    ["not HTTP", "hello\r\n\r\n"],
    ["a method that does not exist", "BREW /v1/status HTTP/1.1\r\nHost: x\r\n\r\n"],
    ["headers that are too large", `GET /v1/status HTTP/1.1\r\nHost: x\r\nX: ${"x".repeat(66_000)}\r\n\r\n`],
    ["3,000 headers", `GET /v1/status HTTP/1.1\r\nHost: x\r\n${"a:b\r\n".repeat(3_000)}\r\n`],
    [
      "a length and chunks",
      "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
    ],
    ["two lengths", "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nx"],
    ["an invalid length", "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\nx"],
  ])("gets an answer with an error code: %s", async (_what, bytes) => {
    const { port } = await startApi();
    const answer = await rawExchange(port, bytes);
    expect(answer).toMatch(/^HTTP\/1\.1 400 /);
    expect(bodyOf(answer)).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST", retryable: false, outcomeUnknown: false });
  });

  it("gets no answer while an earlier request on the connection is outstanding", async () => {
    const { port, service } = await startApi();
    service.holding = true;
    const answer = await rawExchange(
      port,
      "PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nx",
      "garbage\r\n\r\n",
    );
    expect(answer).toBe("");
  });

  it("gets an answer with an error code if its URL cannot be decoded", async () => {
    const { port } = await startApi();
    const answer = await rawExchange(port, "GET /v1/kv/%E0%A4%A HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    expect(bodyOf(answer).code).toBe("SYNOD_ERR_BAD_REQUEST");
  });
});

describe("a bug in synod", () => {
  it("is reported to the operator, and the client gets no details", async () => {
    const faults: unknown[] = [];
    const { url, service } = await startApi({ onFault: (error) => faults.push(error) });
    service.thrown = new Error("secret detail");
    const refused = await errorOf(fetch(`${url}/v1/status`));
    expect(refused).toMatchObject({ status: 500, body: { code: "SYNOD_ERR_INTERNAL", outcomeUnknown: true } });
    expect(refused.body.message).not.toContain("secret");
    expect(faults).toEqual([service.thrown]);
  });
});

describe("a web page of another origin", () => {
  it("can neither write nor connect", async () => {
    const { url, port, endpoint } = await startApi();
    const origin = "http://evil.example";
    expect(
      (await fetch(`${url}/v1/members/m2/transfer-leadership`, { method: "POST", headers: { origin } })).status,
    ).toBe(400);
    expect((await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "x", headers: { origin: "null" } })).status).toBe(400);
    expect(await rawExchange(port, handshake("/v1/client", `Origin: ${origin}\r\n`))).toMatch(/^HTTP\/1\.1 400 /);
    expect(
      (await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "x", headers: { origin: `http://${endpoint}` } })).status,
    ).toBe(200);
  });
});

describe("an upgrade", () => {
  it("of a peer is passed on, with the bytes after the request", async () => {
    const taken: string[] = [];
    const { port } = await startApi({
      peers: {
        path: PEER_PATH,
        accept: (request, socket, head) => {
          socket.unshift(head);
          socket.once("data", (bytes: Buffer) => {
            taken.push(request.url ?? "", bytes.toString());
            socket.end("taken");
          });
        },
      },
    });
    expect(await rawExchange(port, `${handshake(PEER_PATH)}more`)).toBe("taken");
    expect(taken).toEqual([PEER_PATH, "more"]);
  });

  it("to any other path is refused", async () => {
    const { port } = await startApi();
    for (const path of [PEER_PATH, "/", "/v1/kv/a"]) {
      expect(bodyOf(await rawExchange(port, handshake(path))).code).toBe("SYNOD_ERR_NO_ROUTE");
    }
  });

  it("to a protocol other than WebSocket is ignored", async () => {
    const { port } = await startApi();
    const answer = await rawExchange(
      port,
      "GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, close\r\nUpgrade: h2c\r\n\r\n",
    );
    expect(answer).toMatch(/^HTTP\/1\.1 200 /);
  });

  it("with an invalid handshake gets an answer with an error code", async () => {
    const { port } = await startApi();
    const bad = `GET /v1/client HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n${PROTOCOL_LINE}\r\n`;
    const answer = await rawExchange(port, bad);
    expect(answer).toMatch(/^HTTP\/1\.1 400 /);
    expect(bodyOf(answer).code).toBe("SYNOD_ERR_BAD_REQUEST");
  });

  it("is refused if the client names no version of the protocol, because it would misread the replies", async () => {
    const { port } = await startApi();
    const answer = await rawExchange(port, handshake("/v1/client"));
    expect(bodyOf(answer)).toMatchObject({ code: "SYNOD_ERR_NO_UPGRADE", message: expect.stringContaining("too old") });
  });
});

describe("closing", () => {
  it("ends all kinds of connections within the time limit", async () => {
    const { api, port, url, endpoint } = await startApi({ closeGraceMs: 300 });
    const idle = await rawSocket(port);
    const half = await rawSocket(port);
    half.write("PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc");
    const events = await fetch(`${url}/v1/events`);
    const client = clientSocket(endpoint);
    await once(client, "open");
    const deaf = clientSocket(endpoint);
    await once(deaf, "open");
    deaf.pause();
    const clientClosed = once(client, "close");
    const ends = [once(idle, "close"), once(half, "close")];
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const closed = api.close();
    expect((await clientClosed)[0]).toBe(1001);
    expect(await events.text()).toContain("retry: 1000");
    await vi.advanceTimersByTimeAsync(300);
    await closed;
    vi.useRealTimers();
    await Promise.all(ends);
    deaf.terminate();
    await expect(fetch(`${url}/healthz`)).rejects.toThrow();
  });

  it.each(["/healthz", "/v1/events", "/v1/watch"])(
    "does not wait for the time limit for a reader of %s",
    async (path) => {
      const closeGraceMs = 60_000;
      const { api, url, endpoint } = await startApi({ closeGraceMs });
      const body = (await fetch(url + path)).text();
      const client = clientSocket(endpoint);
      await once(client, "open");
      const begunMs = performance.now();
      await Promise.all([api.close(), body]);
      expect(performance.now() - begunMs).toBeLessThan(closeGraceMs / 2);
    },
  );

  it("cuts no connection after the time limit while the member still answers requests", async () => {
    const { api, url, service } = await startApi({ closeGraceMs: 0 });
    service.holding = true;
    const put = fetch(`${url}/v1/kv/a`, { method: "PUT", body: "1" });
    while (service.heldCount === 0) await new Promise<void>((resolve) => void setImmediate(resolve));
    const closed = api.close(put.then(() => {}));
    // Timers of the same length fire in order, so the time limit has passed after this one.
    await new Promise((resolve) => setTimeout(resolve, 0));
    service.release();
    expect((await put).status).toBe(200);
    await closed;
  });

  it("answers an outstanding request, and frees the port", async () => {
    const { api, url, port, service } = await startApi({ closeGraceMs: 60_000 });
    service.holding = true;
    const put = fetch(`${url}/v1/kv/a`, { method: "PUT", body: "1" });
    while (service.heldCount === 0) await new Promise<void>((resolve) => void setImmediate(resolve));
    const closed = api.close();
    service.release();
    const answer = await put;
    expect(await answer.json()).toEqual({ revision: 2 });
    expect(answer.headers.get("connection")).toBe("close");
    await closed;
    expect(api.close()).toBe(closed);
    const again = await startApi({}, service, port);
    expect(await (await fetch(`${again.url}/v1/kv/a`)).text()).toBe("1");
  });

  it("rejects if the port is in use", async () => {
    const { port } = await startApi();
    await expect(startApi({}, undefined, port)).rejects.toMatchObject({
      code: "SYNOD_ERR_BAD_REQUEST",
      message: expect.stringContaining("another process uses this port"),
    });
  });
});
