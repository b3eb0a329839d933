import type { RequestListener } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { describe, expect, it } from "vitest";
import type { Request } from "../../src/simulation/linearizability/operation.ts";
import { serve } from "../support/serve.ts";
import { overHttp } from "../harness/plain-http.ts";

describe("a request over plain HTTP", () => {
  const write: Request = { op: "write", key: "k", value: "v" };
  const read: Request = { op: "read", key: "k" };
  const cas: Request = { op: "cas", key: "k", value: "v", prevRevision: 3 };

  const error =
    (status: number, body: unknown): RequestListener =>
    (request, response) => {
      request.resume().on("end", () => response.writeHead(status).end(JSON.stringify(body)));
    };
  const outcomeOf = async (url: string, request: Request, timeoutMs = 60_000): Promise<unknown> => {
    const { member: _member, ...outcome } = await overHttp({ member: () => url, timeoutMs })(request);
    return outcome;
  };

  it("fails if the connection is refused, for writes and reads", async () => {
    const closed = createTcpServer();
    await new Promise<void>((resolve) => closed.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(closed.address() as AddressInfo).port}`;
    await new Promise((resolve) => closed.close(resolve));
    expect(await outcomeOf(url, write)).toEqual({ outcome: "fail", code: "ECONNREFUSED" });
    expect(await outcomeOf(url, read)).toEqual({ outcome: "fail", code: "ECONNREFUSED" });
  });

  it("is unknown for writes and failed for reads if the connection closes after the request", async () => {
    const url = await serve((request) => request.socket.destroy());
    expect(await outcomeOf(url, write)).toMatchObject({ outcome: "unknown" });
    expect(await outcomeOf(url, { op: "delete", key: "k" })).toMatchObject({ outcome: "unknown" });
    expect(await outcomeOf(url, read)).toMatchObject({ outcome: "fail" });
  });

  it("is unknown for writes and failed for reads if it times out", async () => {
    const url = await serve(() => undefined);
    expect(await outcomeOf(url, cas, 300)).toEqual({ outcome: "unknown", code: "timeout" });
    expect(await outcomeOf(url, read, 300)).toEqual({ outcome: "fail", code: "timeout" });
  });

  it("is unknown for writes if the answer is incomplete", async () => {
    const url = await serve((_, response) => {
      response.writeHead(200, { "content-length": 100 });
      response.write("{", () => response.destroy());
    });
    expect(await outcomeOf(url, write)).toMatchObject({ outcome: "unknown" });
  });

  it("takes from the error body whether the outcome is unknown", async () => {
    const code = "SYNOD_ERR_NO_LEADER";
    expect(await outcomeOf(await serve(error(503, { code, outcomeUnknown: false })), write)).toEqual({
      outcome: "fail",
      code,
    });
    expect(await outcomeOf(await serve(error(504, { code, outcomeUnknown: true })), write)).toEqual({
      outcome: "unknown",
      code,
    });
    expect(await outcomeOf(await serve(error(504, { code, outcomeUnknown: true })), read)).toEqual({
      outcome: "fail",
      code,
    });
  });

  it("is unknown for writes if the error has no code", async () => {
    expect(await outcomeOf(await serve(error(502, "bad gateway")), write)).toEqual({
      outcome: "unknown",
      code: "http-502",
    });
  });

  it("fails for an unknown path, and does not report an absent key", async () => {
    const code = "SYNOD_ERR_NO_ROUTE";
    expect(await outcomeOf(await serve(error(404, { code, outcomeUnknown: false })), read)).toEqual({
      outcome: "fail",
      code,
    });
  });

  it("rejects an acknowledgement without a revision", async () => {
    const url = await serve(error(200, {}));
    await expect(outcomeOf(url, write)).rejects.toThrow("no revision");
    await expect(outcomeOf(url, read)).rejects.toThrow("no revision");
  });

  it("is retried through other members with one idempotency key, and stays in doubt until an answer", async () => {
    const keys: unknown[] = [];
    const member = (listener: RequestListener): Promise<string> =>
      serve((request, response) => {
        keys.push(request.headers["idempotency-key"]);
        listener(request, response);
      });
    const urls = [
      await member((request) => request.socket.destroy()),
      await member(error(503, { code: "SYNOD_ERR_NO_LEADER", retryable: true, outcomeUnknown: false })),
      await member(error(200, { revision: 7 })),
    ];
    const send = (retries: number, left = [...urls]) =>
      overHttp({ member: () => left.shift() ?? "", timeoutMs: 60_000, retries })(write);
    expect(await send(1)).toMatchObject({ outcome: "unknown" });
    expect(await send(3)).toEqual({ outcome: "ok", result: { is: "written", revision: 7 }, member: urls[2] });
    expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0, 2, 2, 2]);
  });
});
