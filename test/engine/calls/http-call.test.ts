import type { RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { createApi } from "../../../src/server/http/server.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import { send } from "../../../src/engine/calls/http-call.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { FakeService, openGate } from "../../server/http/fake-service.ts";
import { serve } from "../../support/serve.ts";

describe("an HTTP call", () => {
  const urlOf = async (listener: RequestListener): Promise<URL> => new URL(await serve(listener));

  it("reports an unknown outcome if the connection breaks during a write, but not during a read", async () => {
    const url = await urlOf((request) => request.socket.destroy());
    await expect(send({ method: "PUT", url, timeoutMs: 60_000, body: Buffer.from("v") })).rejects.toMatchObject({
      code: "SYNOD_ERR_OUTCOME_UNKNOWN",
    });
    await expect(send({ method: "GET", url, timeoutMs: 60_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
    });
  });

  it("reports an unknown outcome if a write times out", async () => {
    const url = await urlOf(() => {});
    await expect(send({ method: "DELETE", url, timeoutMs: 20 })).rejects.toMatchObject({
      code: "SYNOD_ERR_OUTCOME_UNKNOWN",
    });
  });

  it("reports a change of members whose answer was lost as safe to repeat", async () => {
    const { href } = await urlOf((request) => request.socket.destroy());
    await expect(new MemberClient(href, { timeoutMs: 60_000 }).remove("n4")).rejects.toMatchObject({
      code: "SYNOD_ERR_CHANGE_UNKNOWN",
      message: expect.stringMatching(
        /broke before the response arrived .* Try again: a change is never made twice\.$/,
      ) as string,
    });
    await expect(new MemberClient("http://127.0.0.1:1", { timeoutMs: 60_000 }).remove("n4")).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
    });
  });

  it.each([
    ["PUT", 308, "/new", "PUT v"],
    ["GET", 303, "/new", "GET "],
    ["PUT", 303, "/new", "answered HTTP 303"],
    ["GET", 302, "/", "answered HTTP 302"],
    ["GET", 302, "file:///new", "a redirect to file:"],
  ] as const)("a %s that gets the redirect %i to %s ends with: %s", async (method, status, location, outcome) => {
    const url = await urlOf(async (request, response) => {
      const body = await text(request);
      if (request.url === "/new") response.end(`${request.method} ${body}`);
      else response.writeHead(status, { location }).end();
    });
    const answer = send({ method, url, timeoutMs: 60_000, ...(method === "PUT" && { body: Buffer.from("v") }) });
    expect(await answer.then(({ body }) => String(body), String)).toContain(outcome);
  });

  it("throws the error in the answer", async () => {
    const url = await urlOf((_request, response) =>
      response.writeHead(503).end('{"code":"SYNOD_ERR_BUSY","message":"full"}'),
    );
    await expect(send({ method: "PUT", url, timeoutMs: 60_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_BUSY",
      message: "full",
    });
  });

  it.each([
    { retryable: true, outcomeUnknown: false },
    { retryable: false, outcomeUnknown: true },
    { retryable: false, outcomeUnknown: false },
  ])("keeps the message of a later release's error, and %o", async (flags) => {
    const body = JSON.stringify({ code: "SYNOD_ERR_LATER", message: "Why.", ...flags });
    const url = await urlOf((_request, response) => response.writeHead(503).end(body));
    await expect(send({ method: "PUT", url, timeoutMs: 60_000 })).rejects.toMatchObject({
      message: "SYNOD_ERR_LATER: Why.",
      ...flags,
    });
  });

  it("does not mistake the error of another server for one of synod", async () => {
    const url = await urlOf((_request, response) => response.writeHead(404).end("<html>"));
    await expect(send({ method: "GET", url, timeoutMs: 60_000 })).rejects.toMatchObject({ code: "SYNOD_ERR_INTERNAL" });
  });
});

it.each([null, selfSigned()])(
  "a call to a member by https:// ends with the advice to use http://",
  async (credentials) => {
    const service = new FakeService();
    const api = createApi(service, { gate: openGate(service), ...(credentials && { credentials }) });
    const { port } = await api.listen({ host: "127.0.0.1", port: 0 });
    const url = new URL(`https://127.0.0.1:${port}/v1/kv/a`);
    await expect(send({ method: "PUT", url, timeoutMs: 60_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
      message: expect.stringContaining("Write http:// instead of https://") as string,
    });
    await api.close();
  },
);
