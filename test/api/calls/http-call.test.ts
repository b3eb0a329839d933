import { createServer, type RequestListener, type Server } from "node:http";
import { afterEach, describe, expect, it } from "vitest";
import { createApi } from "../../../src/server/http/server.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import { send } from "../../../src/api/calls/http-call.ts";
import { MemberClient } from "../../../src/api/calls/member-client.ts";
import { FakeService } from "../../server/http/fake-service.ts";

describe("an HTTP call", () => {
  let server: Server;
  afterEach(() => {
    server.closeAllConnections();
    server.close();
  });

  async function serve(handle: RequestListener): Promise<URL> {
    server = createServer(handle);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new URL(`http://127.0.0.1:${(server.address() as { port: number }).port}/`);
  }

  it("reports an unknown outcome if the connection breaks during a write, but not during a read", async () => {
    const url = await serve((request) => request.socket.destroy());
    await expect(send({ method: "PUT", url, timeoutMs: 5_000, body: Buffer.from("v") })).rejects.toMatchObject({
      code: "SYNOD_ERR_OUTCOME_UNKNOWN",
    });
    await expect(send({ method: "GET", url, timeoutMs: 5_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
    });
  });

  it("reports an unknown outcome if a write times out", async () => {
    const url = await serve(() => {});
    await expect(send({ method: "DELETE", url, timeoutMs: 20 })).rejects.toMatchObject({
      code: "SYNOD_ERR_OUTCOME_UNKNOWN",
    });
  });

  it("reports a change of members whose answer was lost as safe to repeat", async () => {
    const { href } = await serve((request) => request.socket.destroy());
    await expect(new MemberClient(href, { timeoutMs: 5_000 }).remove("n4")).rejects.toMatchObject({
      code: "SYNOD_ERR_CHANGE_UNKNOWN",
      message: expect.stringMatching(
        /broke before the response arrived .* Try again: a change is never made twice\.$/,
      ) as string,
    });
    await expect(new MemberClient("http://127.0.0.1:1", { timeoutMs: 5_000 }).remove("n4")).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
    });
  });

  it("says that Node.js refuses a port, whatever listens there", async () => {
    server = createServer();
    const url = new URL("http://127.0.0.1:6000/");
    await expect(send({ method: "PUT", url, timeoutMs: 5_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
      message: expect.stringMatching(/refuse to connect to port 6000\. Let the member listen on another/) as string,
    });
  });

  it("throws the error in the answer", async () => {
    const url = await serve((_request, response) =>
      response.writeHead(503).end('{"code":"SYNOD_ERR_BUSY","message":"full"}'),
    );
    await expect(send({ method: "PUT", url, timeoutMs: 5_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_BUSY",
      message: "full",
    });
  });

  it("does not mistake the error of another server for one of synod", async () => {
    const url = await serve((_request, response) => response.writeHead(404).end("<html>"));
    await expect(send({ method: "GET", url, timeoutMs: 5_000 })).rejects.toMatchObject({ code: "SYNOD_ERR_INTERNAL" });
  });
});

it.each([null, selfSigned()])(
  "a call to a member by https:// ends with the advice to use http://",
  async (credentials) => {
    const api = createApi(new FakeService(), credentials === null ? {} : { credentials });
    const { port } = await api.listen({ host: "127.0.0.1", port: 0 });
    const url = new URL(`https://127.0.0.1:${port}/v1/kv/a`);
    await expect(send({ method: "PUT", url, timeoutMs: 5_000 })).rejects.toMatchObject({
      code: "SYNOD_ERR_UNREACHABLE",
      message: expect.stringContaining("Write http:// instead of https://") as string,
    });
    await api.close();
  },
);
